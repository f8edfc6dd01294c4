# Reads the addresses behind a Service port from its EndpointSlices.
templateSnippets:
  util-endpoints:
    template: |
      {%- import "util-names" for IsIP -%}
      {%- import "util-services" for IsExternalHost, ServicePort -%}
      {%%
        // The states of an endpoint, from worst to best. A draining one is terminating, but still serves.
        const Unready = 0
        const Draining = 1
        const Ready = 2

        type Endpoint struct {
          Address string
          Port, State int
          // Nil unless the watch keeps them, as with zone-aware routing.
          Hints any
        }

        // Kubernetes defines a missing "ready" as true.
        var stateOf = func(conditions resources.endpointSlices.EndpointsConditions) int {
          ready := conditions.ready | fallback(true)
          if conditions.terminating {
            if conditions.serving | fallback(ready) {
              return Draining
            }
          } else if ready {
            return Ready
          }
          return Unready
        }

        var isTCP = func(slicePort resources.endpointSlices.Ports) bool {
          return slicePort.protocol == nil or slicePort.protocol == "TCP"
        }

        var isNamedByAnySlice = func(port ServicePort) bool {
          metadata := port.Service.metadata
          for slice in resources.endpointSlices.Fetch(metadata.namespace, metadata.name) {
            for slicePort in slice.ports {
              if slice.endpoints and slicePort.name == port.Name and isTCP(slicePort) {
                return true
              }
            }
          }
          return false
        }

        // Whether a slice without the port's name serves its numeric targetPort. Slices keep a port's old name for a
        // moment after it is renamed, and hand-written ones often have no name.
        var servesTarget = func(slice resources.endpointSlices.T, port ServicePort) bool {
          portNames := []string{}
          for servicePort in port.Service.spec.ports {
            hasNamedTarget := servicePort.targetPort and not isdigit(tostring(servicePort.targetPort))
            if servicePort.name == port.Name and hasNamedTarget {
              return false
            }
            portNames = append(portNames, tostring(servicePort.name))
          }
          // With a selector, a slice without ports has the pods that lack every named target port.
          fits := not port.Service.spec.selector and not slice.ports
          for slicePort in slice.ports {
            if isTCP(slicePort) and slicePort.port == port.Target and portNames not contains tostring(slicePort.name) {
              fits = true
            }
          }
          // Only Kubernetes' own slices lag. Beside a slice with the port's name, any other was left out on purpose.
          manager := dig_string(slice, "", "metadata", "labels", "endpointslice.kubernetes.io/managed-by")
          mayLag := port.Service.spec.selector and manager == "endpointslice-controller.k8s.io"
          return fits and (mayLag or not isNamedByAnySlice(port))
        }

        // The slice's port for a Service port, or 0. An entry without a number stands for all ports.
        var PortOf = func(slice resources.endpointSlices.T, port ServicePort) int {
          for slicePort in slice.ports {
            if slicePort.name == port.Name and isTCP(slicePort) {
              return slicePort | dig("port") | fallback(port.Target) | toint()
            }
          }
          if not port.Service.spec.ports or servesTarget(slice, port) {
            return port.Target
          }
          return 0
        }

        // A pod can be in several slices at once. The choice must not depend on their order.
        var isBetter = func(endpoint Endpoint, other Endpoint) bool {
          if endpoint.State != other.State {
            return endpoint.State > other.State
          }
          return endpoint.Address + ":" + endpoint.Port < other.Address + ":" + other.Port
        }

        // Adds the usable endpoints of a slice. Each is named after its pod, or else after its address and port.
        var AddEndpoints = func(endpoints map[string]Endpoint, slice resources.endpointSlices.T, port int) {
          for entry in slice.endpoints {
            if not entry.addresses {
              continue
            }
            // The addresses of one endpoint are interchangeable.
            address := trimSuffix(tostring(entry.addresses[0]), ".")
            if slice.addressType == "FQDN" {
              if not (extraContext.externalName.enabled and IsExternalHost(address)) {
                continue
              }
            } else if not IsIP(address) {
              continue
            }
            name := entry | dig_string("", "targetRef", "name")
            if len(name) > 253 or not regex_search(name, `^[a-z0-9][-a-z0-9.]*$`) {
              name = replace(address, ":", "_") + "_" + port
            }
            endpoint := Endpoint{address, port, stateOf(entry.conditions), dig(entry, "hints")}
            if other, seen := endpoints[name]; not seen or isBetter(endpoint, other) {
              endpoints[name] = endpoint
            }
          }
        }

        // The endpoints of a Service port by server name, from the first address family that has any.
        var Endpoints = func(port ServicePort) map[string]Endpoint {
          service := port.Service
          endpoints := map[string]Endpoint{}
          if dig_string(service, "", "spec", "type") == "ExternalName" {
            // Slices left over from an earlier Service type are ignored.
            endpoints["external"] = Endpoint{trimSuffix(service.spec.externalName, "."), port.Target, Ready, nil}
            return endpoints
          }
          slices := resources.endpointSlices.Fetch(service.metadata.namespace, service.metadata.name)
          for family in append(toStringSlice(service.spec.ipFamilies), "IPv4", "IPv6", "FQDN") {
            for slice in slices {
              number := PortOf(slice, port)
              if dig_string(slice, "IPv4", "addressType") == family and number > 0 and number < 65536 {
                AddEndpoints(endpoints, slice, number)
              }
            }
            if endpoints {
              break
            }
          }
          return endpoints
        }
      %%}
