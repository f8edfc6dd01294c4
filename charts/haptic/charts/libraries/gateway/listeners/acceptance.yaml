# Decides whether a Gateway with an address of its own is accepted. shared-address.yaml decides for the others.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-acceptance:
    template: |
      {%- import "util-gateway" for ObjectKey, Problem -%}
      {%- import "util-gateway-closed" for AddressScopeProblem -%}
      {%- import "util-gateway-managed-class" for DeletedClassProblem -%}
      {%- import "util-gateway-parameters" for GatewayParameters -%}
      {%- import "util-gateway-ports" for FirstService -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-served-classes" for ServedClass -%}
      {%%
        // Parameters only configure Services, so a Gateway that needs no new one is served after losing them.
        // A user's copy of the Services' snippet may add one without them, unless the Gateway is rejected.
        var parametersRejection = func(gateway GatewayObject) Fault {
          var problem Fault = fallback(GatewayParameters(gateway).Problem, DeletedClassProblem(gateway))
          if not problem.isLost or replacedSnippets contains "gateway-resources-200-services" {
            return problem
          }
          if FirstService(gateway) or not extraContext.gateway.service.enabled and ServedClass(ObjectKey(gateway)) {
            return nil
          }
          return problem
        }

        // Why the Gateway is not accepted, or nil.
        var GatewayProblem = func(gateway GatewayObject) Fault {
          for _, address := range gateway.spec.addresses {
            if fallback(address["type"], "IPAddress") != "IPAddress" {
              return Problem("UnsupportedAddress", "spec.addresses supports only the type IPAddress")
            }
          }
          return fallback(parametersRejection(gateway), AddressScopeProblem(gateway))
        }
      %%}
