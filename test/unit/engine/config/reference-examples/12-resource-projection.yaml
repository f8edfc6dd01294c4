templateSnippets:
  selected-certificate:
    requires: [certificates]
    incremental:
      mode: resourceProjection
      bindingsTemplate: |
        {{ toJSON(map[string]any{"certificates": map[string]any{
          "cell": "selected",
          "key": extraContext["certificateName"],
          "keys": []any{extraContext["namespace"], extraContext["certificateName"]},
        }}) }}
      group: selected-certificates
      effects: [publishValue]
    template: '{{- "" -}}'
