templatingSettings:
  extraContext:
    annotationTypes:
      emails: {pattern: '[!#-''+\--9=?A-~]+@[-.\w]*\w', separator: '[,\s]+', expected: a list of email addresses}
      domains: {pattern: '\w[-.\w]*\w', separator: '[,\s]+', expected: a list of domains such as example.com}
    routeFeatures:
      sign-in:
        title: OIDC login
        doc: Sends browsers to an identity provider, and checks their session. It needs the Helm value `signIn.enabled`.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
        enforcedBy: [route-guard-auth-900-sign-in, annotation-policy-191-narrow-sign-in]
    annotationSettings:
      sso-auth:
        feature: sign-in
        type: reference
        security: true
        guard: true
        field: authentication.oidc.secretRef.name
        doc: Requires an OIDC login. Names a Secret with `issuer` or `provider`, `client-id`, `client-secret` and
          `cookie-secret`. If the route also checks JWTs, that check alone decides about requests with a bearer token.
      sso-auth-allowed-groups:
        feature: sign-in
        type: groups
        security: true
        needs: sso-auth
        narrows: true
        field: authentication.oidc.allowedGroups
        doc: Admits only logged-in users in one of these groups. Others get 403.
      sso-auth-allowed-emails:
        feature: sign-in
        type: emails
        security: true
        needs: sso-auth
        narrows: true
        field: authentication.oidc.allowedEmails
        doc: Logged-in users get 403 unless their verified address is one of these, or is in an allowed domain.
      sso-auth-allowed-domains:
        feature: sign-in
        type: domains
        security: true
        needs: sso-auth
        narrows: true
        field: authentication.oidc.allowedDomains
        doc: Admits users with a verified email address in these domains. Subdomains are not included.
      sso-auth-claim-values:
        feature: sign-in
        type: claim-values
        security: true
        needs: sso-auth
        narrows: true
        field: authentication.oidc.claimValues
        doc: Logged-in users get 403 unless each claim has one of its values. The Secret must extract these claims.

_policySchema:
  authentication.oidc: {description: Login with OpenID Connect., required: [secretRef]}
  authentication.oidc.secretRef:
    description: An immutable Secret in the policy's namespace, with issuer, client-id, client-secret and cookie-secret.
    required: [name]
  authentication.oidc.claimValues:
    items: {type: object, required: [claim, value], properties: {claim: {type: string}, value: {type: string}}}
  authentication.oidc.allowedGroups: {items: {type: string, maxLength: 256, pattern: '^\S(.*\S)?$'}}

