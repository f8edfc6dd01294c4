# Which parts of a Gateway an unknown field closes.
templateSnippets:
  util-gateway-closed:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-routability" for IsClusterOnly, SentinelRoutability -%}
      {%- import "util-gateway-scoped-settings" for ScopedSettings -%}
      {%- import "util-gateway-service-names" for GatewayService, GatewayServices -%}
      {%- import "util-gateway-service-settings" for SettingsOfService -%}
      {%- import "util-gateway-unknown-fields" -%}
      {%%
        // The unknown fields of a Gateway or ListenerSet, and those that it inherits.
        var UnknownFieldsOfListeners = func(gateway GatewayObject, owner GatewayObject) []UnknownField {
          fields := UnknownFields(owner)
          if owner.kind != "Gateway" {
            fields = append(fields, UnknownGatewayFields(gateway)...)
          }
          if class := resources.gatewayClasses.GetSingle(gateway.spec.gatewayClassName); not isNil(class) {
            fields = append(fields, UnknownFields(class)...)
          }
          return fields
        }

        // The part of spec.tls.frontend that applies to a port.
        var frontendPath = func(gateway GatewayObject, port int) string {
          path := "spec.tls.frontend.default."
          for i, override := range toSlice(gateway.spec.tls.frontend.perPort) {
            if override.port == port {
              path = "spec.tls.frontend.perPort[" + i + "]."
            }
          }
          return path
        }

        // Whether an unknown field concerns the listener at this position of its owner.
        var covers = func(field UnknownField, gateway GatewayObject, listener Listener, position int) bool {
          isHTTPS := listener.mode == "HTTPS" or listener.isOffloaded
          switch {
          case regex_search(field.Path, `^spec\.(addresses\[|tls\.backend\.)`):
            return false
          case regex_search(field.Path, `^spec\.tls\.frontend\.(default\.|perPort\[)`):
            return isHTTPS and hasPrefix(field.Path, frontendPath(gateway, listener.port))
          case regex_search(field.Path, `(?i)^spec\.\w*tls`):
            return isHTTPS or listener.mode == "Terminate"
          }
          return AppliesToItem(field, "listeners", position)
        }

        // Why the listener at this position of its owner is closed, or "".
        var ListenerClosure = func(
          fields []UnknownField, gateway GatewayObject, listener Listener, position int,
        ) string {
          return ClosingMessage(fields | filter(each => covers(each, gateway, listener, position)))
        }

        // A problem if spec.tls.backend has an unknown field that may be a protection.
        var BackendTLSProblem = func(gateway GatewayObject) Fault {
          fields := UnknownGatewayFields(gateway) | filter(each => hasPrefix(each.Path, "spec.tls.backend."))
          if message := ClosingMessage(fields); message != "" {
            return Problem("UnsupportedValue", message)
          }
          return nil
        }

        // What the user must do before a Service is only a cluster IP, or "".
        var clusterAdvice = func(gateway GatewayObject, service GatewayService) string {
          const advice = "Set the Service's spec.type to ClusterIP in the Gateway's parameters"
          if not extraContext.gateway.service.enabled {
            return "It needs extraContext.gateway.service.enabled"
          } else if IsClusterOnly(SettingsOfService(gateway, service.Address, service.Existing).Spec) {
            return ""
          }
          // A user's copy of these snippets may ignore the field.
          for name in []string{"util-gateway-services", "gateway-resources-200-services"} {
            if replacedSnippets contains name {
              return advice
            }
          }
          if not IsClusterOnly(ScopedSettings(gateway, service).Spec) {
            return advice + ", or delete the Service " + service.Name
          }
          return ""
        }

        // A problem if an address may be more public than it asks to be.
        // known.yaml omits routability, so that listing it there leaves it to the user's own templates.
        var AddressScopeProblem = func(gateway GatewayObject) Fault {
          for field in UnknownGatewayFields(gateway) | filter(each => hasPrefix(each.Path, "spec.addresses[")) {
            entry := regexp(`\[(\d+)\]\.routability$`).FindSubmatch(field.Path)
            if entry and field.Value == "Cluster" {
              if advice := clusterAdvice(gateway, GatewayServices(gateway)[toint(entry[1])]); advice != "" {
                message := field.Path + " is Cluster, but the address may be public. " + advice
                return Problem("UnsupportedAddress", message)
              }
            } else if field.Closes and not (entry and field.Value == SentinelRoutability) {
              return Problem("UnsupportedAddress", ClosingMessage([]UnknownField{field}))
            }
          }
          return nil
        }
      %%}
