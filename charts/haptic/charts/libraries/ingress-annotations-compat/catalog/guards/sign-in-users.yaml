# Reads which users an OIDC login admits, and warns of lists that probably do not do what their author expects.
templateSnippets:
  util-sign-in-users:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-sign-in" for AllowedUsers, OIDCClient -%}
      {%%
        // Returns the users whom the settings admit, or else what the client's Secret lacks.
        var ReadAllowedUsers = func(s any, client OIDCClient) (AllowedUsers, string) {
          domains := toStringSlice(s["sso-auth-allowed-domains"]) | map(each => "@" + each)
          allowed := AllowedUsers{
            Groups: toStringSlice(s["sso-auth-allowed-groups"]),
            Emails: append(domains, toStringSlice(s["sso-auth-allowed-emails"])...),
          }
          for pair in toStringSlice(s["sso-auth-claim-values"]) {
            parts := regexp(`^([^=]*)=(.*)`).FindSubmatch(pair)
            claim, value := parts[1], parts[2]
            extracted := client.Claims | filter(each => each.claim == claim)
            if not extracted {
              return allowed, "lacks the claim " + toJSON(claim) + " in extract-claims. Add it to require a value"
            }
            header := toLower(tostring(extracted[0].header))
            allowed.ClaimValues = append(allowed.ClaimValues, sprintf("%s %s %s", header, claim, value))
          }
          return allowed, ""
        }

        // Warns of settings that are valid, but probably do not do what their author expects.
        var ReportSignInRisks = func(object KubeObject, s map[string]any, client OIDCClient, secret map[string]string) {
          limitsUsers := s["sso-auth-allowed-groups"] or s["sso-auth-allowed-emails"] or
            s["sso-auth-allowed-domains"] or s["sso-auth-claim-values"]
          acceptsTokens := s["jwt-secret"] or s["jwt-jwks-url"] or s["jwt-providers"]
          limitsTokens := s["jwt-allowed-groups"] or s["jwt-allowed-emails"] or s["jwt-allowed-domains"] or
            s["jwt-claim-values"] or s["jwt-required-scopes"]
          if limitsUsers and acceptsTokens and not limitsTokens and not s["jwt-allow-all-tokens"] {
            problem := "OIDC login admits only some groups or addresses, but any user's valid bearer token passes."
            advice := " Set jwt-allowed-groups or jwt-required-scopes, or confirm this with jwt-allow-all-tokens."
            advice += " A policy's authentication.jwt has allowedGroups, requiredScopes and allowAllTokens."
            recordEvent(object, "TokensNotRestricted", problem + advice)
          }
          const lowerCaseWord = `^[a-z][^-]*$`
          if client.Claims | filter(each => regex_search(tostring(each.header), lowerCaseWord)) {
            problem := "Secret " + s["sso-auth"] + ": in extract-claims, the text after the last colon is a header."
            advice := " Give a claim with a colon its own header, as in cognito:groups:X-Groups."
            recordEvent(object, "AmbiguousClaim", problem + advice + " If you meant a header, capitalize it.")
          }
          discovery := strip(secret["discovery-url"])
          if discovery != "" and not hasPrefix(discovery, trimSuffix(client.Issuer, "/")) {
            problem := "Secret " + s["sso-auth"] + ": discovery-url is ignored beside issuer."
            recordEvent(object, "AnnotationUnused", problem + " For an internal address, use a named provider.")
          }
        }
      %%}

  # Warns of a group such as "admins,developers". A distinguished name such as "CN=admins,O=corp" has commas too.
  # Inherits: routeContext, s
  annotation-policy-011-sign-in-groups:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%%-
        for setting in []string{"sso-auth-allowed-groups", "jwt-allowed-groups"} {
          for group in toStringSlice(s[setting]) {
            if group contains "," and group not contains "=" {
              annotations := routeContext.annotations
              problem := annotations.sources[setting].key + ": " + toJSON(group) + " is one group."
              advice := " To allow several, put each on its own line."
              recordEvent(annotations.object, "AmbiguousGroup", problem + advice)
            }
          }
        }
      -%%}
