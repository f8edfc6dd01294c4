# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      util-traefik-publish: util-traefik-publish-rules
      util-traefik-ranked-rules: util-traefik-rule-ranks
