# The binds and rules that the frontends of frontends.yaml and of the shared address are built from.
# maps.yaml has the formats of the entries that they look up.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-frontends:
    requires: []
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-optional-maps" for MapPath %}
      {% import "util-port-tls" for TLSOptions %}
      {% import "util-ports" for OffloadPrefix, Port %}
      {% import "util-quic-bind" for QuicBind %}
      {% import "util-reason" for Reason %}
      {% import "util-route-phases" for ClientKey %}
      {% import "util-session-tickets" for WithTicketOption %}
      {%%
        // The listener has changed to TLS, and its bind waits for the reload.
        const AwaitsTLS = "!{ ssl_fc } { var(txn.gateway_listener) -m sub :tls }"

        var tlsOptions = func(bind Port, alpn string) string {
          if not bind.crtList {
            return ""
          }
          options := TLSOptions(bind, incremental_ranked_text_fragment("routes", bind.crtList))
          return " " + WithTicketOption(options) + " " + alpn
        }
      %%}

      {# QUIC needs no relay on a port that HTTPS shares with TLS listeners, because those are TCP only. #}
      {% macro Binds(binds []Port, alpn string, withQuic bool) %}
          {% for bind in binds %}
          {% options := tlsOptions(bind, alpn) + " # haptic:no-guard" %}
          {# The relay cannot see its end while its buffer is full, so the kernel drops a client that never reads. #}
          {% if bind.hasRelay %}
          {% options = " tcp-ut " + extraContext.timeouts.tunnel + options %}
          {% end %}
          {% if bind.isOffloaded %}
          {{ Bind(toint(bind.port)) }} name {{ OffloadPrefix }}{{ bind.port }}{{ options }}
          {% else if not bind.relay %}
          {{ Bind(toint(bind.port)) }} name {{ bind.port }}{{ options }}
          {% end %}
          {# After a port's last TLS listener is gone, the old worker still relays the connections that it accepted. #}
          {% if bind.socket %}
          {% socket := InternalSocket(bind.socket) %}
          bind {{ socket }} name {% if not bind.relay %}relay-{% end %}{{ bind.port }} accept-proxy{{ options }}
          {% end %}
          {% if withQuic and bind.crtList %}
      {{ QuicBind(toint(bind.port), "quic-" + bind.port, strip(replace(options, alpn, "alpn h3"))) }}
          {% end %}
          {% end %}
      {{ render "frontend-connection" }}
          tcp-request session set-var(sess.gateway_port) so_name,field(-1,-)
      {% end %}

      {# Sets a variable to the entry of the most specific hostname below `parent`. `only` is "" or " ACL". #}
      {% macro LookUpHost(rule string, variable string, host string, parent string, only string) %}
          {% set := sprintf("%s set-var(%s) %s,concat(|,%s)", rule, variable, host, parent) %}
          {{ set }},map_str({{ MapPath("gateway-hosts") }}){% if only %} if{{ only }}{% end %}
          {{ set }},map_end({{ MapPath("gateway-wildcards") }}) if{{ only }} !{ var({{ variable }}) -m found }
      {%- end %}

      {# Sets txn.gateway_listener to the entry for the host and the port. `rule` is the keyword of the rules. #}
      {% macro SelectListener(rule string) %}
      {{ LookUpHost(rule, "txn.gateway_listener", "var(txn.host,-)", "sess.gateway_port", "") }}
          {{ rule }} set-var(txn.gateway_listener_id) var(txn.gateway_listener),field(1,:)
      {%- end %}

      {# A bind gets other CAs only with a reload, but the listener's entry has them at once. So no bind is a guard. #}
      {% macro RememberClientCAs(binds []Port) %}
          {% for bind in binds | filter(each => each.requiredCAs) %}
          {% isPort := sprintf("{ var(sess.gateway_port) -m str %s }", bind.port) %}
          tcp-request session set-var(sess.client_cas) str({{ bind.requiredCAs }}) if {{ isPort }} # haptic:no-guard
          {% end %}
          {% if binds | filter(each => each.requiredCAs) %}
          {% const isResumed = "{ ssl_fc_is_resumed } { var(sess.client_cas) -m found }" %}
          # A resumed session is not verified again, so its certificate may have expired.
          tcp-request session set-var(sess.resumed) date,utime(%y%m%d%H%M%SZ) if {{ isResumed }} # haptic:no-guard
          {% end %}
          {# Always present: as a new guard, it would hold back all new routes until the first CA's reload. #}
          tcp-request session reject if { var(sess.resumed) -m found } { ssl_c_notafter,strcmp(sess.resumed) lt 0 }
      {% end %}

      {# Answers 503 if the listener requires other client CAs than its bind has loaded, and Lua cannot check them. #}
      {% macro CheckClientCAs() %}
          http-request set-var(txn.unchecked_client_cas,ifnotempty) var(txn.gateway_listener),field(5,:) if { ssl_fc }
          acl has_unchecked_cas var(txn.unchecked_client_cas) -m found
          acl has_loaded_cas var(sess.client_cas),strcmp(txn.unchecked_client_cas) eq 0
          http-request lua.check_client_cas if has_unchecked_cas !has_loaded_cas
          http-request deny deny_status 503 if has_unchecked_cas !has_loaded_cas {{ Reason("reload_pending") }}
      {%- end %}

      {# Sets txn.path_match for the listener in txn.gateway_listener_id. #}
      {% macro MatchRoute(only string) %}
          {% if rules := render "gateway-run-listener-filters"; strip(rules) != "" %}
      {{ rules }}
          {% end %}
      {{ LookUpHost("http-request", "txn.gateway_scope", "var(txn.host,-)", "txn.gateway_listener_id", only) }}
          {% paths, match := MapPath("gateway-paths"), "http-request set-var(txn.path_match)" %}
          {% exact := "str(=),concat(,txn.gateway_scope),concat(,txn.path)" %}
          {% prefix := "var(txn.gateway_scope),concat(,txn.path,/)" %}
          {% const needsLua = "BACKEND:internal_error:unmatched" -%}
          # The first lookup that matches stores the route in txn.path_match, as BACKEND:backend:id:flags:steps.
          acl routed var(txn.path_match) -m found
          {% if extraContext.nativeSteps %}
      {{ render "gateway-native-match" }}
          {% end %}
          {% store := "(" + paths + "),set-var(txn.path_match) -m found" %}
          {% ifGRPC := "var(txn.grpc),iif(=,=),concat(,txn.gateway_scope)" %}
          {% longest := ifGRPC + ",bytes(1),concat(,txn.path,/),map_beg_key(" + paths + ")" %}
          acl haptic_finds_route {{ ifGRPC }},concat(,txn.path),regsub(^,grpc|),map_str{{ store }}
          acl haptic_finds_route {{ exact }},map_str{{ store }}
          acl haptic_finds_route {{ longest }},regsub(^,grpc|),map_str{{ store }}
          acl haptic_finds_route {{ prefix }},map_beg{{ store }}
          # Lua matches methods, other headers, query parameters and regular expressions.
          {{ match }} str({{ needsLua }}) if{{ only }} !routed !haptic_finds_route { var(txn.gateway_scope) -m found }
          http-request lua.gateway_match if{{ only }} { var(txn.path_match) -m str {{ needsLua }} }
      {%- end %}

      {# Finds the TLSRoute or TCPRoute of a connection, runs its steps and chooses its backend. #}
      {% macro RouteStream() %}
      {{ LookUpHost("tcp-request content", "txn.path_match", "var(txn.host,-)", "txn.gateway_listener_id", "") }}
          acl has_steps var(txn.policy) -m found
          tcp-request content set-var(txn.backend_name) var(txn.path_match),field(2,:)
          tcp-request content set-var(txn.route_id) var(txn.path_match),field(3,:)
          tcp-request content set-var(txn.policy,ifnotempty) var(txn.path_match),field(5,:)
          tcp-request content set-var(txn.route_state) var(txn.path_match),field(6,:) if has_steps
          # ---- 2. Run the steps ----
          # lua.route_access enforces allow and deny lists (maps/address-lists.map). A rejection sets txn.route_state.
          tcp-request content set-var(txn.client_key) {{ ClientKey }} if has_steps
          tcp-request content lua.route_access if { var(txn.route_state) -m beg a }
          tcp-request content lua.route_filters if { var(txn.route_state) -m beg f }
          tcp-request content reject if { var(txn.route_state) -m found }
          # ---- 3. Choose the backend ----
          acl is_closed var(txn.backend_name,internal_error) -m str internal_error service_unavailable
          tcp-request content reject if is_closed
      {{ render "frontend-tcp-overload" }}
          use_backend %[var(txn.backend_name)]
      {%- end %}
