# Snippets of earlier releases whose work has moved. If a configuration replaces one, its successor steps aside.
templateSnippets:
  # Successor: Authorize in guards.yaml.
  # Inherits: nothing
  route-guard-request-900-allow-list: &empty {template: '{{- "" -}}'}

  # Successors: route-guard-auth-*.
  # Inherits: nothing
  annotation-auth-100-basic: *empty
  # Inherits: nothing
  annotation-auth-200-api-key: *empty
  # Inherits: nothing
  annotation-auth-300-jwt: *empty

  # Successor: ingress-finish-500-passthrough.
  # Inherits: nothing
  ingress-route-zzz-passthrough: *empty

  # Successor: annotation-policy-211-common-name. It still runs, so that auth services never get the client's header.
  # Inherits: nothing
  annotation-policy-580-common-name: *empty

  # Inherits: s
  annotation-policy-579-reset-common-name:
    template: |
      {%- import "util-former-names" for UsesFormerName -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        name := tostring(s["auth-tls-cn-header"])
        if name != "" and UsesFormerName("annotation-policy-580-common-name", "annotation-policy-211-common-name") {
          show Filter("remove_request_header", name)
        }
      -%%}

  # Inherits: routeGuard, s
  annotation-rate-limits:
    template: |
      {%%-
        guard := routeGuard
        show render "route-guard-limit-500-rates" inherit_context
      -%%}

  util-former-names:
    template: |
      {%%
        // If both are replaced, the successor counts.
        var UsesFormerName = func(former string, successor string) bool {
          return replacedSnippets contains former and replacedSnippets not contains successor
        }

        // A replacement of annotation-auth-300-jwt would ignore any other setting, and so admit too many requests.
        var LeavesJWTToReplacement = func(s map[string]any) bool {
          if replacedSnippets not contains "annotation-auth-300-jwt" {
            return false
          }
          const known = `^jwt-(secret|algorithm|issuer|audience|(required|forward)-claims|allowed-groups|groups-claim)$`
          return not (keys(s) | filter(name => s[name] and hasPrefix(name, "jwt-") and not regex_search(name, known)))
        }
      %%}

  # Guards do not see the route, but a replacement of annotation-rate-limits does.
  # Inherits: a, options, path, route
  annotation-policy-000-former-variables:
    template: |
      {%%-
        if replacedSnippets contains "annotation-rate-limits" {
          a["formerVariables"] = map[string]any{"route": route, "path": path, "options": options}
        }
      -%%}

  # Inherits: guard, s
  route-guard-limit-501-former:
    template: |
      {%- import "util-former-names" for UsesFormerName -%}
      {%%-
        if UsesFormerName("annotation-rate-limits", "route-guard-limit-500-rates") {
          stage := "limit"
          show render "route-former-guards" inherit_context
        }
      -%%}

  # For policies. annotation-policy-400-authorize renders annotation-auth-* for annotations.
  # Inherits: guard, s
  route-guard-auth-301-former:
    template: |
      {%%-
        if guard.Scope != "" and replacedSnippets {
          stage := "auth"
          show render "route-former-guards" inherit_context
        }
      -%%}

  # With a newer JWT setting, both checks run. The replacement must not become an alternative to the stricter one.
  # Inherits: a, s
  annotation-auth-301-former-jwt:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-former-names" for LeavesJWTToReplacement, UsesFormerName -%}
      {%%-
        if s.satisfy != "any" or not s["jwt-secret"] or LeavesJWTToReplacement(s) {
          return
        }
        if UsesFormerName("annotation-auth-300-jwt", "route-guard-auth-300-jwt") {
          problem := "the snippet annotation-auth-300-jwt ignores some JWT settings of this route. "
          Invalid(a, "jwt-secret", problem + "Remove satisfy: any, or have route-guard-auth-300-jwt replaced instead")
        }
      -%%}

  # Renders the replacements of a `stage` with the variables of an annotation-policy-* snippet.
  # Inherits: guard, s, stage
  route-former-guards:
    template: |
      {%- import "util-former-names" for LeavesJWTToReplacement, UsesFormerName -%}
      {%%-
        a, settings, rank, routeGuard := guard.Context, s, guard.Rank, guard
        var ingress, path any = a.object, a.formerVariables.path
        var route map[string]any = fallback(a.formerVariables.route, map[string]any{})
        var options map[string]any = fallback(a.formerVariables.options, map[string]any{})
        if guard.Scope != "" {
          a["limitScope"], a["metadataPath"] = guard.Scope, guard.MetadataPath
        }
        if stage == "limit" {
          show render "annotation-rate-limits" inherit_context
          return
        }
        if UsesFormerName("annotation-auth-100-basic", "route-guard-auth-100-basic") {
          show render "annotation-auth-100-basic" inherit_context
        }
        if UsesFormerName("annotation-auth-200-api-key", "route-guard-auth-200-api-key") {
          show render "annotation-auth-200-api-key" inherit_context
        }
        if UsesFormerName("annotation-auth-300-jwt", "route-guard-auth-300-jwt") and LeavesJWTToReplacement(s) {
          show render "annotation-auth-300-jwt" inherit_context
        }
      -%%}

  # A replacement of annotation-policy-400-authorize may rely on annotation-auth-* for all checks, as in 0.2.0.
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
          show fallback(a.allowListSteps, AllowStep(Networks(a, "allowlist-source-range")))
        }
        show tostring(route.addressCheck), AuthenticationChecks(routeGuard)
        // The object's next path needs them too.
        a["hasAuthenticationChecks"] = false
      -%%}
