# Reads spec.waf of an HAProxyRoutePolicy. It names a policy of the operator, or one in a catalog: a ConfigMap of rules
# for the agent. A catalog's file is named after its content, and a route names the file, so both change together.
templateSnippets:
  # Sets policy.waf, and deploys the catalog.
  # Inherits: object, policy
  route-policy-read-500-waf:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-route-policy-config-maps" for ConfigMapEntry, ConfigMapProblem -%}
      {%- import "util-route-policy-dependencies" for ReportDependency -%}
      {%- import "util-route-policy-records" for PolicyObject, RoutePolicy -%}
      {%- import "util-waf-records" for WAFChoice -%}
      {%%-
        waf, hub, namespace := object.spec.waf, extraContext.spoaHub, tostring(object.metadata.namespace)
        if isNil(waf) or policy.unresolved {
          return
        }
        name := tostring(fallback(waf.policy, hub.defaultPolicy))
        if not waf.catalogRef and keys(hub.policies) not contains name {
          problem := "spec.waf.policy does not exist. Use a key of extraContext.spoaHub.policies, or add a catalogRef"
          policy.unresolved = Problem("WAFPolicyNotFound", problem)
        } else if waf.catalogRef and hub.allowCatalogs != true {
          policy.problem = Problem("Invalid", "spec.waf.catalogRef needs extraContext.spoaHub.allowCatalogs")
        } else if not regex_search(name, `^\w[-.\w]*$`) {
          problem := "spec.waf.policy is invalid. Use letters, digits, dots, dashes and underscores"
          policy.problem = Problem("Invalid", problem)
        } else if waf.catalogRef {
          text, problem := ConfigMapEntry(namespace, "waf.catalogRef", waf.catalogRef, "policies.yaml")
          document, _ := parse_yaml(text)
          if catalog, _ := document.(map[string]any); not problem and isNil(catalog[name]) {
            expected := "a YAML mapping with the key " + toJSON(name)
            problem = ConfigMapProblem("waf.catalogRef", waf.catalogRef, "is malformed. Use " + expected)
          }
          id := "catalog-" + namespace + "-" + sha256(text)[:32]
          name = id + "/" + name
          ReportDependency(policy, problem)
          if not problem {
            _ = fileRegistry.Register("file", "spoa-hub-" + id + ".yaml", trimSuffix(text, "\n") + "\n", false)
          }
        }
        source := "HAProxyRoutePolicy " + policy.id
        policy.waf = WAFChoice{name: name, detects: waf.mode == "detect", source: source}
      -%%}
