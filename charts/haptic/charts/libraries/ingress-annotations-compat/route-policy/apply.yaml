templateSnippets:
  util-route-policy-targets:
    template: |
      {%%
        // The ids of the policies for a Gateway's listener: the Gateway's, then the listener's, each oldest first.
        var TargetingPolicies = func(gateway string, listener string) ([]string, []string) {
          targets := shared.SelectValues("route-inputs", "route-policies-of/" + gateway) | sort_by([]string{"age"})
          wide := targets | filter(each => each.listener == "")
          narrow := targets | filter(each => listener != "" and each.listener == listener)
          return toStringSlice(map_extract(wide, "id")), toStringSlice(map_extract(narrow, "id"))
        }
      %%}

  gateway-route-400-policies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%%-
        if route.policyName or shared.SelectValues("route-inputs", "route-policies-of/" + attachment.Gateway.key) {
          _ = render "route-policy-rule" inherit_context
        }
      -%%}

  route-policy-rule:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-route-policy-targets" for TargetingPolicies -%}
      {%%-
        // sectionName refers to the Gateway's own listeners, not to those of its ListenerSets.
        listener := ""
        if attachment.Listener.parent == attachment.Gateway.key {
          listener = attachment.Listener.name
        }
        wide, narrow := TargetingPolicies(attachment.Gateway.key, listener)
        own := []string{}
        if route.policyName {
          own = []string{object.metadata.namespace + "/" + route.policyName}
          shared.Publish("route-policy-users/" + own[0], attachment.Gateway.key, attachment.Gateway.key)
        }

        guards, sections, applied := "", map[string]any{}, map[string]bool{}
        for _, level := range [][]string{wide, narrow, own} {
          // Within a level, the oldest policy wins a section.
          levelSections := map[string]any{}
          for _, id := range level {
            found, exists := shared.Select("route-inputs", "route-policies", id)
            if not exists {
              continue
            }
            policy := merge(found, nil)
            problem := tostring(policy.problem.message)
            if IsStreamRoute(object) and problem == "" {
              names := keys(policy.sections[""])
              if names | filter(name => regex_search(name, `-secret$|^rate-limit-`)) {
                problem = "authentication and rateLimit cannot be enforced on a " + object.kind
              }
              lists := map[string]any{}
              for name in names | filter(each => hasSuffix(each, "-source-range")) {
                lists[name] = policy.sections[""][name]
              }
              policy["sections"] = map[string]any{"": lists}
            }
            if problem != "" {
              problem = "HAProxyRoutePolicy " + id + ": " + problem
            }

            if own contains id {
              route["invalid"], route["unresolved"] = problem, policy.unresolved
            } else if problem != "" {
              route["closed"] = true
              recordEvent(object, "InvalidRoutePolicy", problem + ". The route returns 503.")
            }
            if problem == "" and not applied[id] {
              a := map[string]any{}
              steps := render "route-policy-guards" inherit_context
              guards += steps
              route["inheritsGuards"] = route.inheritsGuards or steps != "" and (wide contains id or narrow contains id)
              route["closed"], applied[id] = route.closed or a.closed, true
            }
            levelSections = merge(policy.sections, levelSections)
          }
          sections = merge(sections, levelSections)
        }

        route["guards"], route["policy"], route["rewrites"] = guards, guards, sections.rewrites
        for name, settings := range sections {
          if hasPrefix(name, "backend.") {
            route["backendSettings"] = merge(route.backendSettings, settings)
          }
        }
      -%%}

  # After CORS, and before the first annotation that could answer another request.
  annotation-policy-190-route-policies:
    template: |
      {%%-
        if route.inheritsGuards and s["src-ip-header"] and not a.sources["src-ip-header"].layer {
          _ = render "route-policy-reject-client-header" inherit_context
        }
        show tostring(route.guards)
      -%%}

  # The header replaces the client's address for all steps, so a route could bypass its Gateway's guards with it.
  route-policy-reject-client-header:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- Invalid(a, "src-ip-header", "an HAProxyRoutePolicy guards the Gateway. Set it on the Gateway instead") -%}

  gateway-route-600-policy-rewrites:
    template: |
      {%%-
        if s := route.rewrites; s {
          var path any
          steps := render "annotation-policy-700-rewrites" inherit_context
          route["policy"] = tostring(route.policy) + steps
        }
      -%%}

  gateway-backend-500-settings:
    template: |
      {%%-
        s := merge(settings, map[string]any{"backend-verify": len(toSlice(serverOpts.flags)) > 0})
        var ingress, path any = object, nil
        add := func(option string, text string) {
          serverOpts[option] = append(toSlice(serverOpts[option]), text)
        }
        ruleTimeouts := serverOpts.settings
        serverOpts["settings"] = map[string]any{}
        _ = render "annotation-backend-100-timeouts" inherit_context
        _ = render "annotation-backend-300-balancing" inherit_context
        _ = render "annotation-backend-400-health-checks" inherit_context
        _ = render "annotation-backend-500-affinity" inherit_context
        _ = render "annotation-backend-600-bodies" inherit_context
        serverOpts["settings"] = merge(serverOpts.settings, ruleTimeouts)
        // An owner has one backend for all its timeouts, but the rules of a route may differ.
        delete(serverOpts, "owner")
      -%%}
