# ACME HTTP-01 challenges must work before the host has a certificate, and for a client without credentials. They are
# recognized by their path, because any author can set cert-manager's labels.
#
# A certificate authority fetches an HTTP-01 challenge from addresses that it does not publish, without credentials.
# cert-manager's solver objects cannot opt out of `routeDefaults`, a Gateway's policies or governance rules, so those
# would block certificates. No inherited setting applies to a challenge's exact path. An HTTPRoute rule with a filter or
# another match is not a challenge. Exempting the whole folder with its annotations would let a rewrite or a regular
# expression open other paths.
#
# - A tenant can serve its own Service without the operator's guards at such paths, and at no others.
# - An operator cannot restrict challenges with a default or a policy. `spoaHub.routes` and the operator's snippets
#   still apply.
templateSnippets:
  # The parts of an HTTPRoute or an Ingress that tell whether it serves challenges.
  util-solver-records:
    template: |
      {%%
        type Solver record { spec SolverSpec }
        type SolverSpec record { rules []SolverRule; defaultBackend, tls any }
        type SolverRule record { matches, filters, backendRefs, http any }
      %%}

  util-acme:
    template: |
      {%- import "util-solver-records" for Solver, SolverRule -%}
      {%%
        const AcmeChallengePath = "/.well-known/acme-challenge/"

        // The path of one challenge: the folder and a base64url token (RFC 8555, section 8.3).
        var IsChallengePath = func(path string) bool {
          return hasPrefix(path, AcmeChallengePath) and regex_search(path[len(AcmeChallengePath):], `^[-\w]+$`)
        }

        // A rule of an HTTPRoute that matches only challenges. A filter could send them to another path.
        var IsChallengeRule = func(rule SolverRule) bool {
          for _, match := range rule.matches {
            if match.path["type"] != "Exact" or not IsChallengePath(tostring(match.path.value)) {
              return false
            }
          }
          if not rule.matches or rule.filters {
            return false
          }
          return not (toSlice(rule.backendRefs) | filter(backend => backend.filters))
        }

        // An Ingress that serves nothing but challenges.
        var IsSolverIngress = func(ingress Solver) bool {
          for _, rule := range ingress.spec.rules {
            paths := toSlice(rule.http.paths)
            if not paths or paths | reject(path => IsChallengePath(tostring(path.path))) {
              return false
            }
          }
          return ingress.spec.rules and not ingress.spec.defaultBackend and not ingress.spec.tls
        }

        // An HTTPRoute that serves nothing but challenges.
        var IsSolverRoute = func(route Solver) bool {
          return route.spec.rules and not (route.spec.rules | reject(rule => IsChallengeRule(rule)))
        }
      %%}
