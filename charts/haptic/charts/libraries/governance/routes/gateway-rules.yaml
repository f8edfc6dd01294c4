# Describes one rule of a Gateway API route, with its listener, policies and filters, as a GovernedRoute.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-governance-gateway-rules:
    template: |
      {%- import "util-gateway-attach" for Attachment, Parents -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-governance-route" for AddLayer, DescribeRoute, GovernedRoute -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        var headerSettings = func(side string, modifier HeaderModifier) map[string]any {
          return map[string]any{
            side + "-set-header": modifier.set | map(each => []any{each.name, each.value}),
            side + "-add-header": modifier.add | map(each => []any{each.name, each.value}),
            side + "-remove-header": modifier.remove,
          }
        }

        // The settings that have the filter's effect, or else its type as a key.
        var filterSettings = func(routeFilter RouteFilter, namespace string) map[string]any {
          switch routeFilter["type"] {
          case "RequestHeaderModifier":
            return headerSettings("request", routeFilter.requestHeaderModifier)
          case "ResponseHeaderModifier":
            return headerSettings("response", routeFilter.responseHeaderModifier)
          case "ExternalAuth":
            auth := routeFilter.externalAuth
            host := sprint(auth.backendRef.name, ".", fallback(auth.backendRef.namespace, namespace), ".svc")
            url := sprintf("%s://%s:%v", toLower(auth.protocol), host, auth.backendRef.port) + tostring(auth.http.path)
            return map[string]any{"auth-url": url}
          }
          return map[string]any{routeFilter["type"]: true}
        }

        var isPlain = func(listener Listener) bool {
          return listener.mode == "HTTP" or listener.mode == "TCP"
        }

        // The hostnames that the route has on any listener with TLS.
        var HostsWithTLS = func(object RouteObject) []string {
          secure := Parents(object) | flat_map(parent => parent.Attachments) | reject(each => isPlain(each.Listener))
          return secure | flat_map(each => each.Hostnames)
        }

        // The hooks in gateway.yaml have left the rule's annotations and policies in `route`.
        var DescribeRule = func(attachment Attachment, rule RouteRule, route RouteView) GovernedRoute {
          object, listener := attachment.Route, attachment.Listener
          governed := DescribeRoute(object, route.governedAnnotations)
          governed.location = "spec.rules[" + split(route.id, "/")[3] + "]: "
          governed.rule, governed.listener = rule, listener
          governed.isPlainOnly, governed.isTLSOnly = isPlain(listener), not isPlain(listener)
          governed.isStream = IsStreamRoute(object)
          governed.isIdle = route.unresolved.reason == "PolicyNotFound"

          governed.layers = append(governed.layers, toSlice(route.governedPolicies)...)
          AddLayer(governed, map[string]any{"timeouts": rule.timeouts, "retry": not isNil(rule.retry)})
          AddLayer(governed, map[string]any{"sessionPersistence": not isNil(rule.sessionPersistence)})
          if listener.mode == "Passthrough" {
            AddLayer(governed, map[string]any{"ssl-passthrough": true})
          }
          if listener.clientCA != "" and not listener.insecureFallback {
            AddLayer(governed, map[string]any{"auth-tls-secret": attachment.Gateway.key})
          }
          // A backend's ExternalAuth does not cover all requests of the rule.
          ofBackends := rule.backendRefs | flat_map(ref => ref.filters) | reject(each => each["type"] == "ExternalAuth")
          for each in append(ofBackends, rule.filters...) {
            AddLayer(governed, filterSettings(each, object.metadata.namespace))
          }
          if governed.isPlainOnly and rule.filters | filter(each => each.requestRedirect.scheme == "https") {
            governed.isIdle, governed.layers = true, []map[string]any{{"https-redirect": true}}
          }
          return governed
        }
      %%}
