# Finds the policies whose targetRefs name an object. Its `key` is KIND/NAMESPACE/NAME, and a `section` is the name of
# one of its listeners or rules.
templateSnippets:
  # Filters the targets in a Gateway, so that a route does not rerun for the policies of other listeners.
  route-data-070-listener-policies:
    incremental: {mode: function, consumes: [route-inputs]}
    template: |
      {%%-
        targets := shared.SelectValues("route-inputs", "route-policies-of/" + props.key)
        shared.Return(targets | filter(each => each.section == "" or each.section == props.section))
      -%%}

  util-route-policy-sections:
    template: |
      {%- import "util-route-policy-records" for PolicyTarget -%}
      {%%
        // The policies' targets in an object. Those of a Gateway's other listeners are left out.
        var TargetsOf = func(key string, section string) []PolicyTarget {
          if not hasPrefix(key, "Gateway/") {
            return shared.SelectValues("route-inputs", "route-policies-of/" + key)
          }
          listener := map[string]any{"key": key, "section": section}
          return toSlice(shared.Call("route-data-070-listener-policies", listener))
        }
      %%}

  util-route-policy-targets:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-policy-records" for PolicyTarget, RoutePolicy -%}
      {%- import "util-route-policy-sections" for TargetsOf -%}
      {%%
        // Whether a kept policy has a successor that asks for the same kind of credentials. No client could pass both.
        var isReplaced = func(target PolicyTarget, targets []PolicyTarget) bool {
          if not target.isKept {
            return false
          }
          successors := targets | filter(each => not each.isKept and each.section == target.section)
          methods := successors | flat_map(each => each.methods)
          return len(target.methods | filter(each => methods contains each)) > 0
        }

        // The ids of the policies for a whole parent or route, and for one of its listeners or rules, oldest first.
        var TargetingPolicies = func(key string, section string) ([]string, []string) {
          all := TargetsOf(key, section)
          targets := all | reject(each => isReplaced(each, all)) | sort_by([]string{"age"})
          ofObject := targets | filter(each => each.section == "")
          ofSection := targets | filter(each => section != "" and each.section == section)
          return ofObject | map(each => each.id), ofSection | map(each => each.id)
        }

        // Whether a rule could be open without the policy. The settings of an invalid policy are unknown.
        var MayProtect = func(policy RoutePolicy) bool {
          hasWAF := policy.waf and not policy.waf.detects
          return policy.problem or policy.guards or hasWAF or policy.sections.fixedResponse
        }

        // The policy's status names the routes that it closes.
        var ReportClosed = func(policyID string, object KubeObject, cause string) {
          name := object.kind + " " + object.metadata.namespace + "/" + object.metadata.name
          shared.Publish("route-policy-closed/" + policyID, name, name + " (" + cause + ")")
        }
      %%}

  # Runs once for a `route` that has the policies `targets`, even if it is quarantined or has no `attachments`.
  # A guard for a missing rule closes the route, because any of its rules could be the renamed one.
  # Inherits: attachments, options, route, targets
  gateway-targeted-route-500-policies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-policy-targets" for MayProtect -%}
      {%%-
        rules := route.spec.rules | map(rule => tostring(rule.name))
        gateways := unique(attachments | map(each => each.Gateway.key))
        shared.Publish("route-policy-targets", ObjectKey(route), map[string]any{"gateways": gateways, "rules": rules})
        ofRules := targets | reject(each => each.section == "" or each.hasMoved)
        for target in ofRules | reject(each => rules contains tostring(each.section)) {
          if policy, _ := shared.Select("route-inputs", "route-policies", target.id); gateways and MayProtect(policy) {
            options["lacksGuardedRule"] = true
            const format = "HAProxyRoutePolicy %s protects the rule %q, which is missing."
            problem := sprintf(format, target.id, target.section)
            fix := " The route returns 503 until a rule's name and the policy's sectionName agree."
            recordEvent(route, "InvalidRoutePolicy", problem + fix, "error")
          }
        }
      -%%}
