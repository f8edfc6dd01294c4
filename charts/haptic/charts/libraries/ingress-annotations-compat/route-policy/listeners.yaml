# A policy as a listener's filter. It runs before there is a route, so it can have only guards that need none.
templateSnippets:
  # Adds the guards of the policy that `ref` names to `chain`.
  # Inherits: attachment, chain, ref
  gateway-listener-policy-500-guards:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards -%}
      {%- import "util-route-policy-targets" for ReportClosed -%}
      {%%-
        owner := attachment.Route
        id := owner.metadata.namespace + "/" + ref.name
        shared.Publish("route-policy-users/" + id, attachment.Gateway.key, attachment.Gateway.key)
        policy, exists := shared.Select("route-inputs", "route-policies", id)
        if not exists {
          return
        }
        subject := "HAProxyRoutePolicy " + id + ": "
        if policy.problem {
          chain.Unresolved = Problem("InvalidListenerFilterRef", subject + policy.problem.message)
          return
        }
        chain.Unresolved = nil
        closeListener := func(reason string, cause string) {
          chain.Rejected = Problem(reason, subject + cause)
          ReportClosed(id, owner, "listener " + attachment.Listener.name + ": " + cause)
        }

        fields := keys(policy.guards) | map(name => tostring(extraContext.annotationSettings[name].field))
        const guardsOfRoutes = `^(authentication\.oidc|rateLimit\.concurrentRequests)`
        needRoute := append(keys(policy.sections), (fields | filter(each => regex_search(each, guardsOfRoutes)))...)
        if policy.waf {
          needRoute = append(needRoute, "waf")
        }
        if needRoute {
          const advice = " needs a route. Move it to a policy whose targetRefs name the listener"
          closeListener("UnsupportedValue", "spec." + needRoute[0] + advice)
          return
        }
        built := BuildPolicyGuards(merge(policy, nil), owner)
        if built.Closed {
          closeListener("InvalidListenerFilter", "an access check cannot run. See the Events of the " + owner.kind)
        } else if built.ConsumerLimits != "" and not chain.HasConsumer {
          const cause = "spec.rateLimit.key is consumer. Put a policy with spec.authentication before it"
          closeListener("InvalidListenerFilterOrder", cause)
        }
        chain.Steps += built.Addresses + built.Steps + built.ConsumerLimits
        chain.HasConsumer = chain.HasConsumer or HasGuardThat(policy.guards, "identifiesConsumer")
      -%%}
