# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      util-governance: util-governance-values
