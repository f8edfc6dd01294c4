# Events for the settings of a route that do not do what their author may expect.
templateSnippets:
  util-gateway-route-fields:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // Envoy's %NAME_WITH_UNDERSCORES%, %NAME(ARGUMENT)% and a few single words. Percent-encoding does not match.
        const envoyVariable = `%([A-Z]{3,}(_[A-Z\d]+)+|[A-Z][A-Z_\d]{2,}\(.*\)|HOSTNAME|PROTOCOL|DURATION)(:\d+)?%`
        const haproxySample = `%\[[a-z].*\]`
        const nginxVariable = `\$\{?(remote_addr|host|scheme|request_(id|uri)|proxy_add_x_forwarded_for|http_\w+)\b`

        // The names of the headers whose values look like another proxy's variables.
        var headersWithVariables = func(filters []RouteFilter) []string {
          names := []string{}
          for _, each := range filters {
            var modifier HeaderModifier = fallback(each.requestHeaderModifier, each.responseHeaderModifier)
            for header in append(modifier.set, modifier.add...) {
              value := header.value
              mayHaveOne := value contains "%" or value contains "$"
              if mayHaveOne and regex_search(value, envoyVariable + "|" + haproxySample + "|" + nginxVariable) {
                names = append(names, header.name)
              }
            }
          }
          return names
        }

        // Warns of header values that look like variables, and of spec.useDefaultGateways.
        var WarnOfRouteFields = func(route RouteObject) {
          names := []string{}
          for _, rule := range route.spec.rules {
            names = append(names, headersWithVariables(rule.filters)...)
            for _, ref := range rule.backendRefs {
              names = append(names, headersWithVariables(ref.filters)...)
            }
          }
          // A value may be a credential, so the message leaves it out.
          if names {
            const format = "Header filters have no variables, so the value of %s is sent as written. " +
              "Remove it unless that is intended. Pods get the client's address in X-Forwarded-For."
            recordEvent(route, "UnsupportedField", sprintf(format, abbreviate(join(unique(names), ", "), 500)))
          }
          if fallback(route.spec.useDefaultGateways, "None") != "None" {
            const advice = "Name each Gateway in spec.parentRefs."
            recordEvent(route, "UnsupportedField", "spec.useDefaultGateways has no effect. " + advice)
          }
        }
      %%}
