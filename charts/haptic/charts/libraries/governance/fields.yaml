# Rules on fields. Their messages never quote an object's value, because a rule may cover a Secret.
templateSnippets:
  util-governance-fields:
    template: |
      {%- import "util-governance-values" for ExceededBound, IsMissing, IsNumber -%}
      {%- import "util-governance-enforce" for Violation -%}
      {%- import "util-governance-rules" -%}
      {%%
        // What the value must be, or "" if it complies.
        var FieldRequirement = func(rule Rule, value any) string {
          isBounded := not isNil(rule.min) or not isNil(rule.max)
          switch {
          case IsMissing(value) and rule.required:
            return "set"
          case IsMissing(value):
            return ""
          case isBounded and not IsNumber(value):
            return "a number without a unit"
          case ExceededBound(rule, value) == "min":
            return "at least " + tostring(rule.min)
          case ExceededBound(rule, value) == "max":
            return "at most " + tostring(rule.max)
          case rule.allowed != nil and toStringSlice(rule.allowed) not contains tostring(value):
            return "one of " + join(toStringSlice(rule.allowed), ", ")
          case rule.pattern != "" and not regex_search(tostring(value), rule.pattern):
            return "a match of " + rule.pattern
          }
          return ""
        }

        var IsOnIngressHosts = func(rule Rule) bool {
          return rule.resource == "ingresses" and regex_search(rule.path, `^\W*spec\W+rules\W*\[\*\]\W+host\W*$`)
        }

        // Each value at the path, with nil for an element of [*] that lacks the field. A list counts as its elements.
        var valuesAt = func(object any, path string) []any {
          values := []any{object}
          for part in split(trim(path, "{}"), "[*]") {
            step, next := regexp(`^\.?(\w)`).ReplaceAll(trimPrefix(part, "$"), ".$1"), []any{}
            for value in values {
              if part != "" {
                value = jsonpathGet(map[string]any{"at": value}, "at" + step)
              }
              if hasPrefix(toJSON(value), "[") and not IsMissing(value) {
                next = append(next, toSlice(value)...)
              } else {
                next = append(next, value)
              }
            }
            values = next
          }
          return values
        }

        var isSet = func(object any, path string) bool {
          return len(valuesAt(object, path) | reject(value => IsMissing(value))) > 0
        }

        var FieldViolations = func(object any, rule Rule) []Violation {
          violations := []Violation{}
          switch {
          case rule.satisfiedBy != "" and not isSet(object, "spec.tls"):
            return []Violation{{Rule: rule, Problem: "spec.tls must be set."}}
          case rule.anyOf and not (rule.anyOf | filter(path => isSet(object, path))):
            return []Violation{{Rule: rule, Problem: "One of " + join(rule.anyOf, ", ") + " must be set."}}
          case rule.path == "":
            return violations
          }
          for value in valuesAt(object, rule.path) {
            if expected := FieldRequirement(rule, value); expected != "" {
              violation := Violation{Rule: rule, Problem: rule.path + " must be " + expected + "."}
              if IsOnIngressHosts(rule) {
                violation.ForbiddenHosts = []string{tostring(value)}
              }
              violations = append(violations, violation)
            }
          }
          return violations
        }
      %%}

  # Sees the object with its defaults and clamped values.
  features-007-governance-checks:
    incremental:
      group: governance-checks
      effects: [recordEvent]
      bindingsTemplate: |
        {%%
          sources := map[string]any{}
          for _, rule := range extraContext.governance.rules {
            if extraContext.governance.enabled and rule.enabled and rule.resource {
              sources[tostring(rule.resource)] = map[string]any{}
            }
          }
          show toJSON(sources)
        %%}
    template: |
      {%- import "util-governance-values" for RulesFor -%}
      {%- import "util-governance-enforce" for Enforce, Violation -%}
      {%- import "util-governance-fields" for FieldViolations -%}
      {%- Enforce(item, RulesFor(source, item) | flat_map(rule => FieldViolations(item, rule))) -%}
