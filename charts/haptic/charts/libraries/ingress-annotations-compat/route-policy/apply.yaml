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
        // The Gateway's policies would keep a certificate authority from its challenge.
        if route.isChallenge {
          return
        }
        if route.policyName or shared.SelectValues("route-inputs", "route-policies-of/" + attachment.Gateway.key) {
          _ = render "route-policy-rule" inherit_context
        }
      -%%}

  route-policy-rule:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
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

        // TLS and TCP routes take only the address lists. Returns why the route cannot have this policy, or "".
        restrictToKind := func(policy map[string]any) string {
          if object.kind == "GRPCRoute" and policy.sections.cache["cache-enable"] and own contains policy.id {
            return "cache cannot be used on a GRPCRoute"
          }
          if not IsStreamRoute(object) {
            return ""
          }
          names, lists := keys(policy.guards), map[string]any{}
          if policy.waf or names | filter(name => regex_search(name, `-secret$|^rate-limit-`)) {
            return "authentication, rateLimit and waf cannot be enforced on a " + object.kind
          }
          for name in names | filter(each => hasSuffix(each, "-source-range")) {
            lists[name] = policy.guards[name]
          }
          policy["guards"], policy["sections"] = lists, nil
          return ""
        }

        addGuards := func(policy map[string]any, isInherited bool) {
          // All rules of the route share the steps.
          if isNil(options["policy " + policy.id]) {
            a := map[string]any{}
            _ = render "route-policy-guards" inherit_context
            options["policy " + policy.id] = a
          }
          built := options["policy " + policy.id]
          route["firstSteps"] = tostring(route.firstSteps) + built.addresses
          route["guards"] = tostring(route.guards) + built.steps
          route["closed"] = route.closed or built.closed
          route["inheritsGuards"] = route.inheritsGuards or isInherited and (policy.guards or policy.waf)
          route["limitsConcurrency"] = route.limitsConcurrency or policy.guards["rate-limit-connections"]
          if path := policy.document.path; path {
            route["documents"] = append(toStringSlice(route.documents), path)
          }
          if policy.waf {
            route["wafs"] = append(toSlice(route.wafs), policy.waf)
          }
        }

        // Returns false if the policy closes the rule.
        apply := func(policy map[string]any) bool {
          problem := tostring(policy.problem.message)
          if problem == "" {
            problem = restrictToKind(policy)
          }
          if problem == "" and route.limitsConcurrency and policy.guards["rate-limit-connections"] {
            problem = "another policy of this rule already limits concurrent requests"
          }
          if problem == "" {
            addGuards(policy, wide contains policy.id or narrow contains policy.id)
          } else {
            problem = "HAProxyRoutePolicy " + policy.id + ": " + problem
            // Admission then denies the policy. Routes of other tenants must not block a Gateway's.
            if not policy.problem and own contains policy.id {
              shared.Publish("route-policy-conflicts/" + policy.id, ObjectKey(object), problem)
            }
          }
          if own contains policy.id {
            route["invalid"], route["unresolved"] = problem, policy.unresolved
          } else if problem != "" {
            route["closed"] = true
            recordEvent(object, "InvalidRoutePolicy", problem + ". The route returns 503.")
          }
          return problem == ""
        }

        // The policy that provides each section. Within a level, the oldest wins.
        providers, applied, ids := map[string]any{}, map[string]any{}, []string{}
        for _, level := range [][]string{wide, narrow, own} {
          levelProviders := map[string]any{}
          for _, id := range level {
            if found, exists := shared.Select("route-inputs", "route-policies", id); exists and ids not contains id {
              if policy := merge(found, nil); apply(policy) {
                applied[id] = policy
              }
            }
            ids = append(ids, id)
            for section in keys(applied[id].sections) {
              levelProviders[section] = fallback(levelProviders[section], id)
            }
          }
          providers = merge(providers, levelProviders)
        }

        // The rule's own fields take precedence. A Gateway's cache and HSTS settings skip what they cannot apply to.
        isSkipped := map[string]bool{
          "backend.retry": not isNil(rule.retry),
          "backend.affinity": not isNil(rule.sessionPersistence),
          "cache": object.kind != "HTTPRoute",
          "hsts": attachment.Listener.mode != "HTTPS",
        }
        route["policy"] = route.guards
        for section, id := range providers {
          settings := applied[id].sections[section]
          if section == "errorPages" {
            route["errorPages"] = map[string]any{"policy": id, "settings": settings}
          } else if not isSkipped[section] {
            route["settings"] = merge(route.settings, settings)
            for setting in keys(settings) {
              source := map[string]any{"key": "spec." + section, "layer": "HAProxyRoutePolicy " + id}
              route["sources"] = merge(route.sources, map[string]any{setting: source})
            }
            if hasPrefix(section, "backend.") {
              owner := map[string]any{"timeoutPolicy": providers["backend.timeouts"], "ruleID": route.id}
              route["backendSettings"] = route.backendSettings | merge(settings) | merge(owner)
            }
          }
        }
      -%%}

  # These steps follow the choice among backendRefs. The Service is in the policy's namespace.
  gateway-route-600-policy-error-pages:
    template: |
      {%%-
        if not route.errorPages {
          return
        }
        s, id := merge(route.errorPages.settings, nil), tostring(route.errorPages.policy)
        source := map[string]any{"key": "spec.errorPages", "layer": "HAProxyRoutePolicy " + id}
        sources := map[string]any{"default-backend": source, "custom-errors": source}
        a := map[string]any{"object": object, "settings": s, "sources": sources}
        var ingress any = map[string]any{"metadata": map[string]any{"namespace": split(id, "/")[0]}}
        var path any
        if refs := toSlice(rule.backendRefs); refs {
          path = map[string]any{"backend": map[string]any{"service": refs[0]}}
        }
        route["lastSteps"] = render "annotation-policy-560-default-backend" inherit_context
      -%%}
