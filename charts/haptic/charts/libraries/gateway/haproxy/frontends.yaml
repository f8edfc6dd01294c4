# All Gateways share four frontends. A bind is named after its pod port, which identifies the Gateway and its port.
# The QUIC bind of a port is named quic-PORT, and an offloaded one haptic-offload-PORT.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # Lists the frontends that accept clients.
  client-frontends-500-gateway:
    template: |
      {% for i, kind := range []string{"http", "tls", "tcp"} %}
      {% exists := templateSnippets contains sprintf("frontends-5%d0-gateway-%s", i, kind) %}
      {% if exists and incremental_value_count("routes", "gateway-binds/" + kind) > 0 %}gateway-{{ kind }}{% end %}
      {% end %}

  # Requires a PROXY header on the ports of extraContext.gateway.proxyProtocolPorts.
  client-connection-100-gateway-proxy-protocol:
    requires: []
    template: |
      {%- import "util-ports" for OffloadPrefix -%}
      {%%-
        ports := join(toStringSlice(extraContext.gateway.proxyProtocolPorts), " ")
        if not regex_search(ports, `^([1-9]\d{0,4}( |$))*$`) {
          fail("extraContext.gateway.proxyProtocolPorts is " + toJSON(ports) + ". Use a list of port numbers.")
        } else if ports != "" {
          const rule = "    tcp-request connection expect-proxy layer4 if { so_name,regsub(^%s,) -m str %s }\n"
          show sprintf(rule, OffloadPrefix, ports)
        }
      -%%}

  # Serves HTTP and HTTPS listeners.
  frontends-500-gateway-http:
    template: |
      {% import "util-gateway-frontends" %}
      {% import "util-reason" for Reason %}
      {% if binds := incremental_values("routes", "gateway-binds/http"); binds %}

      frontend gateway-http from haptic-frontend
      {{ Binds(binds, "alpn h2,http/1.1", extraContext.http3.enabled == true) }}
      {{ RememberClientCAs(binds) }}
          {% if extraContext.http3.enabled %}
          {% service := `'h3=":%[var(txn.gateway_listener),field(2,:)]"; ma=3600'` %}
          http-after-response set-header Alt-Svc {{ service }} if { ssl_fc } { var(txn.gateway_listener) -m found }
          {% end %}
      {{ render "frontend-request" }}
          # ---- 1. Find the route ----
          # The host and the port select a listener.
      {{ SelectListener("http-request") }}
          http-request set-var(txn.listener_port) var(txn.gateway_listener),field(2,:)
          http-request deny deny_status 503 if {{ AwaitsTLS }} {{ Reason("reload_pending") }}
      {{ CheckClientCAs() }}
          # A connection that was opened for one listener must not carry requests for another.
      {{ LookUpHost("http-request", "txn.gateway_sni_listener", "ssl_fc_sni,lower", "sess.gateway_port", "") }}
          acl has_listener var(txn.gateway_listener) -m found
          acl same_listener var(txn.gateway_sni_listener),field(1,:),strcmp(txn.gateway_listener_id) eq 0
          {% isMisdirected := "{ var(txn.gateway_sni_listener) -m found } has_listener !same_listener" %}
          http-request return status 421 if {{ isMisdirected }} {{ Reason("misdirected") }}
          http-request set-var(txn.matcher) str(gateway)
      {{ MatchRoute("") }}
      {{ render "frontend-dispatch" }}
      {% end %}

  # Reads the SNI name on a port with TLS listeners, and passes the connection through or relays it for decryption.
  frontends-510-gateway-tls:
    template: |
      {% import "util-gateway-frontends" %}
      {% if binds := incremental_values("routes", "gateway-binds/tls"); binds %}

      frontend gateway-tls from haptic-tcp
          {# The relay to the frontend that decrypts has no timeout, so this one ends a half-closed connection. #}
          timeout client-fin {{ extraContext.timeouts.clientFin | fallback(extraContext.timeouts.tunnel) }}
      {{ Binds(binds, "", false) }}
          tcp-request inspect-delay 5s
      {{ render "gateway-postgresql-reply" }}
          tcp-request content reject unless { req.ssl_hello_type 1 }
          # ---- 1. Find the route ----
          tcp-request content set-var(txn.host) req.ssl_sni,lower
      {{ SelectListener("tcp-request content") }}
      {{ render "gateway-postgresql-check-listener" }}
          # Listeners that decrypt have a relay backend.
          tcp-request content set-var(txn.backend_name,ifnotempty) var(txn.gateway_listener),field(3,:)
          {% for bind in binds | filter(each => each.defaultRelay) %}
          {% relay := sprintf("tcp-request content set-var(txn.backend_name) str(%s)", bind.defaultRelay) %}
          {% relay += sprintf(" if { var(sess.gateway_port) -m str %s }", bind.port) %}
          # The port has a default certificate, so HTTPS gets the connections without a known SNI name.
          {{ relay }} !{ var(txn.host) -m found } # haptic:no-guard
          {{ relay }} !{ var(txn.gateway_listener) -m found } # haptic:no-guard
          {% end %}
          tcp-request content accept if { var(txn.backend_name) -m found }
      {{ RouteStream() }}
      {% end %}

  # Serves TCP listeners, and TLS listeners with the mode Terminate.
  frontends-520-gateway-tcp:
    template: |
      {% import "util-gateway-frontends" %}
      {% if binds := incremental_values("routes", "gateway-binds/tcp"); binds %}

      frontend gateway-tcp from haptic-tcp
      {{ Binds(binds, "no-alpn", false) }}
          # No rule waits for data. The delay only lets Lua yield.
          tcp-request inspect-delay 5s
          # ---- 1. Find the route ----
          tcp-request content set-var(txn.host) ssl_fc_sni,lower
      {{ SelectListener("tcp-request content") }}
          tcp-request content reject if {{ AwaitsTLS }}
      {{ RouteStream() }}
      {% end %}

  # A load balancer checks every port of a Service, and may keep new pods unready until all accept connections.
  frontends-530-gateway-closed:
    template: |
      {% import "util-bind" for Bind %}
      {% if binds := incremental_values("routes", "gateway-binds/closed"); binds %}

      frontend gateway-closed from haptic-base # haptic:no-guard
          {# A reject rule would send a reset, which can fail the client's connect call. #}
          # Ports without a valid listener. With no backend, HAProxy closes each connection.
          mode tcp
          {% for bind in binds %}
          {{ Bind(toint(bind.port)) }} name {{ bind.port }}
          {% end %}
      {% end %}
