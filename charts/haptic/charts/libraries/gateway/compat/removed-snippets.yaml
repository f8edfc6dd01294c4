# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      gateway-lists: util-gateway-lists
      gateway-publish-listener-filters: util-gateway-publish-filters
      gateway-rule-session: util-gateway-rule-session
      gateway-waiting-rule: util-gateway-waiting-rule
