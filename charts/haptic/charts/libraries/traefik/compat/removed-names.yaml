# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      traefik-ingress-middlewares: util-traefik-ingress-middlewares
      traefik-publish-path: util-traefik-ingress-paths
      traefik-view-certificates: util-traefik-publish-view
      traefik-view-inputs: util-traefik-publish-view
      util-traefik-publish: util-traefik-publish-rules
      util-traefik-ranked-rules: util-traefik-rule-ranks
