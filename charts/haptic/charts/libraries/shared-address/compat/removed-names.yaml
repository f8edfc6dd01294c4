# Snippets of earlier releases, with their successors. docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      gateway-published-520-shared-hand-overs: "gateway-published-*"
      util-shared-current-decision: util-shared-decision
      util-shared-ownership: util-shared-decision
