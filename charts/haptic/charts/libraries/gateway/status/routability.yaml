templateSnippets:
  util-gateway-routability-status:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Condition, Problem -%}
      {%- import "util-gateway-addresses" for Addresses -%}
      {%- import "util-gateway-routability" -%}
      {%- import "util-gateway-service-names" for GatewayService -%}
      {%%
        // The API server rejects a status with a field that its CRD lacks. Without a schema, the field has no type.
        var hasField = func(gateway any) bool {
          isUsed := len(toSlice(gateway.spec.addresses) | filter(each => not isNil(each.routability))) > 0
          return isUsed or not isNil(resources.gateways.Schema("spec.addresses.routability")["type"])
        }

        var actualRoutability = func(wanted string, service GatewayService, address any) string {
          if wanted == SentinelRoutability {
            return wanted
          } else if toSlice(service.Existing.spec.clusterIPs) contains address {
            return "Cluster"
          }
          return ""
        }

        // Adds the routability of each address and the condition AddressesAssigned to `status`.
        var ReportRoutability = func(gateway any, services []GatewayService, status map[string]any) {
          if not hasField(gateway) or extraContext.gateway.knownFields.address.routability {
            return
          }
          scopes, missing := map[string]string{}, []string{}
          for position, service := range services {
            wanted, isSatisfied := Routability(gateway, position), false
            addresses, _ := Addresses([]GatewayService{service})
            for _, address := range addresses {
              actual := actualRoutability(wanted, service, address.value)
              scopes[tostring(address.value)] = actual
              isSatisfied = isSatisfied or wanted == "" or wanted == actual
            }
            if not isSatisfied and gateway.spec.addresses {
              missing = append(missing, strip(sprintf("spec.addresses[%d] %s", position, service.Address)))
            }
          }
          var problem any
          if missing and len(missing) < len(services) {
            problem = Problem("PartiallyAssigned", "Not assigned: " + join(missing, ", "))
          } else if missing or not status["addresses"] {
            problem = Problem("NotAssigned", "No requested address is assigned")
          }
          status["addresses"] = toSlice(status["addresses"]) |
            map(each => merge(each, map[string]any{"routability": scopes[tostring(each.value)]}))
          status["conditions"] = append(toSlice(status["conditions"]), Condition(gateway, "AddressesAssigned", problem))
        }

        // A problem if an entry requests a cluster IP that its Service does not have.
        var MissingClusterIP = func(gateway any, services []GatewayService) any {
          for position, service := range services {
            isStatic := service.Address != "" and Routability(gateway, position) == "Cluster"
            if isStatic and toSlice(service.Existing.spec.clusterIPs) not contains service.Address {
              const format = "The cluster IP %s must be free and in the Service CIDR. If the Service %s has another, " +
                "delete it."
              return Problem("AddressNotAssigned", sprintf(format, service.Address, service.Name))
            }
          }
          return nil
        }
      %%}
