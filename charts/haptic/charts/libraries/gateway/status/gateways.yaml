requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-status:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for Overlaps -%}
      {%- import "util-gateway-status-entries" for LaggingConditions -%}
      {%%
        var InvalidListeners = func(parent ListenerOwner) []any {
          return parent.listeners | reject(listener => IsValid(listener)) | map_extract("name")
        }

        var ListenersProblem = func(parent ListenerOwner) Fault {
          if len(InvalidListeners(parent)) == len(parent.listeners) {
            return Problem("ListenersNotValid", "No listener is valid. See status.listeners.")
          }
          return nil
        }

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
        var PatchParentStatus = func(object KubeObject, parent ListenerOwner, status map[string]any) {
          listeners := []any{}
          for _, listener := range parent.listeners {
            listeners = append(listeners, listenerStatus(object, parent.gateway.key, listener))
          }
          status["listeners"] = listeners
          failed := Problem("Pending", "The HAProxy pods did not accept the latest configuration")
          variants := map[string]any{
            "enforced": status,
            "lagging": map[string]any{"conditions": LaggingConditions(object)},
            "deployFailed": map[string]any{"conditions": []any{Condition(object, "Programmed", failed)}},
          }
          statusPatch(object, variants, nil, map[string]any{"addresses": extraContext.gateway.addressGracePeriod})
        }
      %%}

  util-gateway-addresses:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-pods" for PodEndpoints -%}
      {%- import "util-gateway-ports" for FirstService, MaxAddresses -%}
      {%- import "util-gateway-service-names" for GatewayService, GatewayServices -%}
      {%- import "util-gateway-service-settings" for SettingsOfService -%}
      {%- import "util-names" for IsIP -%}
      {%%
        var assigned = func(service any) []any {
          values := []any{}
          isOnNodes := not extraContext.gateway.service.enabled or service.spec["type"] == "NodePort"
          if isOnNodes and templateSnippets contains "routes-050-node-addresses" {
            values = toSlice(sort_strings(shared.SelectValues("routes", "node-addresses")))
          } else if not extraContext.gateway.service.enabled {
            for _, endpoints := range PodEndpoints() {
              values = append(values, map(endpoints, endpoint => endpoint.addresses[0])...)
            }
          } else if service.spec["type"] == "LoadBalancer" {
            for _, each := range service.status.loadBalancer.ingress {
              values = append(values, each.ip, each.hostname)
            }
          } else {
            values = toSlice(service.spec.clusterIPs)
          }
          return values | reject(value => not value)
        }

        var unassigned = func(service GatewayService) any {
          message := "Waiting for the Gateway's Service to get an address"
          if extraContext.gateway.service.enabled and not service.Existing {
            message = "The Service " + service.Name + " does not exist yet. See the Gateway's Events."
          }
          return Problem("AddressNotAssigned", message)
        }

        var statusAddresses = func(values []any) []any {
          types := map[bool]string{true: "IPAddress", false: "Hostname"}
          addresses := []any{}
          for _, value := range unique(values) {
            addresses = append(addresses, map[string]any{"type": types[IsIP(value)], "value": value})
          }
          return addresses[:min(len(addresses), MaxAddresses)]
        }

        var SharedAddresses = func() ([]any, any) {
          found := map[string]any{}
          _ = render_glob "gateway-shared-addresses-*" inherit_context
          if not found.addresses {
            return []any{}, Problem("AddressNotAssigned", "Waiting for the release's Service to get an address")
          }
          return statusAddresses(toSlice(found.addresses)), nil
        }

        // Returns status.addresses, and a problem if a requested address is missing.
        var Addresses = func(services []GatewayService) ([]any, any) {
          values := []any{}
          var problem any
          for _, service := range services {
            requested, available := service.Address, assigned(service.Existing)
            if requested == "" and available {
              values = append(values, available...)
            } else if requested == "" {
              problem = fallback(problem, unassigned(service))
            } else if available contains requested {
              values = append(values, requested)
            } else {
              problem = Problem("AddressNotUsable", "The load balancer has not assigned the address " + requested)
            }
          }
          return statusAddresses(values), problem
        }

        // A problem if a Service lacks configured settings because they would replace its load balancer.
        var OutdatedService = func(gateway resources.gateways.T, services []GatewayService) any {
          for _, service := range services {
            kept := SettingsOfService(gateway, service.Address, service.Existing).Kept
            if kept and extraContext.gateway.service.enabled {
              message := sprintf(
                "The Service %s keeps its load balancer, which may be more public than configured. It differs in %s. " +
                "Delete the Service to get a new load balancer and address.", service.Name, join(kept, ", "))
              return Problem("RecreationRequired", message)
            }
          }
          return nil
        }

        // A Gateway that names an unknown class keeps its Service, so it keeps reporting that Service's addresses.
        var PatchStatusWithoutClass = func(gateway resources.gateways.T) {
          class := tostring(gateway.spec.gatewayClassName)
          if resources.gatewayClasses.GetSingle(class) or not FirstService(gateway) {
            return
          }
          message := "The GatewayClass " + class + " does not exist. Create it, or change spec.gatewayClassName."
          addresses, _ := Addresses(GatewayServices(gateway))
          conditions := []any{
            condition("Accepted", "Unknown", "Pending", message, gateway.metadata.generation, ""),
            condition("Programmed", "False", "Pending", message, gateway.metadata.generation, ""),
          }
          status := map[string]any{"addresses": addresses, "conditions": conditions}
          statusPatch(gateway, map[string]any{"rendered": status})
        }
      %%}

  util-gateway-lost-parameters:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-parameters" for GatewayParameters -%}
      {%- import "util-gateway-records" -%}
      {%%
        // A problem if an accepted Gateway is served without its parameters.
        var LostParameters = func(gateway resources.gateways.T, parent ListenerOwner) Fault {
          problem := GatewayParameters(gateway).Problem
          if not problem or parent.gateway.rejected or parent.gateway.isShared {
            return nil
          }
          return Problem(problem.reason, problem.message + " The Gateway is served with its Service's last settings.")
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
      {%- import "util-gateway-lost-parameters" for LostParameters -%}
      {%- import "util-gateway-filter-status" for WithFilterFaults -%}
      {%- import "util-gateway-ignored" for WarnOfGatewayFields -%}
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
        attachedSets := shared.Count("gateway-parents", "sets/" + own.key)
        rejected := own.gateway.rejected
        if attachedSets == 0 {
          rejected = fallback(rejected, ListenersProblem(own))
        }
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
        unresolved := own.gateway.unresolved
        insecure := false
        for _, listener := range own.listeners {
          if listener.unresolved and not unresolved {
            message := "Listener " + listener.name + ": " + listener.unresolved.message
            unresolved = Problem("ListenersNotResolved", message)
          }
          insecure = insecure or listener.insecureFallback
        }

        conditions := []any{
          AcceptedCondition(item, own, rejected),
          Condition(item, "Programmed", unusable),
          Condition(item, "ResolvedRefs", unresolved),
        }
        if insecure {
          message := "Clients without a valid certificate are accepted"
          warning := TrueCondition(item, "InsecureFrontendValidationMode", "ConfigurationChanged", message)
          conditions = append(conditions, warning)
        }
        if outdated := fallback(LostParameters(item, own), OutdatedService(item, services)); outdated {
          conditions = append(conditions, Condition(item, "haproxy-haptic.org/ServiceUpToDate", outdated))
          recordEvent(item, outdated.reason, outdated.message)
        }
        status := map[string]any{"addresses": addresses, "conditions": conditions}
        ReportRoutability(item, services, status)
        // The field exists only in CRD versions that have ListenerSets.
        if templateSnippets contains "status-patches-511-listener-sets" {
          status["attachedListenerSets"] = attachedSets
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
          PatchParentStatus(item, parent, map[string]any{"conditions": conditions})
        }
      -%%}
