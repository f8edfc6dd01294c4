# Messages never quote an object's value, because a rule may cover a Secret.
templateSnippets:
  util-governance:
    template: |
      {%- import "util-acme" for IsSolverIngress, IsSolverRoute -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%%
        // An ACME solver lacks TLS and guards, and has its own kind of path. Other values stay checked, above all its
        // hosts: a challenge for another team's host would yield a certificate for it.
        var exemptsSolver = func(source string, object any, rule any) bool {
          isSolver := source == "ingresses" and IsSolverIngress(object)
          isSolver = isSolver or source == "httpRoutes" and IsSolverRoute(object)
          path := tostring(rule.path)
          if not isSolver or regex_search(path, `\bspec\b.*\b(host|hostnames)\b`) {
            return false
          }
          if path == "" or regex_search(path, `\bspec\b.*\b(path|pathType|matches)\b`) {
            return true
          }
          return regex_search(toJSON(jsonpathGet(object, path)), `^(null|""|\{\}|\[(null,?)*\])$`)
        }

        // The names of the rules that apply to the object, in order.
        var RulesFor = func(source string, object any) []string {
          settings, namespace := extraContext.governance, tostring(object.metadata.namespace)
          if toStringSlice(settings.exemptNamespaces) contains namespace {
            return []string{}
          }
          if source == "ingresses" and not IsOurs(object) {
            return []string{}
          }
          return keys(settings.rules) | filter(func(name string) bool {
            rule := settings.rules[name]
            isSelected := not rule.namespaces or toStringSlice(rule.namespaces) contains namespace
            isExempt := toStringSlice(rule.exemptNamespaces) contains namespace
            applies := rule.enabled and rule.resource == source and isSelected and not isExempt
            return applies and not exemptsSolver(source, object, rule)
          })
        }

        var IsMissing = func(value any) bool {
          return isNil(value) or []string{`""`, "[]", "{}"} contains toJSON(value)
        }

        var IsNumber = func(value any) bool {
          return regex_search(tostring(value), `^-?\d{1,15}(\.\d+)?$`)
        }

        // "min" or "max" if the number lies beyond that bound of the rule, else "".
        var ExceededBound = func(rule any, value any) string {
          if not isNil(rule.min) and tofloat(value) < tofloat(rule.min) {
            return "min"
          }
          if not isNil(rule.max) and tofloat(value) > tofloat(rule.max) {
            return "max"
          }
          return ""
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
      {%- import "util-governance" for ExceededBound, IsMissing, IsNumber, RulesFor -%}
      {%%-
        var object any = item
        for name in RulesFor(source, item) {
          rule := extraContext.governance.rules[name]
          path := tostring(rule.path)
          if path == "" {
            continue
          }
          value := jsonpathGet(object, path)
          if IsMissing(value) and not isNil(rule["default"]) {
            replacement := rule["default"]
            if regex_search(path, `metadata\W+(annotations|labels)\W`) {
              replacement = tostring(replacement)
            }
            object = deriveResource(source, object, path, replacement)
          } else if rule.onViolation == "clamp" and IsNumber(value) and ExceededBound(rule, value) != "" {
            bound := rule[ExceededBound(rule, value)]
            if hasPrefix(toJSON(value), `"`) {
              bound = tostring(bound)
            }
            object = deriveResource(source, object, path, bound)
            problem := sprintf("%s is out of range, so %v applies instead.", path, bound)
            recordEvent(item, "GovernanceViolation", "Rule " + name + ": " + (rule.message | fallback(problem)))
          }
        }
      -%%}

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
      {%- import "util-governance" for ExceededBound, IsMissing, IsNumber, RulesFor -%}
      {%%-
        // What the value must be, or "" if it complies.
        requirement := func(rule any, value any) string {
          if IsMissing(value) {
            if rule.required {
              return "set"
            }
            return ""
          }
          if not isNil(rule.min) or not isNil(rule.max) {
            if not IsNumber(value) {
              return "a number without a unit"
            }
            switch ExceededBound(rule, value) {
            case "min":
              return "at least " + tostring(rule.min)
            case "max":
              return "at most " + tostring(rule.max)
            }
          }
          if not isNil(rule.allowed) and not (toStringSlice(rule.allowed) contains tostring(value)) {
            return "one of " + join(toStringSlice(rule.allowed), ", ")
          }
          if rule.pattern and not regex_search(tostring(value), tostring(rule.pattern)) {
            return "a match of " + rule.pattern
          }
          return ""
        }

        // Each value at the path, with nil for an element of [*] that lacks the field. A list counts as its elements.
        valuesAt := func(path string) []any {
          values := []any{item}
          for part in split(trim(path, "{}"), "[*]") {
            next := []any{}
            for value in values {
              if part != "" {
                value = jsonpathGet(map[string]any{"at": value}, "at" + regexp(`^\$?\.?(\w)`).ReplaceAll(
                  trimPrefix(part, "$"), ".$1"))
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

        isSet := func(path string) bool {
          return len(valuesAt(path) | filter(value => not IsMissing(value))) > 0
        }

        violation := func(rule any) string {
          if rule.satisfiedBy and not isSet("spec.tls") {
            return "spec.tls must be set."
          }
          if paths := toStringSlice(rule.anyOf); paths and not (paths | filter(path => isSet(path))) {
            return "One of " + join(paths, ", ") + " must be set."
          }
          if rule.path {
            for value in valuesAt(tostring(rule.path)) {
              if expected := requirement(rule, value); expected != "" {
                return rule.path + " must be " + expected + "."
              }
            }
          }
          return ""
        }

        denials := []string{}
        for name in RulesFor(source, item) {
          rule := extraContext.governance.rules[name]
          if problem := violation(rule); problem != "" {
            message := "Rule " + name + ": " + (rule.message | fallback(problem))
            if renderSubject.mode == "admission" and rule.enforcement != "audit" {
              denials = append(denials, message)
            }
            recordEvent(item, "GovernanceViolation", message)
          }
        }
        if denials {
          fail(join(denials, " "))
        }
      -%%}
