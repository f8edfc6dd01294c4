# Which Gateways and listeners may use the release's own address. The shared-address library serves them.
templateSnippets:
  util-gateway-shared-address:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Problem, SharedClassLabel, SharedClassName -%}
      {%- import "util-gateway-ports" for FirstService -%}
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-gateway-records" -%}
      {%%
        // Whether the Gateway names the shared address's class.
        // The class outlasts the library for a moment. Its label keeps its Gateways from getting load balancers then.
        var HasSharedClass = func(gateway resources.gateways.T) bool {
          name := tostring(gateway.spec.gatewayClassName)
          label := resources.gatewayClasses.GetSingle(name) | dig_string("", "metadata", "labels", SharedClassLabel)
          return name == SharedClassName() or label == "true"
        }

        // A Gateway that already has a Service of its own keeps it.
        var SharesAddress = func(gateway resources.gateways.T) bool {
          return HasSharedClass(gateway) and isNil(FirstService(gateway))
        }

        // Why the Gateway cannot use the shared address, or nil.
        var SharedGatewayProblem = func(gateway GatewayObject) Fault {
          if toSlice(extraContext | dig("sharedAddress", "namespaces")) not contains gateway.metadata.namespace {
            const problem = "This namespace may not use the shared address. "
            return Problem("NotAllowed", problem + "List it in the Helm value sharedAddress.namespaces.")
          }
          const advice = " cannot apply to the shared address. Remove it, or use another GatewayClass."
          if gateway.spec.addresses {
            return Problem("UnsupportedAddress", "spec.addresses" + advice)
          }
          if own := gateway.spec.infrastructure; own.annotations or own.labels or own.parametersRef {
            return Problem("InvalidParameters", "spec.infrastructure" + advice)
          }
          var class any = resources.gatewayClasses.GetSingle(gateway.spec.gatewayClassName)
          if class.spec.parametersRef and class.spec.parametersRef.kind != "HAProxyTemplateConfig" {
            return Problem("InvalidParameters", "spec.parametersRef of the GatewayClass" + advice)
          }
          if gateway.spec.tls.frontend {
            return Problem("Invalid", "spec.tls.frontend" + advice)
          }
          return nil
        }

        // Why the shared address cannot serve the listener, or nil.
        var SharedListenerProblem = func(listener Listener) Fault {
          plain, secure := toint(extraContext.publicPorts.http), toint(extraContext.publicPorts.https)
          message := sprintf("The shared address has only HTTP on port %d and HTTPS on port %d", plain, secure)
          ports := map[string]int{"HTTP": plain, "HTTPS": secure}
          if ports not contains listener.mode {
            return Problem("UnsupportedProtocol", message)
          }
          if ports[listener.mode] != PublicPort(listener.port) {
            return Problem("PortUnavailable", message)
          }
          return nil
        }
      %%}
