# Turns violations into Events, and at admission into a denial.
templateSnippets:
  util-governance-enforce:
    template: |
      {%- import "util-acme" for IsChallengePath, IsChallengeRule -%}
      {%- import "util-governance-defaults" for Adjust -%}
      {%- import "util-governance-rules" for GovernedObject, Rule -%}
      {%%
        type Violation struct {
          Rule Rule
          Problem string
          // One host if the rule does not let the object have it, and otherwise none.
          ForbiddenHosts []string
          // Where to make the change. Unlike the problem, it does not tell one violation from another.
          Hint string
        }

        // The labels, annotations and spec of an Ingress or HTTPRoute without ACME challenges, as JSON to compare.
        var withoutChallenges = func(object GovernedObject) string {
          rules := []any{}
          for rule in toSlice(object.spec.rules) {
            paths := toSlice(rule.http.paths) | reject(path => IsChallengePath(tostring(path.path)))
            if object.kind == "Ingress" and (paths or object.spec.defaultBackend) {
              rules = append(rules, []any{rule.host, paths})
            } else if object.kind == "HTTPRoute" and not IsChallengeRule(rule) {
              rules = append(rules, rule)
            }
          }
          spec := merge(object.spec, map[string]any{"rules": rules})
          return toJSON([]any{merge(object.metadata.labels, nil), merge(object.metadata.annotations, nil), spec})
        }

        // cert-manager can add its challenge to an existing route, which must work even if that route breaks a rule.
        var editsOnlyChallenges = func(object GovernedObject) bool {
          if isNil(renderSubject.stored) or object.kind != "Ingress" and object.kind != "HTTPRoute" {
            return false
          }
          set := func(before GovernedObject, path string, value any, _ string) GovernedObject {
            return jsonpathSet(before, path, value)
          }
          return withoutChallenges(Adjust(source, renderSubject.stored, set)) == withoutChallenges(object)
        }

        var listHosts = func(object GovernedObject) []string {
          return toSlice(object.spec.rules) | map(rule => tostring(rule.host))
        }

        var messageOf = func(violation Violation) string {
          if violation.Rule.message != "" {
            return "Rule " + violation.Rule.name + ": " + violation.Rule.message
          }
          return strip("Rule " + violation.Rule.name + ": " + violation.Problem + " " + violation.Hint)
        }

        // Records an Event for each violation, and at admission denies the object unless its rules only audit.
        var Enforce = func(object GovernedObject, violations []Violation) {
          for violation in violations {
            recordEvent(object, "GovernanceViolation", messageOf(violation))
          }
          denied := violations | reject(each => each.Rule.enforcement == "audit")
          if renderSubject.mode != "admission" or not denied {
            return
          }
          if editsOnlyChallenges(object) {
            // Such an edit is denied only if it adds a forbidden host.
            known := listHosts(renderSubject.stored)
            added := listHosts(object) | reject(host => known contains host)
            denied = denied | filter(each => each.ForbiddenHosts and added contains each.ForbiddenHosts[0])
          }
          if denied {
            fail(abbreviate(join(unique(denied | map(each => messageOf(each))), " "), 2000))
          }
        }

        // A route can also break a rule through another object. Admission denies that object's edit if it adds a key
        // to this cell, and the object is in the route's namespace or has one of the `deniedKinds`. Other kinds are
        // exempt, or a tenant's route could block a shared Gateway.
        var EnforceOnRoute = func(object GovernedObject, violations []Violation) {
          Enforce(object, violations)
          for violation in violations | reject(each => each.Rule.enforcement == "audit") {
            kind, meta := object.kind, object.metadata
            key := join_key(" ", kind, meta.namespace, meta.name, violation.Rule.name, violation.Problem)
            shared.Publish("violations", key, map[string]any{
              "kind": kind, "namespace": meta.namespace, "name": meta.name, "rule": violation.Rule.name,
              "message": messageOf(violation), "deniedKinds": []string{"HAProxyRoutePolicy", "Middleware", "TLSOption"},
            })
          }
        }
      %%}
