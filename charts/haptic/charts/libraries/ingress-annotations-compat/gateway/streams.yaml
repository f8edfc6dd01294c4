# Closes a TLSRoute or TCPRoute that has a guard for HTTP, because a connection can be checked only by its address.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # It comes last, so that it sees the steps of all hooks.
  # Inherits: object, route
  gateway-route-zzz-streams:
    template: |
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-route-filters" for GuardsOfStream, ReadSteps -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if not IsStreamRoute(object) or route.closed {
          return
        }
        guards := GuardsOfStream(tostring(route.firstSteps) + tostring(route.policy) + tostring(route.lastSteps))
        addressSteps := []string{"allow", "deny", "client_list"}
        unenforceable := ReadSteps(join(guards, "")) | reject(step => addressSteps contains step.Name)
        if unenforceable {
          route.closed = true
          problem := "The access check " + unenforceable[0].Name + " cannot be enforced on a " + object.kind
          recordEvent(object, "UnsupportedGuard", problem + ", so it accepts no connections.")
        }
      -%%}
