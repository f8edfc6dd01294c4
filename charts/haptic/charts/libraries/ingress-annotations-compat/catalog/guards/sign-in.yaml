templatingSettings:
  extraContext:
    annotationTypes:
      emails: {pattern: '[!#-''+\--9=?A-~]+@[-.\w]*\w', separator: '[,\s]+', expected: a list of email addresses}
      domains: {pattern: '\w[-.\w]*\w', separator: '[,\s]+', expected: a list of domains such as example.com}
    routeFeatures:
      sign-in:
        title: Sign-in with OpenID Connect
        doc: Sends browsers to an identity provider, and checks their session. It needs the Helm value `signIn.enabled`.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
    annotationSettings:
      sso-auth:
        feature: sign-in
        type: reference
        security: true
        guard: true
        field: authentication.oidc.secretRef.name
        doc: Secret with `issuer`, `client-id`, `client-secret` and `cookie-secret`. If the route also checks JWTs, that
          check alone decides about requests with a bearer token.
      sso-auth-allowed-groups:
        feature: sign-in
        type: groups
        security: true
        needs: sso-auth
        field: authentication.oidc.allowedGroups
        doc: Signed-in users with none of them get 403.
      sso-auth-allowed-emails:
        feature: sign-in
        type: emails
        security: true
        needs: sso-auth
        field: authentication.oidc.allowedEmails
        doc: Signed-in users get 403 unless their verified address is one of these, or is in an allowed domain.
      sso-auth-allowed-domains:
        feature: sign-in
        type: domains
        security: true
        needs: sso-auth
        field: authentication.oidc.allowedDomains
        doc: Domains whose verified addresses are allowed. Subdomains are not included.

_policySchema:
  authentication.oidc: {description: Sign-in with OpenID Connect., required: [secretRef]}
  authentication.oidc.secretRef:
    description: An immutable Secret in the policy's namespace, with issuer, client-id, client-secret and cookie-secret.
    required: [name]
  authentication.oidc.allowedGroups: {items: {type: string, maxLength: 256, pattern: '^\S(.*\S)?$'}}