templateSnippets:
  util-sign-in-users:
    template: |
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
            extracted := client.Claims | filter(each => each.claim == parts[1])
            if not extracted {
              return allowed, "lacks the claim " + toJSON(parts[1]) + " in extract-claims. Add it to require a value"
            }
            header := toLower(tostring(extracted[0].header))
            allowed.ClaimValues = append(allowed.ClaimValues, sprintf("%s %s %s", header, parts[1], parts[2]))
          }
          return allowed, ""
        }

        // Warns of settings that are valid, but probably do not do what their author expects.
        var ReportSignInRisks = func(object any, s map[string]any, client OIDCClient, secret map[string]string) {
          limitsUsers := s["sso-auth-allowed-groups"] or s["sso-auth-allowed-emails"] or s["sso-auth-allowed-domains"]
          limitsTokens := s["jwt-allowed-groups"] or s["jwt-required-scopes"] or s["jwt-allow-all-tokens"]
          limitsUsers = limitsUsers or s["sso-auth-claim-values"]
          limitsTokens = limitsTokens or s["jwt-claim-values"] or s["jwt-allowed-emails"] or s["jwt-allowed-domains"]
          if limitsUsers and not limitsTokens and (s["jwt-secret"] or s["jwt-jwks-url"] or s["jwt-providers"]) {
            problem := "OIDC login admits only some groups or addresses, but any user's valid bearer token passes."
            advice := " Set jwt-allowed-groups or jwt-required-scopes, or confirm this with jwt-allow-all-tokens."
            advice += " A policy's authentication.jwt has allowedGroups, requiredScopes and allowAllTokens."
            recordEvent(object, "TokensNotRestricted", problem + advice)
          }
          if client.Claims | filter(each => regex_search(tostring(each.header), `^[a-z][^-]*$`)) {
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

  # After the other checks, because it may ask the sidecar.
  # Inherits: guard, s
  route-guard-auth-900-sign-in:
    template: |
      {%%-
        if s["sso-auth"] {
          show render "route-sign-in" inherit_context
        }
      -%%}

  # A distinguished name has commas too.
  # Inherits: a, s
  annotation-policy-011-sign-in-groups:
    template: |
      {%%-
        for setting in []string{"sso-auth-allowed-groups", "jwt-allowed-groups"} {
          for group in toStringSlice(s[setting]) {
            if group contains "," and group not contains "=" {
              problem := tostring(a.sources[setting].key) + ": " + toJSON(group) + " is one group."
              recordEvent(a.object, "AmbiguousGroup", problem + " To allow several, put each on its own line.")
            }
          }
        }
      -%%}

  # Lists without sso-auth narrow the sign-in of the Gateway's policy, whose guards have just run.
  # Inherits: a, rulePolicies, s
  annotation-policy-191-narrow-sign-in:
    template: |
      {%%-
        lists := keys(s) | filter(name => s[name] and extraContext.annotationSettings[name].narrows)
        if lists and not s["sso-auth"] {
          show render "route-narrow-sign-in" inherit_context
        }
      -%%}

  # Inherits: a, lists, rulePolicies, s
  route-narrow-sign-in:
    template: |
      {%- import "util-annotation-references" for SecretData -%}
      {%- import "util-annotations" for Report, Unresolved -%}
      {%- import "util-oidc-client" for ClientFor, ReadOIDCClient -%}
      {%- import "util-route-access" for AuthorizeStep -%}
      {%- import "util-route-sign-in" for RestrictedSignInStep -%}
      {%- import "util-sign-in-users" for ReadAllowedUsers -%}
      {%%-
        for id in reverse(append([]string{}, rulePolicies.Inherited...)) {
          policy, _ := shared.Select("route-inputs", "route-policies", id)
          if not policy.guards["sso-auth"] {
            continue
          }
          data := SecretData(map[string]any{"settings": policy.guards}, "sso-auth")
          client, unusable := ReadOIDCClient("HAProxyRoutePolicy " + id, split(id, "/")[0], data)
          allowed, problem := ReadAllowedUsers(s, client)
          if unusable != "" {
            problem = "cannot be used"
          }
          if problem == "" {
            show RestrictedSignInStep(ClientFor(client, a.object.metadata.namespace), allowed) + AuthorizeStep("all")
          } else {
            Unresolved(a, lists[0], "the Secret of HAProxyRoutePolicy " + id + " " + problem)
          }
          return
        }
        advice := "it needs a valid annotation for sso-auth, or a Gateway whose policy has OIDC login"
        Report(a, a.sources[lists[0]], "InvalidAnnotationValue", advice, false)
      -%%}

  # Inherits: guard, s
  route-sign-in:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Once, Report, Unresolved -%}
      {%- import "util-oidc-client" for ClientFor, ReadOIDCClient, SignInDisabled -%}
      {%- import "util-route-sign-in" for AllowedUsers, RestrictedSignInStep -%}
      {%- import "util-sign-in-users" for ReadAllowedUsers, ReportSignInRisks -%}
      {%%-
        a := guard.Context
        step := Once(a, "sso-auth", func() string {
          // A policy's Secret is immutable, so its sessions must outlive a change of the Secret's name.
          name, data := "Secret " + s["sso-auth"], SecretData(a, "sso-auth")
          if guard.Scope != "" {
            name = "HAProxyRoutePolicy " + guard.Scope
          }
          client, problem := ReadOIDCClient(name, guard.Namespace, data)
          allowed := AllowedUsers{}
          if problem == "" {
            allowed, problem = ReadAllowedUsers(s, client)
          }
          switch {
          case not extraContext.ssoAuth.enabled:
            Report(a, a.sources["sso-auth"], "AnnotationNotAllowed", SignInDisabled, false)
          case not data:
            UnusableSecret(a, "sso-auth", "entry")
          case problem != "":
            Unresolved(a, "sso-auth", "Secret " + s["sso-auth"] + " " + problem)
          default:
            ReportSignInRisks(a.object, s, client, data)
            return RestrictedSignInStep(ClientFor(client, a.object.metadata.namespace), allowed)
          }
          return ""
        })
        // Each rule with a policy has a copy of the context, and only the first has seen the problem.
        if step == "" {
          a["closed"] = true
        }
        show step
      -%%}

  # Inherits: object, policy
  route-policy-read-250-sign-in:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-annotation-references" for SecretData -%}
      {%- import "util-gateway" for Problem -%}
      {%- import "util-oidc-client" for ReadOIDCClient, SignInDisabled -%}
      {%- import "util-sign-in-users" for ReadAllowedUsers, ReportSignInRisks -%}
      {%- import "util-readable" for CurrentObject -%}
      {%- import "util-route-policy-dependencies" for AbsenceProblem, ReportDependency -%}
      {%%-
        name := tostring(object.spec.authentication.oidc.secretRef.name)
        if name == "" or policy.unresolved {
          return
        }
        if not extraContext.ssoAuth.enabled {
          policy["unresolved"] = Problem("InvalidCredentialRef", "spec.authentication.oidc: " + SignInDisabled)
          return
        }
        secret := CurrentObject("secrets", object.metadata.namespace, name)
        data := SecretData(map[string]any{"settings": policy.guards}, "sso-auth")
        client, problem := ReadOIDCClient(policy.guards["sso-auth"], object.metadata.namespace, data)
        if problem == "" {
          _, problem = ReadAllowedUsers(policy.guards, client)
        }
        if isNil(secret) {
          problem = AbsenceProblem("secrets", object.metadata.namespace, name)
        } else if secret.immutable != true {
          problem = "is mutable. Set immutable: true"
        }
        if problem != "" {
          subject := "spec.authentication.oidc: the Secret " + toJSON(name)
          ReportDependency(policy, Problem("InvalidCredentialRef", subject + " " + problem))
          return
        }
        ReportSignInRisks(object, merge(policy.guards, nil), client, data)
      -%%}
