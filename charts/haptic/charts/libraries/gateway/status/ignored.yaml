# Events for the settings of a Gateway or ListenerSet that have no effect.
templateSnippets:
  util-gateway-ignored:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-listener-options" for OptionProblem -%}
      {%- import "util-gateway-parameters" for IsReservedKey -%}
      {%- import "util-gateway-port-options" for AnnotationProblem -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for Sockets -%}
      {%- import "util-gateway-service-settings" for SettingsOfService -%}
      {%- import "util-gateway-unknown-fields" for ReportUnknownFields, UnknownFields -%}
      {%%
        // Annotations that other implementations copy from a Gateway to its Service.
        const balancerKeys = `(?i)load-?balancer|^service\.[\w.]*kubernetes\.io/|metallb|lb-?ipam|kube-vip|purelb`
        const providerKeys = `((istio|gke|azure)\.io|(google|oraclecloud|civo|tailscale)\.com)/`

        var warn = func(object KubeObject, field string, advice string) {
          recordEvent(object, "UnsupportedField", abbreviate(field, 700) + " has no effect. " + advice)
        }

        var warnOfTLS = func(owner GatewayObject, listener Listener, tls ListenerTLS) {
          suffix := " of the listener " + listener.name
          keysByProblem := map[string][]string{}
          for key, value := range to_str_map(tls.options) {
            if problem := OptionProblem(listener.mode, key, value); problem != "" {
              keysByProblem[problem] = append(keysByProblem[problem], key)
            }
          }
          for problem, names := range keysByProblem {
            advice := fallback(listener.rejected.message, problem) + "."
            warn(owner, "tls.options (" + join(names, ", ") + ")" + suffix, advice)
          }
          if listener.mode == "Passthrough" and tls.certificateRefs {
            warn(owner, "tls.certificateRefs" + suffix, "Remove it, or set tls.mode to Terminate.")
          }
          if listener.skipsValidation {
            const advice = "Only HTTPS listeners check client certificates. Use Passthrough, and let the pod check."
            warn(owner, "For the listener " + listener.name + ", the Gateway's spec.tls.frontend", advice)
          }
        }

        // `parent` is the resolved form of `owner`, which is the Gateway or one of its ListenerSets.
        var WarnOfListenerFields = func(owner GatewayObject, parent ListenerOwner) {
          // An address's scope has an Event of its own.
          unknown := UnknownFields(owner) | reject(each => each.Closes and hasPrefix(each.Path, "spec.addresses["))
          ReportUnknownFields(owner, unknown)
          for key in keys(owner.metadata.annotations) {
            if problem := AnnotationProblem(owner, key); problem != "" {
              warn(owner, "An entry of the annotation " + key, problem + ".")
            }
          }
          for position, listener := range parent.listeners {
            warnOfTLS(owner, listener, owner.spec.listeners[position].tls)
          }
        }

        // Warns of the annotations and labels that do not reach the Gateway's Service.
        var warnOfInfrastructure = func(gateway GatewayObject) {
          infrastructure, service := gateway.spec.infrastructure, SettingsOfService(gateway, "", nil)
          for key, value := range gateway.metadata.annotations {
            if regex_search(key, balancerKeys + "|" + providerKeys) and service.Annotations[key] != value {
              warn(gateway, "The annotation " + key, "The Service takes only spec.infrastructure.annotations.")
            }
          }
          if infrastructure and not extraContext.gateway.service.enabled {
            warn(gateway, "spec.infrastructure", "This installation creates no Services for Gateways.")
            return
          }
          for field, applied := range map[string]any{"annotations": service.Annotations, "labels": service.Labels} {
            for key, value := range infrastructure[field] {
              yields := hasSuffix(key, "/load-balancer-source-ranges") and service.Spec["loadBalancerSourceRanges"]
              if applied[key] != value or yields or field == "labels" and IsReservedKey(key) {
                const advice = "The key is reserved, or parameters or extraContext.gateway.service override it."
                warn(gateway, key + " in spec.infrastructure." + field, advice)
              }
            }
          }
        }

        // Warns of the Gateway's own settings, and of those of its listeners.
        var WarnOfGatewayFields = func(gateway GatewayObject, parent ListenerOwner) {
          WarnOfListenerFields(gateway, parent)
          warnOfInfrastructure(gateway)
          if problem := parent.gateway.rejected; problem.reason == "UnsupportedAddress" {
            recordEvent(gateway, problem.reason, problem.message)
          }
          if fallback(gateway.spec.defaultScope, "None") != "None" {
            warn(gateway, "spec.defaultScope", "Name the Gateway in the parentRefs of each route.")
          }
          isHTTPS := map[int]bool{}
          for socket in Sockets(parent.key) | filter(each => each.mode == "HTTPS") {
            isHTTPS[socket.port] = true
          }
          for _, override := range gateway.spec.tls.frontend.perPort {
            if override.tls.validation and not isHTTPS[toint(override.port)] {
              warn(gateway, "spec.tls.frontend.perPort for " + tostring(override.port), "It has no HTTPS listener.")
            }
          }
        }
      %%}