templateSnippets:
  # A problem names the Secret's entry, never its value.
  util-oidc-client:
    template: |
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%- import "util-route-sign-in" for OIDCClient -%}
      {%%
        const SignInDisabled = "sign-in is not enabled. The operator must set the Helm value signIn.enabled"

        // The issuer as the operator has allowed it, or "". A discovery URL does not tell whether it ends with a slash.
        var allowedIssuer = func(data map[string]string) string {
          named := data["issuer"]
          if named == "" {
            named = trimSuffix(data["discovery-url"], "/.well-known/openid-configuration")
          }
          for issuer in toStringSlice(extraContext.ssoAuth.allowedIssuers) {
            if trimSuffix(issuer, "/") == trimSuffix(named, "/") {
              return issuer
            }
          }
          return ""
        }

        // Reads a list of CLAIM or CLAIM:HEADER. The flag tells whether all headers can be used.
        var readClaims = func(text string) ([]any, bool) {
          const standard = `^x-auth-request-(user|email|groups|preferred-username|access-token)$`
          const reserved = `^(host|cookie|connection|upgrade|te|expect|(proxy-)?authorization|x-(forwarded|haptic)-.*)$`
          claims := []any{}
          for each in regexp(`[^,\s]+`).FindAll(text, -1) {
            claim, header := each, "X-Auth-Request-" + regexp(`[^a-zA-Z\d]`).ReplaceAll(each, "-")
            if parts := regexp(`^(.+):(\w[-.\w]*)$`).FindSubmatch(each); parts {
              claim, header = parts[1], parts[2]
            } else if regex_search(toLower(header), standard) {
              continue
            }
            isTaken := regex_search(replace(toLower(header), "_", "-"), standard + "|" + reserved)
            if isTaken or not IsModifiableHeader(header) {
              return nil, false
            }
            claims = append(claims, map[string]any{"claim": claim, "header": header})
          }
          return claims, true
        }

        // Returns the client, or else what is wrong with the Secret.
        var ReadOIDCClient = func(name string, secret map[string]string) (OIDCClient, string) {
          data := map[string]string{
            "scopes": "openid email profile", "groups-claim": "groups", "callback-path": "/oauth2/callback",
            "session-lifetime": "24h", "pass-token": "false",
          }
          for key, value := range secret {
            if strip(value) != "" {
              data[key] = strip(value)
            }
          }
          claims, hasUsableClaims := readClaims(data["extract-claims"])
          client := OIDCClient{
            Name: name,
            Issuer: allowedIssuer(data),
            ID: data["client-id"],
            Secret: data["client-secret"],
            Scopes: join(unique(regexp(`[^,\s]+`).FindAll("openid " + data["scopes"], -1)), " "),
            GroupsClaim: data["groups-claim"],
            CallbackPath: data["callback-path"],
            CookieSecrets: []string{data["cookie-secret"], data["previous-cookie-secret"]} | filter(each => each != ""),
            Claims: claims,
            PassToken: data["pass-token"] == "true",
          }
          if lifetime, err := parseDuration(data["session-lifetime"]); err == nil {
            client.LifetimeSeconds = int(lifetime.Seconds())
          }
          sent := []any{client.ID, client.Secret, client.Scopes, client.GroupsClaim, client.CallbackPath, client.Claims}
          problem := ""
          switch {
          case data["issuer"] + data["discovery-url"] == "" or client.ID == "" or client.Secret == "":
            problem = "lacks issuer, client-id or client-secret. Add all three"
          case client.Issuer == "":
            problem = "names an issuer that is not allowed. The operator must add it to signIn.allowedIssuers"
          case data["cookie-secret"] == "" or len(client.CookieSecrets | filter(each => len(each) < 32)) > 0:
            problem = "needs a cookie-secret of at least 32 characters. Make one with: openssl rand -hex 32"
          case not regex_search(client.CallbackPath, `^(/[-~\w][-.~\w]*)+$`):
            problem = "has an invalid callback-path. Use a plain path such as /oauth2/callback"
          case not hasUsableClaims:
            problem = "has a reserved header in extract-claims. Give each claim a header of its own"
          case not client.PassToken and data["pass-token"] != "false":
            problem = "has an invalid pass-token. Use true or false"
          case client.LifetimeSeconds < 60:
            problem = "has an invalid session-lifetime. Use at least a minute, such as 8h"
          case len(toJSON(sent)) > 4096:
            problem = "has more than 4096 bytes of settings. Shorten them"
          }
          return client, problem
        }

        // Warns of settings that are valid, but probably do not do what their author expects.
        var ReportSignInRisks = func(object any, s map[string]any, client OIDCClient) {
          limitsUsers := s["sso-auth-allowed-groups"] or s["sso-auth-allowed-emails"] or s["sso-auth-allowed-domains"]
          limitsTokens := s["jwt-allowed-groups"] or s["jwt-required-scopes"] or s["jwt-allow-all-tokens"]
          if limitsUsers and not limitsTokens and (s["jwt-secret"] or s["jwt-jwks-url"]) {
            problem := "Sign-in admits only some groups or addresses, but any user's valid bearer token passes."
            advice := " Set jwt-allowed-groups or jwt-required-scopes, or confirm this with jwt-allow-all-tokens."
            advice += " A policy's authentication.jwt has allowedGroups, requiredScopes and allowAllTokens."
            recordEvent(object, "TokensNotRestricted", problem + advice)
          }
          if client.Claims | filter(each => regex_search(tostring(each.header), `^[a-z][^-]*$`)) {
            problem := "Secret " + s["sso-auth"] + ": in extract-claims, the text after the last colon is a header."
            advice := " Give a claim with a colon its own header, as in cognito:groups:X-Groups."
            recordEvent(object, "AmbiguousClaim", problem + advice + " If you meant a header, capitalize it.")
          }
        }
      %%}

  # After the other checks, because it may ask the sidecar.
  route-guard-auth-900-sign-in:
    template: |
      {%%-
        if s["sso-auth"] {
          show render "route-sign-in" inherit_context
        }
      -%%}

  route-sign-in:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Once, Report, Unresolved -%}
      {%- import "util-oidc-client" for ReadOIDCClient, ReportSignInRisks, SignInDisabled -%}
      {%- import "util-route-sign-in" for SignInStep -%}
      {%%-
        a := guard.Context
        show Once(a, "sso-auth", func() string {
          // A policy's Secret is immutable, so its sessions must outlive a change of the Secret's name.
          name, data := "Secret " + s["sso-auth"], SecretData(a, "sso-auth")
          if guard.Scope != "" {
            name = "HAProxyRoutePolicy " + guard.Scope
          }
          client, problem := ReadOIDCClient(name, data)
          switch {
          case not extraContext.ssoAuth.enabled:
            Report(a, a.sources["sso-auth"], "AnnotationNotAllowed", SignInDisabled, false)
          case not data:
            UnusableSecret(a, "sso-auth", "entry")
          case problem != "":
            Unresolved(a, "sso-auth", "Secret " + s["sso-auth"] + " " + problem)
          default:
            ReportSignInRisks(a.object, s, client)
            domains := toStringSlice(s["sso-auth-allowed-domains"]) | map(each => "@" + each)
            emails := append(domains, toStringSlice(s["sso-auth-allowed-emails"])...)
            return SignInStep(client, toStringSlice(s["sso-auth-allowed-groups"]), emails...)
          }
          return ""
        })
      -%%}

  route-policy-read-250-sign-in:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-annotation-references" for SecretData -%}
      {%- import "util-gateway" for Problem -%}
      {%- import "util-oidc-client" for ReadOIDCClient, ReportSignInRisks, SignInDisabled -%}
      {%%-
        name := tostring(object.spec.authentication.oidc.secretRef.name)
        if name == "" or policy.unresolved {
          return
        }
        if not extraContext.ssoAuth.enabled {
          policy["unresolved"] = Problem("InvalidCredentialRef", "spec.authentication.oidc: " + SignInDisabled)
          return
        }
        var secret any = resources.secrets.GetSingle(object.metadata.namespace, name)
        client, problem := ReadOIDCClient("", SecretData(map[string]any{"settings": policy.guards}, "sso-auth"))
        if isNil(secret) {
          problem = "does not exist. Create it first"
        } else if secret.immutable != true {
          problem = "is mutable. Set immutable: true"
        }
        if problem != "" {
          subject := "spec.authentication.oidc: the Secret " + toJSON(name)
          policy["unresolved"] = Problem("InvalidCredentialRef", subject + " " + problem)
          return
        }
        ReportSignInRisks(object, merge(policy.guards, nil), client)
      -%%}
