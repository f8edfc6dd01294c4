# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      backend-servers-by-slice: util-servers-by-slice
      cache-origin: util-cache-origin
      enforce-backend-guards: util-enforce-guards
