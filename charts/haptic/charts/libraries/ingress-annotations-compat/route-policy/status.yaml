# Writes the status of an HAProxyRoutePolicy. It has one entry for each ancestor: a Gateway or ListenerSet through which
# the policy applies, or a target that is missing.
templateSnippets:
  status-patches-610-route-policies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    incremental:
      source: routePolicies
      consumes: [gateway-parents, route-inputs, routes]
      effects: [recordEvent, statusPatch]
    template: |
      {%- import "util-kept-policies" for IsDeletedPolicy -%}
      {%- import "util-route-policy-status" for WritePolicyStatus -%}
      {%%-
        if not IsDeletedPolicy(item) {
          WritePolicyStatus(item)
        }
      -%%}

  util-route-policy-status:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for Condition, Group, Problem, TrueCondition -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-kept-policies" for IsDeletedPolicy, OwnTargets -%}
      {%- import "util-route-policy-records" for PolicyObject, RoutePolicy, TargetRef -%}
      {%- import "util-route-policy-targets" for MayProtect, TargetingPolicies -%}
      {%%
        const maxAncestors = 16

        type statusDraft struct {
          Object PolicyObject
          Policy RoutePolicy
          // The sentence about the routes that the policy closes, or "".
          ClosedRoutes string
          // By the key that sorts them.
          Entries map[string]any
        }

        // `ancestor` is KIND/NAMESPACE/NAME. `precedence` lists the policies there, the strongest first.
        var addEntry = func(status *statusDraft, ancestor string, section string, problem Fault, precedence []string) {
          object, parts := status.Object, split(ancestor, "/")
          ref := ParentRef{group: Group, kind: parts[0], namespace: parts[1], name: parts[2]}
          if section != "" {
            ref.sectionName = section
          }
          message := status.ClosedRoutes + "The access checks of all policies apply. Precedence of other settings: "
          message += join(precedence, ", ")
          accepted := TrueCondition(object, "Accepted", "Accepted", abbreviate(message, 1024))
          if problem {
            accepted = Condition(object, "Accepted", problem)
          }
          // Missing routes and rules sort first, so that kubectl shows them and the limit does not cut them off.
          status.Entries[sprintf("%v %s %s", ref.kind == "Gateway", ancestor, section)] = map[string]any{
            "ancestorRef": ref,
            "controllerName": extraContext.gatewayClass.controllerName,
            "conditions": []any{accepted, Condition(object, "ResolvedRefs", status.Policy.unresolved)},
          }
        }

        // A new policy may arrive before its Secrets and ConfigMaps, unless it would close a target that is served.
        var checkServedTarget = func(policy RoutePolicy, ref TargetRef) {
          isNew := isNil(renderSubject.stored) or IsDeletedPolicy(renderSubject.stored)
          if renderSubject.mode == "admission" and isNew and policy.isWaiting {
            fail(sprintf("%s. The %s %s would return 503.", policy.problem.message, ref.kind, ref.name))
          }
        }

        // The ancestors of a route are its Gateways. A route of another controller has none.
        var addRouteTarget = func(status *statusDraft, ref TargetRef, key string) {
          policy, rule := status.Policy, tostring(ref.sectionName)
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
            recordEvent(status.Object, "TargetNotFound", message + ". Check spec.targetRefs.")
            addEntry(status, key, rule, Problem("TargetNotFound", message), []string{})
            return
          }
          ofRoute, ofRule := TargetingPolicies(key, rule)
          if rule == "" {
            ofRule = []string{"the rule's policies"}
          }
          for gateway in toStringSlice(route.gateways) {
            checkServedTarget(policy, ref)
            ofGateway, _ := TargetingPolicies(gateway, "")
            levels := [][]string{{"the filter's policy"}, ofRule, ofRoute, {"the listener's policies"}, ofGateway}
            addEntry(status, gateway, "", policy.problem, levels | flat_map(level => level))
          }
        }

        var precedenceOnParent = func(ref TargetRef, key string) []string {
          ofParent, ofListener := TargetingPolicies(key, ref.sectionName)
          if ref.sectionName == "" {
            ofListener = []string{"the listener's policies"}
          }
          if ref.kind == "ListenerSet" {
            ofParent = append(ofParent, "the Gateway's policies")
          }
          levels := [][]string{{"the route's policies"}, ofListener, ofParent}
          return levels | flat_map(level => level)
        }

        // A Gateway or ListenerSet is its own ancestor. A Gateway of another controller gets no entry.
        var addParentTarget = func(status *statusDraft, ref TargetRef, key string) {
          object, policy, listener := status.Object, status.Policy, tostring(ref.sectionName)
          parent, isOurs := SelectParent(key)
          isUnknownGateway := not isOurs and ref.kind == "Gateway"
          if isUnknownGateway and resources.gateways.GetSingle(object.metadata.namespace, ref.name) {
            return
          }
          problem, subject := policy.problem, "The " + ref.kind + " " + ref.name
          effect := "It is not protected"
          if isUnknownGateway {
            problem = Problem("TargetNotFound", subject + " does not exist")
          } else if not isOurs or parent.rejected {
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
            checkServedTarget(policy, ref)
          }
          addEntry(status, key, listener, problem, precedenceOnParent(ref, key))
        }

        // At admission, this also denies a policy that would close the routes that use it.
        var WritePolicyStatus = func(object PolicyObject) {
          id := object.metadata.namespace + "/" + object.metadata.name
          policy, _ := shared.Select("route-inputs", "route-policies", id)
          status := &statusDraft{Object: object, Policy: policy, Entries: map[string]any{}}

          conflicts := shared.SelectValues("routes", "route-policy-conflicts/" + id)
          if conflicts and renderSubject.mode == "admission" {
            fail(conflicts[0] + ". A route that uses the policy would return 503.")
          }
          if closed := shared.SelectValues("routes", "route-policy-closed/" + id); closed {
            status.ClosedRoutes = "These fail closed: " + abbreviate(join(sort_strings(closed), ", "), 700) + ". "
            recordEvent(object, "RoutesClosed", strip(status.ClosedRoutes))
          }

          // The Gateways on which a filter names the policy.
          for _, gateway := range shared.SelectValues("routes", "route-policy-users/" + id) {
            ofGateway, _ := TargetingPolicies(gateway, "")
            precedence := append([]string{id, "the route's and listener's policies"}, ofGateway...)
            addEntry(status, gateway, "", status.Policy.problem, precedence)
          }
          for _, ref := range OwnTargets(object) {
            key := ref.kind + "/" + object.metadata.namespace + "/" + ref.name
            if ref.kind == "Gateway" or ref.kind == "ListenerSet" {
              addParentTarget(status, ref, key)
            } else {
              addRouteTarget(status, ref, key)
            }
          }

          shownKeys := keys(status.Entries)[:min(len(status.Entries), maxAncestors)]
          PatchStatusEntries(object, "ancestors", shownKeys | map(key => status.Entries[key]))
        }
      %%}
