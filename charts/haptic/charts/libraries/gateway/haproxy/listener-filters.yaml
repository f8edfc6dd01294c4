# Runs a listener's filters before the route is matched. The script and the rules exist only while a listener has any.
# Its entry (see maps.yaml) has the id ID-filtered, whose only route answers 503. A request gets the real id once it
# has passed the filters, so a worker without these rules serves nothing on that listener.
#
# Gateway API 1.7 runs a listener's filters before the route is matched, also for a request that matches none. Route
# steps run after the match. Maps change before a pending reload, so a worker can get a listener with filters before it
# has the rules that run them. The listener's entry therefore also holds its filters, encoded as a route, so that one
# operation changes both. Sign-in, the WAF and limits on concurrent requests depend on rules that run after the match,
# so they cannot be filters.
#
# Rejected alternatives:
# - Copying the filters into each route leaves a 404 unguarded, and an auth service's header could not choose the route.
# - With a second map from listener to steps, a listener could be active before its filters.
# - A phase that is always present saves one reload, but every installation pays for an experimental field.
templateSnippets:
  util-gateway-filtered-entry:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-conflicts" for UsesTLS -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-port-list" for SocketName -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route" for EncodeSharedRoute, Route -%}
      {%%
        // It precedes the rank of the plain entry, which a user's copy of a snippet may publish too.
        const rank = "-"
        const pendingScope = "haptic_filters_pending"

        // Publishes the listener's entry with its filters, and the route that answers 503 until they have run.
        var PublishFilteredEntry = func(gateway GatewayState, listener Listener, filters Route) {
          id, socket := listener.id + "-filtered", tostring(listener.podPort)
          relay, tls := "", ""
          if gateway.isShared {
            socket = tostring(extraContext.ports[toLower(listener.mode)]) + "-" + gateway.key
          } else if UsesTLS(listener) {
            relay, tls = SocketName(listener.mode, listener.podPort), "tls"
          }
          fields := []string{id, tostring(listener.port), relay, tls, tostring(listener.requiredCAs)}
          HostEntry(listener.hostname, socket, join(fields, ":") + ":" + EncodeSharedRoute(filters), rank)
          if hasPrefix(listener.mode, "HTTP") {
            HostEntry(listener.hostname, id, pendingScope, rank)
            MapEntry("gateway-paths.map", pendingScope + "/", "BACKEND:haptic-reload-pending:unmatched", rank)
            shared.Publish("gateway-has-filters", "any", true)
          }
        }
      %%}

  global-settings-520-gateway-filters:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%%-
        if incremental_value_count("routes", "gateway-has-filters") > 0 {
          show LoadLua("gateway-filters.lua", render "gateway-filters.lua")
        }
      -%%}

  # The rules only open a listener that is closed without them, so other routes need not wait for their reload.
  gateway-run-listener-filters:
    template: |
      {% import "util-route-phases" for ClientKey %}
      {% if incremental_value_count("routes", "gateway-has-filters") > 0 %}
          {% const noGuard = " # haptic:no-guard" -%}
          {% wait := "wait-for-body time " + extraContext.timeouts.client + " at-least 1" %}
          # The listener's filters run like the guards of a route. A rejected request skips to stage 3, which answers.
          acl haptic_is_filtered var(txn.gateway_listener_id) -m end filtered{{ noGuard }}
          acl haptic_has_client {{ ClientKey }},set-var(txn.client_key) -m found{{ noGuard }}
          http-request lua.gateway_begin_filters if haptic_is_filtered haptic_has_client{{ noGuard }}
          http-request lua.route_prepare if { var(txn.route_state) -m beg p }{{ noGuard }}
          http-request {{ wait }} if { var(txn.sends_continue) -m found }{{ noGuard }}
          http-request lua.route_access if { var(txn.route_state) -m beg a }{{ noGuard }}
          http-request lua.gateway_end_filters if { var(txn.route_state) -m str e }{{ noGuard }}
          http-request allow if { var(txn.route_state) -m found }{{ noGuard }}
      {% end %}
