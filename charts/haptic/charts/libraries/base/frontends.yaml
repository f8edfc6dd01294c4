# The status and HTTP frontends, and the rules that all client frontends share. A request passes frontend-connection,
# frontend-request, frontend-routing (routing.yaml) and frontend-dispatch, in this order.
templateSnippets:
  # HAPTIC_BIND_ADDRESS is [::] in pods with an IPv6 address. An unconditional IPv6 bind fails on kernels without IPv6.
  util-bind:
    template: |
      {% import "util-optional-proxy" for OptionalProxyPorts, OptionalProxySocket %}
      {% macro Bind(port int) -%}
          {%- if OptionalProxyPorts() contains port -%}
          bind {{ OptionalProxySocket(port) }} accept-proxy
          {%- else -%}
          bind "${HAPTIC_BIND_ADDRESS-*}:{{ port }}" v4v6
          {%- end -%}
      {%- end %}

  # Serves probes, metrics and statistics.
  frontends-100-status:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-connection-limits" for StatusLimit %}
      frontend status from haptic-base
          maxconn {{ StatusLimit }}
          {{ Bind(toint(extraContext.ports.status)) }}
          option idle-close-on-response
          # Snippets: status-extra-*
      {{- on_own_lines(render_glob "status-extra-*") }}
          # A draining pod still serves, but should get no new clients.
          acl draining var(proc.haptic.draining) -m bool
          http-request return status 503 content-type text/plain string "draining\n" if { path /ready } draining
          http-request return status 200 content-type text/plain string "OK\n" if { path /healthz /ready }
          http-request use-service prometheus-exporter if { path /metrics }
          stats enable
          stats uri /stats

  client-frontends-200-http:
    template: '{% if templateSnippets contains "frontends-200-http" %}http{% end %}'

  frontends-200-http:
    template: |
      {% import "util-bind" for Bind %}

      frontend http from haptic-frontend
          {{ Bind(toint(extraContext.ports.http)) }}
          # Snippets: http-bind-extra-*
      {{- on_own_lines(render_glob "http-bind-extra-*") }}
      {{ render "frontend-connection" }}
          http-request set-var(txn.listener_port) int({{ extraContext.publicPorts.http }})
      {{ render "frontend-request" }}
          # Snippets: frontend-before-routing-*
      {{- on_own_lines(render_glob "frontend-before-routing-*") }}
      {{ render "frontend-routing" }}
          # Snippets: frontend-after-routing-*, before txn.route_id and txn.backend_name are set
      {{- on_own_lines(render_glob "frontend-after-routing-*") }}
      {{ render "frontend-dispatch" }}

  # Limits connections, and reads the PROXY header.
  # Binds whose name starts with "quic" or is "internal" are not behind the load balancer's PROXY protocol.
  frontend-connection:
    template: |
      {% import "util-source-acl" for ProxyACL %}
      {{ render "frontend-client-limit" }}
      {% if extraContext.proxyProtocol.enabled %}
          {% condition := "!{ so_name -m beg quic } !{ so_name -m str internal }" %}
          {% if extraContext.proxyProtocol.httpPort or extraContext.proxyProtocol.httpsPort %}
          {% condition = "{ so_name -m str proxied }" %}
          {% end %}
          {% for network in extraContext.proxyProtocol.sources %}
          {{ ProxyACL("haptic_sends_proxy_protocol", network) }}
          {% end %}
          {% if extraContext.proxyProtocol.sources %}
          {% condition += " haptic_sends_proxy_protocol" %}
          {% end %}
          tcp-request connection expect-proxy layer4 if {{ condition }}
      {% end %}
          # Snippets: client-connection-*
      {{- on_own_lines(render_glob "client-connection-*") }}
          {# A dual-stack socket reports IPv4 clients as ::ffff:a.b.c.d. #}
          tcp-request session set-src src,field(4,:) if { src -m beg ::ffff: }

  frontend-request:
    template: |
      {% import "util-reason" for Reason %}
      {% import "util-structured-data" for WithOutcomes %}
      {# Sets the variables that routing and filters read. #}
          {# HAProxy keeps only one Host. Without its position, a fetch would search all headers for the last. #}
          {# HTTP/1.0 may name the host only in the URI (RFC 9112, section 3.2.2). #}
          acl names_host url_reg -i '^https?://[-.:\w\[\]]+([/?]|$)'
          http-request set-header Host %[url,field(3,/?)] if !{ req.fhdr(host,1) -m found } names_host
          http-request set-var(txn.host) req.fhdr(host,1),host_only,rtrim(.)
          http-request set-var(txn.scheme) ssl_fc,iif(https,http)
          acl grpc var(txn.grpc) -m found
          http-request set-var(txn.grpc) int(1) if { req.fhdr(content-type) -m beg application/grpc }
          http-request set-var(txn.expects_continue) int(1) if { req.fhdr(expect) -m found } { fc_http_major 1 }
      {{ render "frontend-reserved-headers" }}
          # Snippets: frontend-routing-listener-port-*
      {{- on_own_lines(render_glob "frontend-routing-listener-port-*") }}
      {{ render "frontend-client-address" }}
          # Snippets: frontend-extra-*, before txn.path is set
      {{ WithOutcomes(render_glob "frontend-extra-*") }}
          {# Routes read a host up to its last colon, and many servers up to its first. #}
          {% invalidPort := `{ req.fhdr(host,1) -m reg '^(?:\[[^]]*\])?+[^:]*:\d*\D' }` %}
          http-request deny deny_status 400 if {{ invalidPort }} {{ Reason("invalid_host") }}
      {{ render "frontend-normalize-path" }}

  # Runs the steps of the matched route, and chooses its backend.
  frontend-dispatch:
    template: |
      {# route/model.yaml has the format of txn.path_match. #}
      {{ render "frontend-check-path" }}
          http-request set-var(txn.backend_name,ifnotset) var(txn.path_match),field(2,:)
          http-request set-var(txn.route_id,ifnotset) var(txn.path_match),field(3,:)
          http-request set-var(txn.route_flags,ifnotset) var(txn.path_match),field(4,:)
      {% for name, fields := range map[string]string{"key": "2,/,2", "namespace": "2,/", "name": "3,/"} %}
          {% if extraContext.requestVariables["resource_" + name] %}
          http-request set-var(txn.resource_{{ name }}) var(txn.route_id),field({{ fields }})
          {% end %}
      {% end %}
          # ---- 2. Run the steps ----
          # Snippets: frontend-routing-owner-*
      {{- on_own_lines(render_glob "frontend-routing-owner-*") }}
      {{ render "frontend-forwarded-headers" }}
          # Snippets: frontend-filters-*, for your rules. Guards are number 200, and filters 400.
      {{- on_own_lines(render_glob "frontend-filters-*") }}
          # ---- 3. Choose the backend ----
          # Snippets: frontend-switching-*, for use_backend rules
      {{- on_own_lines(render_glob "frontend-switching-*") }}
          use_backend %[var(txn.backend_name)]
          default_backend default_backend

  frontend-filters-050-server-header:
    template: |
      {% import "util-escape" for QuoteFormat %}
      {% if extraContext.serverHeader %}
          {% value := QuoteFormat(extraContext.serverHeader) %}
          http-response set-header Server {{ value }} unless { res.fhdr(server) -m found }
      {% end %}
