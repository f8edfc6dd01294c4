# Secrets and ConfigMaps must be immutable, so that admission sees every change to a policy's behavior.
requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
templateSnippets:
  util-route-policy-dependencies:
    template: |
      {%- import "util-readable" for ReadProblem -%}
      {%%
        const notCreated = "does not exist. Create it first"

        // Why the policy cannot read this Secret or ConfigMap.
        var AbsenceProblem = func(alias string, namespace string, name string) string {
          return ReadProblem(alias, namespace, name, notCreated)
        }

        // Keeps an object that may be applied next apart from an unusable one. `problem` can be nil.
        var ReportDependency = func(policy map[string]any, problem any) {
          if hasSuffix(tostring(problem.message), notCreated) {
            policy["missing"] = fallback(policy.missing, problem)
          } else if problem {
            policy["unresolved"] = fallback(policy.unresolved, problem)
          }
        }
      %%}

  util-route-policy-config-maps:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-readable" for CurrentObject -%}
      {%- import "util-route-policy-dependencies" for AbsenceProblem -%}
      {%%
        var ConfigMapProblem = func(field string, ref any, problem string) any {
          return Problem("InvalidConfigMapRef", "spec." + field + ": the ConfigMap " + toJSON(ref.name) + " " + problem)
        }

        // Returns the text of the entry that `ref` names, or else the problem.
        var ConfigMapEntry = func(namespace string, field string, ref any, defaultKey string) (string, any) {
          configMap := CurrentObject("configMaps", namespace, tostring(ref.name))
          key := tostring(fallback(ref.key, defaultKey))
          switch {
          case isNil(configMap):
            return "", ConfigMapProblem(field, ref, AbsenceProblem("configMaps", namespace, ref.name))
          case configMap.immutable != true:
            return "", ConfigMapProblem(field, ref, "is mutable. Set immutable: true")
          case not configMap.data[key]:
            return "", ConfigMapProblem(field, ref, "has no entry " + toJSON(key))
          }
          return tostring(configMap.data[key]), nil
        }
      %%}

  # Each route-policy-read-* snippet sees the policy's `object`, and adds to `policy`, which all its routes get.
  # It calls ReportDependency for a missing or unusable dependency, and sets `policy.problem` for any other error.
  # Inherits: object, policy
  route-policy-read-100-addresses:
    template: |
      {%- import "util-names" for IsCIDR -%}
      {%- import "util-route-policy-config-maps" for ConfigMapEntry, ConfigMapProblem -%}
      {%- import "util-route-policy-dependencies" for ReportDependency -%}
      {%%-
        const field, maxAddresses = "sourceAddress.configMapRef", 1024
        ref := object.spec.sourceAddress.configMapRef
        if not ref or policy.unresolved {
          return
        }
        text, problem := ConfigMapEntry(object.metadata.namespace, field, ref, "source-address.yaml")
        if problem {
          ReportDependency(policy, problem)
          policy["lacksAddresses"] = true
          return
        }
        isAddress := func(entry any) bool {
          address, isText := entry.(string)
          return isText and IsCIDR(trimPrefix(address, "!"))
        }
        // Parsing cannot pause, so a text with far too many items is refused unread.
        if len(split(text, "- ")) + len(split(text, ",")) > 8 * maxAddresses {
          text = ""
        }
        document, _ := parse_yaml(text)
        lists, isUsable := document.(map[string]any)
        for name, value := range lists {
          entries, isList := value.([]any)
          hasUsableSize := len(entries) > 0 and len(entries) <= maxAddresses
          isUsable = isUsable and isList and hasUsableSize and (name == "allow" or name == "deny")
          if isUsable {
            isUsable = not (entries | reject(each => isAddress(each)))
            policy.guards[name + "list-source-range"] = value
          }
        }
        if not isUsable or not lists {
          expected := sprintf("allow, deny or both, each with 1 to %d addresses or CIDRs", maxAddresses)
          ReportDependency(policy, ConfigMapProblem(field, ref, "is malformed. Use YAML with the lists " + expected))
        }
      -%%}

  # Inherits: object, policy
  route-policy-read-200-resource-metadata:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-route-policy-config-maps" for ConfigMapEntry, ConfigMapProblem -%}
      {%- import "util-route-policy-dependencies" for ReportDependency -%}
      {%%-
        const field, maxBytes = "authentication.jwt.resourceMetadata", 8192
        metadata := object.spec.authentication.jwt.resourceMetadata
        if isNil(metadata) or policy.unresolved {
          return
        }
        path := tostring(fallback(metadata.path, "/.well-known/oauth-protected-resource"))
        if not regex_search(path, `^(/\.?[-~\w][-.~\w]*)+$`) {
          policy["problem"] = Problem("Invalid", "spec." + field + ".path is invalid. Use a plain path")
          return
        }
        text, problem := ConfigMapEntry(object.metadata.namespace, field, metadata.configMapRef, "metadata.json")
        parsed, _ := parse_json(text)
        document, _ := parsed.(map[string]any)
        if not problem and (len(text) > maxBytes or not regex_search(toJSON(document.resource), `^".+"$`)) {
          expected := sprintf("a JSON object of up to %d bytes with the member resource", maxBytes)
          problem = ConfigMapProblem(field, metadata.configMapRef, "is malformed. Use " + expected)
        }
        ReportDependency(policy, problem)
        policy["document"] = map[string]any{"path": path, "body": toJSON(document)}
      -%%}

  # Inherits: object, policy
  route-policy-read-300-credentials:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-jwt-keys" for SecretKeys -%}
      {%- import "util-route-policy-dependencies" for AbsenceProblem, ReportDependency -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards -%}
      {%- import "util-readable" for CurrentObject -%}
      {%%-
        isWeak := func(pem string) bool {
          key, _ := public_key_info(pem)
          return key.algorithm == "RSA" and toint(key.bits) < 2048
        }
        secretError := func(method string, name string) string {
          secret := CurrentObject("secrets", object.metadata.namespace, name)
          if isNil(secret) {
            return AbsenceProblem("secrets", object.metadata.namespace, name)
          } else if secret.immutable != true {
            return "is mutable. Set immutable: true"
          }
          a := map[string]any{"settings": policy.guards}
          if method == "apiKey" {
            reference := map[string]any{"secret": policy.guards["api-key-secret"]}
            list := shared.Call("route-data-200-api-keys", reference)
            if list.ambiguous {
              return "has a key with two consumers in line " + list.ambiguous[0] + ". Give each consumer its own"
            }
            return tostring(list.excess)
          } else if method == "basic" {
            isMap := policy.guards["auth-secret-type"] == "auth-map"
            reference := map[string]any{"secret": policy.guards["auth-secret"], "isMap": isMap}
            return tostring(shared.Call("route-data-110-password-summary", reference).excess)
          } else if method == "jwt" and (SecretKeys(a) | filter(each => isWeak(each["pem"]))) {
            return "has a weak RSA key. Use at least 2048 bits"
          }
          return ""
        }

        algorithm := tostring(object.spec.authentication.jwt.algorithm | fallback("RS256"))
        contents := map[string]string{
          "apiKey": "the entry keys with one API key per line",
          "basic": "the entry auth with an htpasswd file (MD5, SHA-1, SHA-crypt or bcrypt)",
          "jwt": "the entry pubkey.pem or jwks.json with a public key for the JWT algorithm " + algorithm,
        }
        needs := []string{}
        for method in []string{"apiKey", "basic", "jwt"} | filter(each => object.spec.authentication[each].secretRef) {
          name := tostring(object.spec.authentication[method].secretRef.name)
          needs = append(needs, toJSON(name) + " needs " + contents[method])
          if message := secretError(method, name); message != "" {
            subject := "spec.authentication." + method + ": the Secret " + toJSON(name)
            ReportDependency(policy, Problem("InvalidCredentialRef", subject + " " + message))
          }
        }
        if policy.unresolved or policy.missing or not object.spec.authentication {
          return
        }
        // Only building the guards shows whether the credentials are usable. Routes build their own.
        if BuildPolicyGuards(policy, object).Closed {
          message := "spec.authentication: a Secret is unusable. " + join(needs, ", and ")
          ReportDependency(policy, Problem("InvalidCredentialRef", message))
        }
      -%%}
