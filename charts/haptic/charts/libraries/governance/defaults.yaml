# Changes objects before other templates see them: a rule's `default` fills in a missing field, and
# `onViolation: clamp` moves a number into the rule's range.
templateSnippets:
  util-governance-defaults:
    template: |
      {%- import "util-governance-rules" for ExceededBound, FieldRules, GovernedObject, Rule -%}
      {%- import "util-governance-values" for IsMissing, IsNumeric, TypeOf -%}
      {%%
        // Returns a copy of the object with one changed field. `message` is the text for an Event, or "".
        type Setter func(object GovernedObject, path string, value any, message string) GovernedObject

        // Returns the object with its defaults and clamped values.
        var Adjust = func(source string, object GovernedObject, set Setter) GovernedObject {
          for rule in FieldRules(source, object) | filter(each => each.path != "") {
            value := jsonpathGet(object, rule.path)
            if replacement := rule["default"]; IsMissing(value) and not isNil(replacement) {
              if regex_search(rule.path, `metadata\W+(annotations|labels)\W`) {
                replacement = tostring(replacement)
              }
              object = set(object, rule.path, replacement, "")
              continue
            }
            if rule.onViolation != "clamp" or not IsNumeric(tostring(value)) {
              continue
            }
            if exceeded := ExceededBound(rule, tofloat(value)); exceeded != "" {
              bound := rule[exceeded]
              if TypeOf(value) == "text" {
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
      {%- import "util-governance-rules" for GovernedObject, Rule -%}
      {%%-
        _ = Adjust(source, item, func(object GovernedObject, path string, value any, message string) GovernedObject {
          if message != "" {
            recordEvent(item, "GovernanceViolation", message)
          }
          return deriveResource(source, object, path, value)
        })
      -%%}
