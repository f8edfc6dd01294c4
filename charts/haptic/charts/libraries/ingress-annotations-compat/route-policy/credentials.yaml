# Checks the Secrets of a policy's spec.authentication. Like its ConfigMaps, they must be immutable.
requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
templateSnippets:
  # Inherits: object, policy
  route-policy-read-300-credentials:
    template: |
      {%- import "util-policy-credentials" for CheckCredentials -%}
      {%%-
        if object.spec.authentication {
          CheckCredentials(object, policy)
        }
      -%%}

  util-policy-credentials:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-gateway" for Problem -%}
      {%- import "util-jwt-keys" for SecretKeys -%}
      {%- import "util-readable" for CurrentObject -%}
      {%- import "util-route-policy-dependencies" for AbsenceProblem, ReportDependency -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards -%}
      {%- import "util-route-policy-records" for PolicyObject, RoutePolicy -%}
      {%%
        var isWeak = func(pem string) bool {
          key, _ := public_key_info(pem)
          return key.algorithm == "RSA" and toint(key.bits) < 2048
        }

        // What is wrong with the data in the Secret of this method, or "".
        var findDataProblem = func(policy RoutePolicy, method string) string {
          switch method {
          case "apiKey":
            list := shared.Call("route-data-200-api-keys", map[string]any{"secret": policy.guards["api-key-secret"]})
            if list.ambiguous {
              return "has a key with two consumers in line " + list.ambiguous[0] + ". Give each consumer its own"
            }
            return tostring(list.excess)
          case "basic":
            isMap := policy.guards["auth-secret-type"] == "auth-map"
            reference := map[string]any{"secret": policy.guards["auth-secret"], "isMap": isMap}
            return tostring(shared.Call("route-data-110-password-summary", reference).excess)
          }
          if SecretKeys(Annotations{settings: policy.guards}) | filter(each => isWeak(each["pem"])) {
            return "has a weak RSA key. Use at least 2048 bits"
          }
          return ""
        }

        var findSecretProblem = func(policy RoutePolicy, method string, namespace string, name string) string {
          secret := CurrentObject("secrets", namespace, name)
          if isNil(secret) {
            return AbsenceProblem("secrets", namespace, name)
          } else if secret.immutable != true {
            return "is mutable. Set immutable: true"
          }
          return findDataProblem(policy, method)
        }

        // Reports each Secret that is missing or unusable.
        var CheckCredentials = func(object PolicyObject, policy RoutePolicy) {
          authentication := object.spec.authentication
          algorithm := tostring(authentication.jwt.algorithm | fallback("RS256"))
          expectedData := map[string]string{
            "apiKey": "the entry keys with one API key per line",
            "basic": "the entry auth with an htpasswd file (MD5, SHA-1, SHA-crypt or bcrypt)",
            "jwt": "the entry pubkey.pem or jwks.json with a public key for the JWT algorithm " + algorithm,
          }
          advice := []string{}
          for method in keys(expectedData) | filter(each => authentication[each].secretRef) {
            name := tostring(authentication[method].secretRef.name)
            advice = append(advice, toJSON(name) + " needs " + expectedData[method])
            if problem := findSecretProblem(policy, method, object.metadata.namespace, name); problem != "" {
              subject := "spec.authentication." + method + ": the Secret " + toJSON(name)
              ReportDependency(policy, Problem("InvalidCredentialRef", subject + " " + problem))
            }
          }
          // Only building the guards shows whether the credentials are usable. Routes build their own.
          if not policy.unresolved and not policy.missing and BuildPolicyGuards(policy, object).Closed {
            message := "spec.authentication: a Secret is unusable. " + join(advice, ", and ")
            ReportDependency(policy, Problem("InvalidCredentialRef", message))
          }
        }
      %%}
