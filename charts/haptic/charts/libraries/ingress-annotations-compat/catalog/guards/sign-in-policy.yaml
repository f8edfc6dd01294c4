# Checks the OIDC login of an HAProxyRoutePolicy once, so that the policy's status shows its problems.
templateSnippets:
  # Marks the policy as unresolved unless its Secret is immutable and describes a usable client.
  # Inherits: object, policy
  route-policy-read-250-sign-in:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for SecretData -%}
      {%- import "util-gateway" for Problem -%}
      {%- import "util-oidc-client" for ReadOIDCClient, SignInDisabled -%}
      {%- import "util-readable" for CurrentObject -%}
      {%- import "util-route-policy-dependencies" for AbsenceProblem, ReportDependency -%}
      {%- import "util-sign-in-users" for ReadAllowedUsers, ReportSignInRisks -%}
      {%%-
        secretName := tostring(object.spec.authentication.oidc.secretRef.name)
        if secretName == "" or policy.unresolved {
          return
        }
        if not extraContext.ssoAuth.enabled {
          policy["unresolved"] = Problem("InvalidCredentialRef", "spec.authentication.oidc: " + SignInDisabled)
          return
        }
        namespace, settings := object.metadata.namespace, merge(policy.guards, nil)
        secret := CurrentObject("secrets", namespace, secretName)
        data := SecretData(Annotations{settings: settings}, "sso-auth")
        client, problem := ReadOIDCClient(settings["sso-auth"], namespace, data)
        if isNil(secret) {
          problem = AbsenceProblem("secrets", namespace, secretName)
        } else if secret.immutable != true {
          problem = "is mutable. Set immutable: true"
        } else if problem == "" {
          _, problem = ReadAllowedUsers(settings, client)
        }
        if problem != "" {
          subject := "spec.authentication.oidc: the Secret " + toJSON(secretName)
          ReportDependency(policy, Problem("InvalidCredentialRef", subject + " " + problem))
          return
        }
        ReportSignInRisks(object, settings, client, data)
      -%%}
