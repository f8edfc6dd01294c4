# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      topology-backend: util-prefer-local
