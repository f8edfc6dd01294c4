# Rejects a policy whose fields are valid on their own, but cannot be combined.
templateSnippets:
  util-route-policy-checks:
    template: |
      {%- import "util-route-policy-records" for PolicySpec -%}
      {%%
        // The first problem, or "". Each route-policy-check-* snippet sees `spec` and the settings `s` of its guards,
        // and calls `report`.
        var CombinationError = func(spec PolicySpec, s any) string {
          if not (keys(spec) | filter(name => name != "targetRefs")) {
            return "spec has no settings. Add one or delete the policy"
          }
          problems := []string{}
          report := func(problem string) {
            problems = append(problems, problem)
          }
          _ = render_glob "route-policy-check-*" inherit_context
          if problems {
            return problems[0]
          }
          return ""
        }
      %%}

  # Inherits: report, s, spec
  route-policy-check-200-authentication:
    template: |
      {%- import "util-route-features" for HasGuardThat -%}
      {%%-
        authentication := spec.authentication
        if authentication and not HasGuardThat(s, "authenticates") {
          report("spec.authentication needs oidc, basic, apiKey or jwt, with providers, a secretRef or jwksURL")
        }
        // A header that carries an identity must not replace a credential or another identity.
        taken := []string{"host", "authorization", "proxy-authorization", "cookie"}
        identityHeaders := toStringSlice(map_extract(toSlice(authentication.jwt.forwardClaims), "header"))
        if key := authentication.apiKey; key {
          taken = append(taken, toLower(fallback(key.header, "X-API-Key")))
          identityHeaders = append(identityHeaders, tostring(key.consumerHeader))
        }
        for name in identityHeaders | filter(each => each != "") {
          normalized := replace(toLower(name), "_", "-")
          if taken contains normalized {
            report("spec.authentication cannot send an identity in the header " + name + ". Use a header of its own")
          }
          taken = append(taken, normalized)
        }
      -%%}
