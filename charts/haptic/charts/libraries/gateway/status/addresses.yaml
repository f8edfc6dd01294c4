# Finds the addresses in a Gateway's status, and reports a Service that differs from its configuration.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-addresses:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-pods" for PodEndpoints -%}
      {%- import "util-gateway-ports" for FirstService, MaxAddresses -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-service-names" for GatewayService, GatewayServices -%}
      {%- import "util-gateway-service-records" -%}
      {%- import "util-gateway-service-settings" for SettingsOfService -%}
      {%- import "util-names" for IsIP -%}
      {%%
        // The addresses at which clients reach the Gateway: those of the nodes, the pods, the load balancer or the
        // Service.
        var assigned = func(service KubeService) []any {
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

        var unassigned = func(service GatewayService) Fault {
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

        // Like Addresses, for a Gateway on the shared address. The shared-address library sets found.addresses.
        var SharedAddresses = func() ([]any, Fault) {
          found := map[string]any{}
          _ = render_glob "gateway-shared-addresses-*" inherit_context
          if not found.addresses {
            return []any{}, Problem("AddressNotAssigned", "Waiting for the release's Service to get an address")
          }
          return statusAddresses(toSlice(found.addresses)), nil
        }

        // Returns status.addresses, and a problem if a requested address is missing.
        var Addresses = func(services []GatewayService) ([]any, Fault) {
          values := []any{}
          var problem Fault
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
        var OutdatedService = func(gateway resources.gateways.T, services []GatewayService) Fault {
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
