# spec.addresses[].routability. An entry with the value Cluster gets a ClusterIP Service.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-routability:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-service-records" -%}
      {%%
        // Marks a Service that is a ClusterIP only because of its entry.
        const RoutabilityKey = "haproxy-haptic.org/routability"
        // Gateway API requires support for this value, which promises nothing.
        const SentinelRoutability = "testing.x-k8s.io/sentinel"

        // The routability of an entry of spec.addresses, or "". A user who lists it in knownFields implements it.
        var Routability = func(gateway GatewayObject, position int) string {
          addresses := toSlice(gateway.spec.addresses)
          if position >= len(addresses) or extraContext.gateway.knownFields.address.routability {
            return ""
          }
          return tostring(addresses[position].routability)
        }

        // Unsupported values count too, so that a mistake never makes a Service public.
        var IsRestricted = func(routability string) bool {
          return routability != "" and routability != SentinelRoutability
        }

        // Whether a Service with this spec can be reached only from inside the cluster.
        var IsClusterOnly = func(spec ServiceSpec) bool {
          return spec["type"] == "ClusterIP" and not spec.externalIPs
        }
      %%}

  util-gateway-scoped-settings:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-routability" -%}
      {%- import "util-gateway-service-addresses" for AddressKey -%}
      {%- import "util-gateway-service-names" for GatewayService, GatewayServices -%}
      {%- import "util-gateway-service-settings" for ServiceSettings, SettingsOfService -%}
      {%%
        const exposingFields = `^(external|loadBalancer|allocateLoadBalancer|healthCheckNodePort)`
        // Some controllers create a load balancer for an annotated Service of any type.
        const exposingAnnotations = `(?i)load-?balancer`

        var omitMatching = func(entries map[string]any, pattern string) map[string]any {
          kept := map[string]any{}
          for key in keys(entries) | reject(each => regex_search(each, pattern)) {
            kept[key] = entries[key]
          }
          return kept
        }

        // Whether the Service with this name belongs to an entry that must not be public.
        var hasRestrictedEntry = func(gateway GatewayObject, name string) bool {
          if toSlice(gateway.spec.addresses) | filter(each => not isNil(each.routability)) {
            for position, service := range GatewayServices(gateway) {
              if service.Name == name {
                return IsRestricted(Routability(gateway, position))
              }
            }
          }
          return false
        }

        // The settings of a Service with the routability of its entry applied. An existing load balancer is kept.
        var ScopedSettings = func(gateway GatewayObject, service GatewayService) ServiceSettings {
          existing := service.Existing
          settings := SettingsOfService(gateway, service.Address, existing)
          if not hasRestrictedEntry(gateway, service.Name) {
            return settings
          }
          spec, annotations := settings.Spec, settings.Annotations
          mayRestrict := isNil(existing) or existing.spec["type"] == "ClusterIP"
          if existing.metadata.annotations[RoutabilityKey] or mayRestrict and not IsClusterOnly(spec) {
            spec, annotations = omitMatching(spec, exposingFields), omitMatching(annotations, exposingAnnotations)
            spec["type"], annotations[RoutabilityKey] = "ClusterIP", "Cluster"
            if service.Address != "" {
              annotations[AddressKey] = service.Address
            }
          }
          // The field is immutable.
          if service.Address != "" and (isNil(existing) or existing.spec.clusterIP == service.Address) {
            spec["clusterIP"] = service.Address
          }
          return ServiceSettings{settings.Labels, annotations, spec, settings.Kept}
        }
      %%}
