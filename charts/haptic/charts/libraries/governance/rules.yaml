# Selects the rules for an object.
templateSnippets:
  util-governance-rules:
    template: |
      {%- import "util-acme" for IsSolverIngress, IsSolverRoute -%}
      {%- import "util-governance-values" for IsMissing -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-object-records" for ObjectMeta -%}
      {%%
        // An object of any watched kind.
        type GovernedObject record { kind string; metadata ObjectMeta; spec any }

        // An entry of extraContext.governance.rules, which check-rules.yaml has validated.
        type Rule record {
          name, resource, path, satisfiedBy, setting, pattern, onViolation, enforcement, message string
          enabled, required, forbid bool
          min, max, default any
          allowed []any
          anyOf, hosts, kinds, namespaces, exemptNamespaces []string
        }

        // The enabled rules for a namespace, in the order of their names.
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

        // The rules that name no resource, and so check the effect of every kind of route.
        var RouteRules = func(object GovernedObject) []Rule {
          rules := RulesIn(object.metadata.namespace) | filter(rule => rule.resource == "")
          return rules | filter(rule => not rule.kinds or rule.kinds contains object.kind)
        }

        // An ACME solver lacks TLS and guards, and has its own kind of path. Other values stay checked, above all its
        // hosts: a challenge for another team's host would yield a certificate for it.
        var exemptsSolver = func(object GovernedObject, rule Rule) bool {
          isSolver := rule.resource == "ingresses" and IsSolverIngress(object) or
            rule.resource == "httpRoutes" and IsSolverRoute(object)
          if not isSolver or regex_search(rule.path, `\bspec\b.*\b(host|hostnames)\b`) {
            return false
          }
          if rule.path == "" or regex_search(rule.path, `\bspec\b.*\b(path|pathType|matches)\b`) {
            return true
          }
          // A path with [*] yields nil for each element that lacks the field.
          value := jsonpathGet(object, rule.path)
          return IsMissing(value) or toSlice(value) and not (toSlice(value) | reject(each => isNil(each)))
        }

        // The rules on the fields of an object. `source` is its key in watchedResources.
        var FieldRules = func(source string, object GovernedObject) []Rule {
          if source == "ingresses" and not IsOurs(object) {
            return nil
          }
          rules := RulesIn(object.metadata.namespace) | filter(rule => rule.resource == source)
          return rules | reject(rule => exemptsSolver(object, rule))
        }

        // "min" or "max" if the number lies beyond that bound of the rule, else "".
        var ExceededBound = func(rule Rule, number float64) string {
          if not isNil(rule.min) and number < tofloat(rule.min) {
            return "min"
          }
          if not isNil(rule.max) and number > tofloat(rule.max) {
            return "max"
          }
          return ""
        }

        var WithNamespace = func(text string, object GovernedObject) string {
          return replace(text, "{namespace}", object.metadata.namespace)
        }
      %%}
