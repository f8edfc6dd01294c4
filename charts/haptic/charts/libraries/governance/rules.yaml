# Selects the rules for an object.
templateSnippets:
  util-governance-rules:
    template: |
      {%%
        type Rule record {
          name, resource, path, satisfiedBy, setting, pattern, onViolation, enforcement, message string
          enabled, required, forbid bool
          min, max, default any
          allowed []any
          anyOf, hosts, kinds, namespaces, exemptNamespaces []string
        }

        // In the order of their names.
        var RulesIn = func(namespace string) []Rule {
          settings, rules := extraContext.governance, []Rule{}
          if not settings.enabled or toStringSlice(settings.exemptNamespaces) contains namespace {
            return rules
          }
          for name in keys(settings.rules) {
            var rule Rule = merge(settings.rules[name], Rule{name: name})
            isSelected := not rule.namespaces or rule.namespaces contains namespace
            if rule.enabled and isSelected and rule.exemptNamespaces not contains namespace {
              rules = append(rules, rule)
            }
          }
          return rules
        }

        // The rules that name no resource, and so judge the effect of every kind of route.
        var RouteRules = func(object any) []Rule {
          rules := RulesIn(object.metadata.namespace) | filter(rule => rule.resource == "")
          return rules | filter(rule => not rule.kinds or rule.kinds contains tostring(object.kind))
        }

        var WithNamespace = func(text string, object any) string {
          return replace(text, "{namespace}", tostring(object.metadata.namespace))
        }
      %%}

  util-governance-values:
    template: |
      {%- import "util-acme" for IsSolverIngress, IsSolverRoute -%}
      {%- import "util-governance-rules" -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%%
        // An ACME solver lacks TLS and guards, and has its own kind of path. Other values stay checked, above all its
        // hosts: a challenge for another team's host would yield a certificate for it.
        var exemptsSolver = func(object any, rule Rule) bool {
          isSolver := rule.resource == "ingresses" and IsSolverIngress(object)
          isSolver = isSolver or rule.resource == "httpRoutes" and IsSolverRoute(object)
          if not isSolver or regex_search(rule.path, `\bspec\b.*\b(host|hostnames)\b`) {
            return false
          }
          if rule.path == "" or regex_search(rule.path, `\bspec\b.*\b(path|pathType|matches)\b`) {
            return true
          }
          return regex_search(toJSON(jsonpathGet(object, rule.path)), `^(null|""|\{\}|\[(null,?)*\])$`)
        }

        // The rules on the fields of an object.
        var RulesFor = func(source string, object any) []Rule {
          if source == "ingresses" and not IsOurs(object) {
            return nil
          }
          rules := RulesIn(object.metadata.namespace) | filter(rule => rule.resource == source)
          return rules | reject(rule => exemptsSolver(object, rule))
        }

        var IsMissing = func(value any) bool {
          return isNil(value) or []string{`""`, "[]", "{}"} contains toJSON(value)
        }

        var IsNumber = func(value any) bool {
          return regex_search(tostring(value), `^-?\d{1,15}(\.\d+)?$`)
        }

        // "min" or "max" if the number lies beyond that bound of the rule, else "".
        var ExceededBound = func(rule Rule, value any) string {
          if not isNil(rule.min) and tofloat(value) < tofloat(rule.min) {
            return "min"
          }
          if not isNil(rule.max) and tofloat(value) > tofloat(rule.max) {
            return "max"
          }
          return ""
        }
      %%}
