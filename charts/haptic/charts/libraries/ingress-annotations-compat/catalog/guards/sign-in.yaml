# OIDC login: sends browsers to an identity provider, and checks their session. sign-in-client.yaml reads the client's
# Secret, sign-in-users.yaml the users who may pass, and sign-in-policy.yaml checks a policy's login.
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
  # Prints the step that requires a session. It follows the other checks, because it may ask the sidecar.
  # Inherits: guard, s
  route-guard-auth-900-sign-in:
    template: |
      {%- import "util-sign-in-steps" for BuildSignIn -%}
      {%%-
        if s["sso-auth"] {
          show BuildSignIn(guard.Context, s, guard.Namespace, guard.Scope)
        }
      -%%}

  # Lists of users without sso-auth narrow the login of the Gateway's policy, whose guards have just run.
  # Inherits: routeContext, rulePolicies, s
  annotation-policy-191-narrow-sign-in:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-sign-in-steps" for NarrowSignIn -%}
      {%%-
        lists := keys(s) | filter(name => s[name] and extraContext.annotationSettings[name].narrows)
        if lists and not s["sso-auth"] {
          show NarrowSignIn(routeContext.annotations, lists[0], rulePolicies.Inherited)
        }
      -%%}

  util-sign-in-steps:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Once, Report, Unresolved -%}
      {%- import "util-oidc-client" for ClientFor, ReadOIDCClient, SignInDisabled -%}
      {%- import "util-route-access" for AuthorizeStep -%}
      {%- import "util-route-sign-in" for AllowedUsers, RestrictedSignInStep -%}
      {%- import "util-sign-in-users" for ReadAllowedUsers, ReportSignInRisks -%}
      {%%
        // Returns the step, or "" after reporting a problem.
        var readSignIn = func(annotations Annotations, s map[string]any, namespace string, policyID string) string {
          secretName, data := "Secret " + s["sso-auth"], SecretData(annotations, "sso-auth")
          // A policy's Secret is immutable, so its sessions must outlive a change of the Secret's name.
          clientName := secretName
          if policyID != "" {
            clientName = "HAProxyRoutePolicy " + policyID
          }
          client, problem := ReadOIDCClient(clientName, namespace, data)
          allowed := AllowedUsers{}
          if problem == "" {
            allowed, problem = ReadAllowedUsers(s, client)
          }
          switch {
          case not extraContext.ssoAuth.enabled:
            Report(annotations, annotations.sources["sso-auth"], "AnnotationNotAllowed", SignInDisabled, false)
          case not data:
            UnusableSecret(annotations, "sso-auth", "entry")
          case problem != "":
            Unresolved(annotations, "sso-auth", secretName + " " + problem)
          default:
            ReportSignInRisks(annotations.object, s, client, data)
            return RestrictedSignInStep(ClientFor(client, annotations.object.metadata.namespace), allowed)
          }
          return ""
        }

        // Returns the step of sso-auth, or closes the route. `policyID` is NAMESPACE/NAME, or "" for annotations.
        var BuildSignIn = func(annotations Annotations, s map[string]any, namespace string, policyID string) string {
          step := Once(annotations, "sso-auth", func() string {
            return readSignIn(annotations, s, namespace, policyID)
          })
          // Each rule with a policy has a copy of the annotations, and only the first has seen the problem.
          if step == "" {
            annotations.closed = true
          }
          return step
        }

        // Returns the steps that check the route's lists of users against the last of these policies that has a login.
        // A problem is reported for `setting`, and closes the route.
        var NarrowSignIn = func(annotations Annotations, setting string, policyIDs []string) string {
          for id in reverse(append([]string{}, policyIDs...)) {
            policy, _ := shared.Select("route-inputs", "route-policies", id)
            if not policy.guards["sso-auth"] {
              continue
            }
            data := SecretData(Annotations{settings: policy.guards}, "sso-auth")
            client, clientProblem := ReadOIDCClient("HAProxyRoutePolicy " + id, split(id, "/")[0], data)
            allowed, problem := ReadAllowedUsers(annotations.settings, client)
            if clientProblem != "" {
              problem = "cannot be used"
            }
            if problem != "" {
              Unresolved(annotations, setting, "the Secret of HAProxyRoutePolicy " + id + " " + problem)
              return ""
            }
            client = ClientFor(client, annotations.object.metadata.namespace)
            return RestrictedSignInStep(client, allowed) + AuthorizeStep("all")
          }
          advice := "it needs a valid annotation for sso-auth, or a Gateway whose policy has OIDC login"
          Report(annotations, annotations.sources[setting], "InvalidAnnotationValue", advice, false)
          return ""
        }
      %%}
