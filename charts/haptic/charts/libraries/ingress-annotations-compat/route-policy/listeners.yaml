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
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%- import "util-route-policy-targets" for ReportClosed -%}
      {%%-
        owner := attachment.Route
        id := owner.metadata.namespace + "/" + ref.name
        shared.Publish("route-policy-users/" + id, attachment.Gateway.key, attachment.Gateway.key)
        published, exists := shared.Select("route-inputs", "route-policies", id)
        if not exists {
          return
        }
        var policy RoutePolicy = published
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

        // The sections and a few guards work only on a route.
        fields := keys(policy.guards) | map(name => tostring(extraContext.annotationSettings[name].field))
        const guardsOfRoutes = `^(authentication\.oidc|rateLimit\.concurrentRequests)`
        routeGuards := fields | filter(each => regex_search(each, guardsOfRoutes))
        routeFields := append(keys(policy.sections), routeGuards...)
        if policy.waf {
          routeFields = append(routeFields, "waf")
        }
        if routeFields {
          const advice = " needs a route. Move it to a policy whose targetRefs name the listener"
          closeListener("UnsupportedValue", "spec." + routeFields[0] + advice)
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
