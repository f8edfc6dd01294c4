# Evaluates the label selectors with which a Gateway allows the namespaces of routes and ListenerSets.
templateSnippets:
  # Whether props.selector selects props.namespace. A caller runs again only if the answer changes.
  route-data-040-namespace-selected:
    incremental: {mode: function}
    template: |
      {%- import "util-label-selectors" for Selects -%}
      {%%-
        var namespace any = resources.namespaces.GetSingle(props.namespace)
        shared.Return(Selects(props.selector, namespace.metadata.labels))
      -%%}

  util-label-selectors:
    template: |
      {%%
        // Whether the labels match a Kubernetes label selector. An absent selector selects nothing.
        var Selects = func(selector any, labels any) bool {
          for key, value := range selector.matchLabels {
            if labels[key] != value {
              return false
            }
          }
          for _, expression := range selector.matchExpressions {
            exists := not isNil(labels[expression.key])
            listed := exists and toSlice(expression.values) contains labels[expression.key]
            results := map[string]bool{"In": listed, "NotIn": not listed, "Exists": exists, "DoesNotExist": not exists}
            if not results[tostring(expression.operator)] {
              return false
            }
          }
          return not isNil(selector)
        }
      %%}
