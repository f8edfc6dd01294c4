# Applies `default` and `clamp`.
templateSnippets:
  util-governance-defaults:
    template: |
      {%- import "util-governance-values" for ExceededBound, IsMissing, IsNumber, RulesFor -%}
      {%%
        // Returns the object with its defaults and clamped values. `set` returns a copy with one changed field, and
        // gets the text for an Event, or "".
        var Adjust = func(source string, object any, set func(any, string, any, string) any) any {
          for rule in RulesFor(source, object) | filter(each => each.path != "") {
            value := jsonpathGet(object, rule.path)
            if replacement := rule["default"]; IsMissing(value) and not isNil(replacement) {
              if regex_search(rule.path, `metadata\W+(annotations|labels)\W`) {
                replacement = tostring(replacement)
              }
              object = set(object, rule.path, replacement, "")
            } else if rule.onViolation == "clamp" and IsNumber(value) and ExceededBound(rule, value) != "" {
              bound := rule[ExceededBound(rule, value)]
              if hasPrefix(toJSON(value), `"`) {
                bound = tostring(bound)
              }
              problem := rule.message
              if problem == "" {
                problem = sprintf("%s is out of range, so %v applies instead.", rule.path, bound)
              }
              object = set(object, rule.path, bound, "Rule " + rule.name + ": " + problem)
            }
          }
          return object
        }
      %%}

  # Replaces the object for all other templates. The stored object does not change.
  features-006-governance-defaults:
    incremental:
      group: governance-defaults
      effects: [deriveResource, recordEvent]
      bindingsTemplate: |
        {%%
          sources := map[string]any{}
          for _, rule := range extraContext.governance.rules {
            changes := not isNil(rule["default"]) or rule.onViolation == "clamp"
            if extraContext.governance.enabled and rule.enabled and rule.resource and changes {
              sources[tostring(rule.resource)] = map[string]any{}
            }
          }
          show toJSON(sources)
        %%}
    template: |
      {%- import "util-governance-defaults" for Adjust -%}
      {%%-
        _ = Adjust(source, item, func(object any, path string, value any, message string) any {
          if message != "" {
            recordEvent(item, "GovernanceViolation", message)
          }
          return deriveResource(source, object, path, value)
        })
      -%%}
