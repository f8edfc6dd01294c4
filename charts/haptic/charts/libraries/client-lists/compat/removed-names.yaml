# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      util-client-list-sources: util-client-list-addresses
      util-client-lists: util-client-list-definitions
