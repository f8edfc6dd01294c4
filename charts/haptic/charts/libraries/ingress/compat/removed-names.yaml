# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      "ingress-published-*": "ingress-announce-*"
      ingress-describe-tie: util-tie-guards
      ingress-lists: util-ingress-lists
      ingress-publish-expression: util-publish-expression
      ingress-publish-offers: util-publish-offers
