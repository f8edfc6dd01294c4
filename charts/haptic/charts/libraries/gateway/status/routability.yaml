# Reports whether each address of a Gateway has the routability that it requests. See ../listeners/routability.yaml.
templateSnippets:
  util-gateway-routability-status:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Condition, Problem -%}
      {%- import "util-gateway-addresses" for Addresses -%}
      {%- import "util-gateway-parent-status" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-routability" -%}
      {%- import "util-gateway-service-names" for GatewayService -%}
      {%%
        // Whether the CRD has the field, since the API server rejects a status with one that it lacks. Without a
        // schema, the field has no type.
        var hasField = func(gateway GatewayObject) bool {
          isUsed := len(toSlice(gateway.spec.addresses) | filter(each => not isNil(each.routability))) > 0
          return isUsed or not isNil(resources.gateways.Schema("spec.addresses.routability")["type"])
        }

        var actualRoutability = func(wanted string, service GatewayService, address string) string {
          if wanted == SentinelRoutability {
            return wanted
          } else if toSlice(service.Existing.spec.clusterIPs) contains address {
            return "Cluster"
          }
          return ""
        }

        // Adds the routability of each address and the condition AddressesAssigned to `status`.
        var ReportRoutability = func(gateway GatewayObject, services []GatewayService, status ParentStatus) {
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
          var problem Fault
          if missing and len(missing) < len(services) {
            problem = Problem("PartiallyAssigned", "Not assigned: " + join(missing, ", "))
          } else if missing or not status.addresses {
            problem = Problem("NotAssigned", "No requested address is assigned")
          }
          status.addresses = status.addresses |
            map(each => merge(each, map[string]any{"routability": scopes[tostring(each.value)]}))
          status.conditions = append(status.conditions, Condition(gateway, "AddressesAssigned", problem))
        }

        // A problem if an entry requests a cluster IP that its Service does not have.
        var MissingClusterIP = func(gateway GatewayObject, services []GatewayService) Fault {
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
