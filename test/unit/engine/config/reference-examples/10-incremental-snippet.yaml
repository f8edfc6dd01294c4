templateSnippets:
  route-backends:
    requires: [routes]
    incremental:
      source: routes
    template: |
      backend {{ item | dig_string("", "metadata", "name") }}
