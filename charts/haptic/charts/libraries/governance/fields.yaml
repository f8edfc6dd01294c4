# Checks the rules on fields: `path`, `anyOf` and `satisfiedBy`.
# Messages never quote an object's value, because a rule may cover a Secret.
templateSnippets:
  util-governance-fields:
    template: |
      {%- import "util-governance-enforce" for Violation -%}
      {%- import "util-governance-rules" for ExceededBound, GovernedObject, Rule -%}
      {%- import "util-governance-values" for IsMissing, IsNumeric, TypeOf -%}
      {%%
        // What the value must be, or "" if it complies.
        var FieldRequirement = func(rule Rule, value any) string {
          isBounded := not isNil(rule.min) or not isNil(rule.max)
          switch {
          case IsMissing(value) and rule.required:
            return "set"
          case IsMissing(value):
            return ""
          case isBounded and not IsNumeric(tostring(value)):
            return "a number without a unit"
          case isBounded and ExceededBound(rule, tofloat(value)) == "min":
            return "at least " + tostring(rule.min)
          case isBounded and ExceededBound(rule, tofloat(value)) == "max":
            return "at most " + tostring(rule.max)
          case rule.allowed != nil and toStringSlice(rule.allowed) not contains tostring(value):
            return "one of " + join(toStringSlice(rule.allowed), ", ")
          case rule.pattern != "" and not regex_search(tostring(value), rule.pattern):
            return "a match of " + rule.pattern
          }
          return ""
        }

        // Whether the rule's path is spec.rules[*].host of Ingresses. hosts.yaml applies it to their other names too.
        var IsOnIngressHosts = func(rule Rule) bool {
          return rule.resource == "ingresses" and regex_search(rule.path, `^\W*spec\W+rules\W*\[\*\]\W+host\W*$`)
        }

        // Each value at the path, with nil for an element of [*] that lacks the field. A list counts as its elements.
        var valuesAt = func(object GovernedObject, path string) []any {
          values := []any{object}
          for part in split(trim(path, "{}"), "[*]") {
            // A part continues a path, so it is looked up below a made-up key.
            step := regexp(`^\.?(\w)`).ReplaceAll(trimPrefix(part, "$"), ".$1")
            next := []any{}
            for value in values {
              if part != "" {
                value = jsonpathGet(map[string]any{"at": value}, "at" + step)
              }
              if TypeOf(value) == "list" and value {
                next = append(next, toSlice(value)...)
              } else {
                next = append(next, value)
              }
            }
            values = next
          }
          return values
        }

        var isSet = func(object GovernedObject, path string) bool {
          return len(valuesAt(object, path) | reject(value => IsMissing(value))) > 0
        }

        var FieldViolations = func(object GovernedObject, rule Rule) []Violation {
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

  # Checks each object of the resources that rules name, with its defaults and clamped values.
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
      {%- import "util-governance-enforce" for Enforce -%}
      {%- import "util-governance-fields" for FieldViolations -%}
      {%- import "util-governance-rules" for FieldRules, GovernedObject, Rule -%}
      {%- Enforce(item, FieldRules(source, item) | flat_map(rule => FieldViolations(item, rule))) -%}
