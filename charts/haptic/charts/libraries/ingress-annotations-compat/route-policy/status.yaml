templateSnippets:
  status-patches-610-route-policies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    incremental:
      source: routePolicies
      consumes: [gateway-parents, route-inputs, routes]
      effects: [recordEvent, statusPatch]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-kept-policies" for IsDeletedPolicy, OwnTargets -%}
      {%- import "util-route-policy-targets" for MayProtect, TargetingPolicies -%}
      {%%-
        const maxAncestors = 16
        var object any = item
        if IsDeletedPolicy(object) {
          return
        }
        id := object.metadata.namespace + "/" + object.metadata.name
        policy, _ := shared.Select("route-inputs", "route-policies", id)

        conflicts := shared.SelectValues("routes", "route-policy-conflicts/" + id)
        if conflicts and renderSubject.mode == "admission" {
          fail(conflicts[0] + ". A route that uses the policy would return 503.")
        }

        closes := ""
        if closed := shared.SelectValues("routes", "route-policy-closed/" + id); closed {
          closes = "These fail closed: " + abbreviate(join(sort_strings(closed), ", "), 700) + ". "
          recordEvent(object, "RoutesClosed", strip(closes))
        }

        // A new policy may arrive before its Secrets and ConfigMaps, unless it would close a target that is served.
        checkServedTarget := func(ref any) {
          isNew := isNil(renderSubject.stored) or IsDeletedPolicy(renderSubject.stored)
          if renderSubject.mode == "admission" and isNew and policy.isWaiting {
            fail(sprintf("%s. The %s %s would return 503.", policy.problem.message, ref.kind, ref.name))
          }
        }

        entries := map[string]any{}
        addEntry := func(ancestor string, section string, problem any, precedence []string) {
          parts := split(ancestor, "/")
          ref := map[string]any{"group": Group, "kind": parts[0], "namespace": parts[1], "name": parts[2]}
          if section != "" {
            ref["sectionName"] = section
          }
          message := closes + "The access checks of all policies apply. Precedence of other settings: "
          message += join(precedence, ", ")
          accepted := TrueCondition(object, "Accepted", "Accepted", abbreviate(message, 1024))
          if problem {
            accepted = Condition(object, "Accepted", problem)
          }
          // Missing routes and rules sort first, so that kubectl shows them and the limit does not cut them off.
          entries[sprintf("%v %s %s", parts[0] == "Gateway", ancestor, section)] = map[string]any{
            "ancestorRef": ref,
            "controllerName": extraContext.gatewayClass.controllerName,
            "conditions": []any{accepted, Condition(object, "ResolvedRefs", policy.unresolved)},
          }
        }

        // The ancestors of a route are its Gateways. A route of another controller has none.
        addRouteTarget := func(ref any) {
          key, rule := ref.kind + "/" + object.metadata.namespace + "/" + ref.name, tostring(ref.sectionName)
          route, exists := shared.Select("routes", "route-policy-targets", key)
          missing := ""
          if not exists {
            missing = "does not exist"
          } else if route.gateways and rule != "" and toStringSlice(route.rules) not contains rule {
            missing = "has no rule named " + rule
            if MayProtect(policy) {
              missing += ", so the whole route returns 503"
            }
          }
          if missing != "" {
            message := sprintf("The %s %s %s", ref.kind, ref.name, missing)
            recordEvent(object, "TargetNotFound", message + ". Check spec.targetRefs.")
            addEntry(key, rule, Problem("TargetNotFound", message), []string{})
            return
          }
          ofRoute, ofRule := TargetingPolicies(key, rule)
          if rule == "" {
            ofRule = []string{"the rule's policies"}
          }
          for gateway in toStringSlice(route.gateways) {
            checkServedTarget(ref)
            wide, _ := TargetingPolicies(gateway, "")
            levels := [][]string{{"the filter's policy"}, ofRule, ofRoute, {"the listener's policies"}, wide}
            addEntry(gateway, "", policy.problem, levels | flat_map(level => level))
          }
        }

        for _, gateway := range shared.SelectValues("routes", "route-policy-users/" + id) {
          wide, _ := TargetingPolicies(gateway, "")
          addEntry(gateway, "", policy.problem, append([]string{id, "the route's and listener's policies"}, wide...))
        }
        for _, ref := range OwnTargets(object) {
          if ref.kind != "Gateway" and ref.kind != "ListenerSet" {
            addRouteTarget(ref)
            continue
          }
          key, listener := ref.kind + "/" + object.metadata.namespace + "/" + ref.name, tostring(ref.sectionName)
          parent, ours := SelectParent(key)
          if not ours and ref.kind == "Gateway" and resources.gateways.GetSingle(object.metadata.namespace, ref.name) {
            continue
          }
          problem, subject := policy.problem, "The " + ref.kind + " " + ref.name
          effect := "It is not protected"
          if not ours and ref.kind == "Gateway" {
            problem = Problem("TargetNotFound", subject + " does not exist")
          } else if not ours or parent.rejected {
            problem = Problem("TargetNotFound", subject + " does not exist, or no Gateway of HAPTIC accepts it")
          } else if listener != "" and (parent.listeners | map(each => each.name)) not contains listener {
            problem = Problem("TargetNotFound", subject + " has no listener " + listener)
            if ref.kind == "ListenerSet" and MayProtect(policy) {
              effect = "All its listeners return 503"
            }
          }
          if problem.reason == "TargetNotFound" {
            recordEvent(object, "TargetNotFound", problem.message + ". " + effect + ". Check spec.targetRefs.")
          } else {
            checkServedTarget(ref)
          }
          wide, narrow := TargetingPolicies(key, listener)
          if ref.kind == "ListenerSet" {
            wide = append(wide, "the Gateway's policies")
          }
          precedence := []string{"the route's policies"}
          if listener == "" {
            precedence = append(precedence, "the listener's policies")
          }
          addEntry(key, listener, problem, append(append(precedence, narrow...), wide...))
        }
        ancestors := []any{}
        for key in keys(entries)[:min(len(entries), maxAncestors)] {
          ancestors = append(ancestors, entries[key])
        }
        PatchStatusEntries(object, "ancestors", ancestors)
      -%%}
