# How a Service requests one entry of its Gateway's spec.addresses.
templateSnippets:
  util-gateway-service-addresses:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-service-records" -%}
      {%%
        // Records the address of a Service that has no loadBalancerIP.
        const AddressKey = "haproxy-haptic.org/address"
        // The annotations with which load balancers take an address.
        const requestingKeys = `(?i)(balancer-?|ipam-|private-|/)(ips?|ipv[46])(-address(es)?)?$`

        // The address that an existing Service asks for, or "".
        var RequestedAddress = func(service KubeService) string {
          return tostring(fallback(service.metadata.annotations[AddressKey], service.spec.loadBalancerIP))
        }

        // The IP addresses that the Service's load balancer has.
        var AssignedAddresses = func(service KubeService) []any {
          return map_extract(toSlice(service.status.loadBalancer.ingress), "ip")
        }

        var Family = func(address string) string {
          return map[bool]string{true: "IPv6", false: "IPv4"}[address contains ":"]
        }

        // The ipFamilies for the configured `spec` and an address or "". `current` has those of the existing Service.
        var Families = func(spec map[string]any, address string, current []any) []any {
          families, isSingle := toSlice(spec["ipFamilies"]), spec["ipFamilyPolicy"] == "SingleStack"
          if isSingle and families {
            families = families[:1]
          }
          if address != "" {
            first := []any{Family(address)}
            if current contains Family(address) and not isSingle {
              first = []any{current[0]}
            }
            families = unique(append(first, families...))[:max(1, len(families))]
          }
          // The API server lets only SingleStack drop the second family.
          if families and len(current) == 2 and families[0] == current[0] and not isSingle {
            return current
          }
          return families
        }

        // Changes `spec` and `annotations`. MetalLB rejects a Service with both loadBalancerIP and its annotation.
        // The Gateway's other addresses leave such an annotation, because they have Services of their own.
        var RequestAddress = func(
          gateway GatewayObject, address string, existing KubeService, spec, annotations map[string]any,
        ) {
          others := map_extract(toSlice(gateway.spec.addresses), "value") | reject(each => each == address)
          others = others | reject(each => AssignedAddresses(existing) contains each)
          spec["loadBalancerIP"] = address
          for key in keys(annotations) | filter(each => regex_search(each, requestingKeys)) {
            listed := regexp(`[^,\s]+`).FindAll(tostring(annotations[key]), -1)
            own := listed | reject(each => others contains each)
            if not own {
              annotations[key] = nil
            } else if len(own) < len(listed) {
              annotations[key] = join(own, ",")
            }
            if own | filter(each => toLower(each) == toLower(address)) {
              spec["loadBalancerIP"], annotations[AddressKey] = nil, address
            }
          }
        }
      %%}
