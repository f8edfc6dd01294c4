templateSnippets:
  routed:
    requires: [ingresses]
    template: "x"
    incremental:
      bindingsTemplate: |
        {{ toJSON(map[string]any{
          tostring(extraContext["routeResource"]): map[string]any{"class": "edge"},
        }) }}
