# Reads the ConfigMaps that a policy names. They must be immutable, so that admission sees every change to its behavior.
requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
templateSnippets:
  util-route-policy-dependencies:
    template: |
      {%- import "util-gateway-records" for Fault -%}
      {%- import "util-readable" for ReadProblem -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%%
        const notCreated = "does not exist. Create it first"

        // Why the policy cannot read this Secret or ConfigMap.
        var AbsenceProblem = func(alias string, namespace string, name string) string {
          return ReadProblem(alias, namespace, name, notCreated)
        }

        // Keeps an object that may be applied next apart from an unusable one. `problem` can be nil.
        var ReportDependency = func(policy RoutePolicy, problem Fault) {
          if hasSuffix(problem.message, notCreated) {
            policy.missing = fallback(policy.missing, problem)
          } else if problem {
            policy.unresolved = fallback(policy.unresolved, problem)
          }
        }
      %%}

  util-route-policy-config-maps:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-records" for Fault -%}
      {%- import "util-readable" for CurrentObject -%}
      {%- import "util-route-policy-dependencies" for AbsenceProblem -%}
      {%- import "util-route-policy-records" for ConfigMapRef -%}
      {%%
        var ConfigMapProblem = func(field string, ref ConfigMapRef, problem string) Fault {
          return Problem("InvalidConfigMapRef", "spec." + field + ": the ConfigMap " + toJSON(ref.name) + " " + problem)
        }

        // Returns the text of the entry that `ref` names, or else the problem.
        var ConfigMapEntry = func(namespace string, field string, ref ConfigMapRef, defaultKey string) (string, Fault) {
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

  # Adds the address lists of spec.sourceAddress.configMapRef to the guards.
  # Inherits: object, policy
  route-policy-read-100-addresses:
    template: |
      {%- import "util-names" for IsCIDR -%}
      {%- import "util-route-policy-config-maps" for ConfigMapEntry, ConfigMapProblem -%}
      {%- import "util-route-policy-dependencies" for ReportDependency -%}
      {%- import "util-route-policy-records" for PolicyObject, RoutePolicy -%}
      {%%-
        const field, maxAddresses = "sourceAddress.configMapRef", 1024
        ref := object.spec.sourceAddress.configMapRef
        if not ref or policy.unresolved {
          return
        }
        text, problem := ConfigMapEntry(object.metadata.namespace, field, ref, "source-address.yaml")
        if problem {
          ReportDependency(policy, problem)
          policy.lacksAddresses = true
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

  # Reads the OAuth resource metadata (RFC 9728), which the policy's routes then serve.
  # Inherits: object, policy
  route-policy-read-200-resource-metadata:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-route-policy-config-maps" for ConfigMapEntry, ConfigMapProblem -%}
      {%- import "util-route-policy-dependencies" for ReportDependency -%}
      {%- import "util-route-policy-records" for PolicyDocument, PolicyObject, RoutePolicy -%}
      {%%-
        const field, maxBytes = "authentication.jwt.resourceMetadata", 8192
        metadata := object.spec.authentication.jwt.resourceMetadata
        if isNil(metadata) or policy.unresolved {
          return
        }
        path := tostring(fallback(metadata.path, "/.well-known/oauth-protected-resource"))
        if not regex_search(path, `^(/\.?[-~\w][-.~\w]*)+$`) {
          policy.problem = Problem("Invalid", "spec." + field + ".path is invalid. Use a plain path")
          return
        }
        text, problem := ConfigMapEntry(object.metadata.namespace, field, metadata.configMapRef, "metadata.json")
        parsed, _ := parse_json(text)
        document, _ := parsed.(map[string]any)
        resourceURL, _ := document.resource.(string)
        if not problem and (len(text) > maxBytes or resourceURL == "") {
          expected := sprintf("a JSON object of up to %d bytes with the member resource", maxBytes)
          problem = ConfigMapProblem(field, metadata.configMapRef, "is malformed. Use " + expected)
        }
        ReportDependency(policy, problem)
        policy.document = PolicyDocument{path: path, body: toJSON(document)}
      -%%}
