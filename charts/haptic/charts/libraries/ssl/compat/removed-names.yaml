# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      ssl-passthrough: util-passthrough-frontend
      ssl-proxy-port: frontends-300-https
