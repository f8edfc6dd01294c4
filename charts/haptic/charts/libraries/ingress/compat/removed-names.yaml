# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      "ingress-published-*": "ingress-announce-*"
      ingress-lists: util-ingress-lists
      ingress-publish-offers: util-publish-offers
