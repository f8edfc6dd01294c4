# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      util-client-list-sources: {to: util-client-list-addresses, protects: true}
