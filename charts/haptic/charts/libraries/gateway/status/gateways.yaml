# Writes the status of Gateways and ListenerSets, with that of their listeners.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-parent-status:
    template: |
      {%%
        // The status of a Gateway or ListenerSet.
        type ParentStatus record { addresses, conditions, listeners []any; attachedListenerSets int }
      %%}

  util-gateway-status:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-parent-status" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for Overlaps -%}
      {%- import "util-gateway-status-entries" for LaggingConditions -%}
      {%%
        // The names of the invalid listeners.
        var InvalidListeners = func(parent ListenerOwner) []any {
          return parent.listeners | reject(listener => IsValid(listener)) | map_extract("name")
        }

        // A problem if no listener is valid.
        var ListenersProblem = func(parent ListenerOwner) Fault {
          if len(InvalidListeners(parent)) == len(parent.listeners) {
            return Problem("ListenersNotValid", "No listener is valid. See status.listeners.")
          }
          return nil
        }

        // An accepted parent names its invalid listeners in the message.
        var AcceptedCondition = func(object KubeObject, parent ListenerOwner, rejected Fault) any {
          if invalid := InvalidListeners(parent); invalid and not rejected {
            return TrueCondition(object, "Accepted", "ListenersNotValid", "Invalid listeners: " + join(invalid, ", "))
          }
          return Condition(object, "Accepted", rejected)
        }

        var listenerStatus = func(object KubeObject, gatewayKey string, listener Listener) any {
          unusable := listener.unusable
          if listener.rejected {
            unusable = fallback(listener.conflict, Problem("Invalid", listener.rejected.message))
          }
          conditions := []any{
            Condition(object, "Accepted", listener.rejected),
            Condition(object, "ResolvedRefs", listener.unresolved),
            Condition(object, "Programmed", unusable),
          }
          if conflict := listener.conflict; conflict {
            conditions = append(conditions, TrueCondition(object, "Conflicted", conflict.reason, conflict.message))
          }
          if Overlaps(gatewayKey, listener) {
            message := "The hostname overlaps with that of another listener on this port"
            overlap := TrueCondition(object, "OverlappingTLSConfig", "OverlappingHostnames", message)
            conditions = append(conditions, overlap)
          }
          return map[string]any{
            "name": listener.name,
            "supportedKinds": listener.kinds | map(kind => map[string]any{"group": Group, "kind": kind}),
            "attachedRoutes": shared.Count("routes", "gateway-attached/" + listener.id),
            "conditions": conditions,
          }
        }

        // Adds the listeners to the status of a Gateway or ListenerSet, and writes it.
        var PatchParentStatus = func(object KubeObject, parent ListenerOwner, status ParentStatus) {
          listeners := []any{}
          for _, listener := range parent.listeners {
            listeners = append(listeners, listenerStatus(object, parent.gateway.key, listener))
          }
          status.listeners = listeners
          failed := Problem("Pending", "The HAProxy pods did not accept the latest configuration")
          variants := map[string]any{
            "enforced": status,
            "lagging": map[string]any{"conditions": LaggingConditions(object)},
            "deployFailed": map[string]any{"conditions": []any{Condition(object, "Programmed", failed)}},
          }
          statusPatch(object, variants, nil, map[string]any{"addresses": extraContext.gateway.addressGracePeriod})
        }
      %%}

  status-patches-510-gateways:
    incremental:
      source: gateways
      consumes: [gateway-parents, route-inputs, routes]
      effects: [statusPatch, recordEvent]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-addresses" for Addresses, OutdatedService, PatchStatusWithoutClass, SharedAddresses -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-filter-status" for WithFilterFaults -%}
      {%- import "util-gateway-ignored" for WarnOfGatewayFields -%}
      {%- import "util-gateway-lost-parameters" for LostParameters -%}
      {%- import "util-gateway-parent-status" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-routability-status" for MissingClusterIP, ReportRoutability -%}
      {%- import "util-gateway-service-names" for GatewayServices -%}
      {%- import "util-gateway-status" -%}
      {%%-
        own, ours := SelectParent(ObjectKey(item))
        if not ours {
          PatchStatusWithoutClass(item)
          return
        }
        WarnOfGatewayFields(item, own)
        own = WithFilterFaults(item, own)
        if problem := own.gateway.rejected; problem.reason == "InvalidParameters" {
          recordEvent(item, problem.reason, problem.message)
        }

        // Accepted. A Gateway needs no valid listener of its own if a ListenerSet has one.
        attachedSets := shared.Count("gateway-parents", "sets/" + own.key)
        rejected := own.gateway.rejected
        if attachedSets == 0 {
          rejected = fallback(rejected, ListenersProblem(own))
        }

        // Programmed
        services := GatewayServices(item)
        addresses, unusable := Addresses(services)
        unusable = fallback(MissingClusterIP(item, services), unusable)
        if own.gateway.isShared and not own.gateway.rejected {
          addresses, unusable = SharedAddresses()
        }
        if rejected.reason == "UnsupportedAddress" and rejected.message contains ".routability" {
          unusable = Problem("AddressNotAssigned", rejected.message)
        } else if rejected {
          unusable = Problem("Invalid", rejected.message)
        }

        // ResolvedRefs
        unresolved := own.gateway.unresolved
        for _, listener := range own.listeners {
          if listener.unresolved and not unresolved {
            message := "Listener " + listener.name + ": " + listener.unresolved.message
            unresolved = Problem("ListenersNotResolved", message)
          }
        }

        conditions := []any{
          AcceptedCondition(item, own, rejected),
          Condition(item, "Programmed", unusable),
          Condition(item, "ResolvedRefs", unresolved),
        }
        if own.listeners | filter(each => each.insecureFallback) {
          message := "Clients without a valid certificate are accepted"
          warning := TrueCondition(item, "InsecureFrontendValidationMode", "ConfigurationChanged", message)
          conditions = append(conditions, warning)
        }
        if outdated := fallback(LostParameters(item, own), OutdatedService(item, services)); outdated {
          conditions = append(conditions, Condition(item, "haproxy-haptic.org/ServiceUpToDate", outdated))
          recordEvent(item, outdated.reason, outdated.message)
        }
        status := ParentStatus{addresses: addresses, conditions: conditions}
        ReportRoutability(item, services, status)
        // The field exists only in CRD versions that have ListenerSets.
        if templateSnippets contains "status-patches-511-listener-sets" {
          status.attachedListenerSets = attachedSets
        }
        PatchParentStatus(item, own, status)
      -%%}

  status-patches-511-listener-sets:
    requires: [listenerSets]
    incremental: {source: listenerSets, consumes: [gateway-parents, routes], effects: [statusPatch, recordEvent]}
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-filter-status" for WithFilterFaults -%}
      {%- import "util-gateway-ignored" for WarnOfListenerFields -%}
      {%- import "util-gateway-parent-status" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-status" -%}
      {%%-
        if parent, ours := SelectParent(ObjectKey(item)); ours {
          WarnOfListenerFields(item, parent)
          parent = WithFilterFaults(item, parent)
          rejected := parent.rejected
          if parent.gateway.rejected and not rejected {
            rejected = Problem("ParentNotAccepted", "The Gateway is not accepted")
          }
          rejected = fallback(rejected, ListenersProblem(parent))
          conditions := []any{AcceptedCondition(item, parent, rejected), Condition(item, "Programmed", rejected)}
          PatchParentStatus(item, parent, ParentStatus{conditions: conditions})
        }
      -%%}
