# Pairs each entry of a Gateway's spec.addresses with a Service, so that an address keeps its Service when the list
# changes.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-service-names:
    template: |
      {%- import "util-gateway-ports" for MaxAddresses, NumberedService, ServiceName -%}
      {%- import "util-gateway-routability" for IsRestricted, Routability, RoutabilityKey -%}
      {%- import "util-gateway-service-addresses" for AssignedAddresses, Family, RequestedAddress -%}
      {%- import "util-gateway-service-records" -%}
      {%%
        // One Service of a Gateway. Address is the requested IP address or "", and Existing the object or nil.
        type GatewayService struct {
          Name, Address string
          Existing KubeService
        }

        // How well a Service suits an address, from 0 (no other can have it) to 6 (it does not exist).
        var distance = func(service KubeService, address string, isRestricted bool) int {
          switch {
          case isNil(service):
            return 6
          case isRestricted and service.spec["type"] != "ClusterIP":
            return 5
          case not isRestricted and not isNil(service.metadata.annotations[RoutabilityKey]):
            return 5
          case isRestricted and service.spec.clusterIPs contains address:
            return 0
          case RequestedAddress(service) == address:
            return 1
          case AssignedAddresses(service) contains address:
            return 2
          case address == "" or toSlice(service.spec.ipFamilies) contains Family(address):
            return 3
          }
          return 4
        }

        // One Service for each entry of spec.addresses, and at least one.
        var GatewayServices = func(gateway resources.gateways.T) []GatewayService {
          services := []GatewayService{}
          for _, address := range toSlice(gateway.spec.addresses) {
            services = append(services, GatewayService{Address: tostring(address.value)})
          }
          if not services {
            services = append(services, GatewayService{})
          }
          existing, isTaken := []KubeService{}, map[int]bool{}
          for number := 0; number < max(MaxAddresses, len(services)); number++ {
            existing = append(existing, NumberedService(gateway, number))
          }
          // Each round pairs the entries and Services that have the `wanted` distance, so the closest pairs come first.
          for wanted := 0; len(isTaken) < len(services); wanted++ {
            for i, service := range services {
              isRestricted := IsRestricted(Routability(gateway, i))
              for number := 0; services[i].Name == "" and number < len(existing); number++ {
                if not isTaken[number] and distance(existing[number], service.Address, isRestricted) == wanted {
                  services[i] = GatewayService{ServiceName(gateway, number), service.Address, existing[number]}
                  isTaken[number] = true
                }
              }
            }
          }
          return services
        }
      %%}
