# What users' copies of released snippets need. No bundled snippet uses it.
templateSnippets:
  # A copy of util-route-guards from 0.7.0 compiles only if this name exists.
  # Inherits: nothing
  route-guard-request-900-allow-list:
    template: '{{- "" -}}'

  # A copy of route-guard-auth-300-jwt from 0.7.0 imports this, and then does the check itself.
  util-former-names:
    template: |
      {%%
        var LeavesJWTToReplacement = func(s map[string]any) bool {
          return false
        }
      %%}

  # A copy of annotation-policy-400-authorize from 0.2.0 relies on annotation-auth-* for all checks. It still compiles,
  # and would lose the allow list and the checks of credentials without this hook.
  # Inherits: a, route, routeGuard, s
  annotation-auth-000-guards:
    template: |
      {%- import "util-annotations" for Networks -%}
      {%- import "util-route-access" for AllowStep -%}
      {%- import "util-route-guards" for AuthenticationChecks -%}
      {%%-
        if replacedSnippets not contains "annotation-policy-400-authorize" or a.hasAuthenticationChecks {
          return
        }
        if s["allowlist-source-range"] {
          show AllowStep(Networks(a, "allowlist-source-range"))
        }
        show tostring(route.addressCheck), AuthenticationChecks(routeGuard)
        // The object's next path needs them too.
        a["hasAuthenticationChecks"] = false
      -%%}
