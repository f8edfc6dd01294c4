maps:
  ssl-passthrough.map:
    ordered: false
    template: |
      # SNI name, or *.domain -> TCP backend
      {{ incremental_ranked_text_fragment("routes", "ssl-passthrough.map") }}

templateSnippets:
  global-settings-300-ssl:
    template: |
      {# Applies to every TLS bind. #}
          ssl-default-bind-options ssl-min-ver {{ extraContext.minTLSVersion }}
      {% if extraContext.http3.enabled %}
          .if feature(QUIC_OPENSSL_COMPAT)
          limited-quic
          .endif
      {% end %}

  features-010-ssl-map-fields:
    template: |
      {%%
        planRegistry.MapFields("ssl-passthrough.map", map[string]any{"backends": []string{`(.+)`}})
        planRegistry.MapFields("hsts.map", map[string]any{"plain": true})
      %%}

  # Registers the crt-list and returns the bind options that load it.
  ssl-bind-options:
    template: |
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-port-tls" for TLSOptions -%}
      {%- import "util-ports" for Port -%}
      {%- import "util-stapling" for StaplingOption -%}
      {%%-
        crtList := map[string]string{"lines": incremental_ranked_text_fragment("routes", "certificates.list")}
        _ = render_glob "ssl-certificates-*" inherit_context
        lines := crtList["lines"]
        standard := LoadDefaultCertificate()
        if standard.Reason == "" {
          line := fileRegistry.Register("cert", "default.pem", standard.PEM)
          if option := StaplingOption(standard); option != "" {
            line += " [" + option + "]"
          }
          // The filter keeps the names in the default certificate from hiding a route's own certificate.
          lines = line + " *\n" + lines
        } else if not isNil(standard.Secret) {
          effect := ". TLS handshakes fail for hosts without their own certificate."
          recordEvent(standard.Secret, standard.Reason, standard.Message + effect)
        }
        show TLSOptions(Port{crtList: "certificates.list", hasDefault: standard.Reason == ""}, lines)
      -%%}

  frontends-300-https:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-quic-bind" for QuicBind %}
      {% import "util-reason" for Reason %}
      {% import "util-session-tickets" for WithTicketOption %}
      {% port := toint(extraContext.ports.https) %}
      {% ssl := WithTicketOption(strip(render "ssl-bind-options")) %}
      {% acceptsUntrusted := extraContext.verifyClientsAfterHandshake %}
      {% if acceptsUntrusted %}
          {% ssl += " ca-ignore-err all crt-ignore-err all" %}
      {% end %}
      {% bind := Bind(port) %}
      {% if incremental_value_count("routes", "ssl-passthrough.map") > 0 %}
          {% socket := InternalSocket("https") %}
      {{ render "ssl-passthrough" inherit_context }}
          {% bind = "bind " + socket + " name internal accept-proxy" %}
      {% end %}

      frontend https from haptic-frontend
          {{ bind }} {{ ssl }} alpn h2,http/1.1{% if ssl not contains "verify" %} # haptic:no-guard{% end %}
      {{ render "ssl-proxy-port" inherit_context }}
          # Snippets: https-bind-extra-*
      {{- on_own_lines(render_glob "https-bind-extra-*") }}
      {% if extraContext.http3.enabled %}
      {{ QuicBind(port, "quic", ssl + " alpn h3") }}
          http-after-response set-header Alt-Svc 'h3=":{{ extraContext.publicPorts.https }}"; ma=3600'
      {% end %}
      {{ render "frontend-connection" }}
      {% if incremental_value_count("routes", "client-cas") > 0 %}
      {{ render "ssl-remember-client-cas" }}
      {{- on_own_lines(render "ssl-check-quic-sessions") }}
      {% end %}
          http-request set-var(txn.listener_port) int({{ extraContext.publicPorts.https }})
      {{ render "frontend-request" }}
      {% if incremental_value_count("routes", "host-ciphers") > 0 %}
      {{ render "ssl-check-ciphers" }}
      {{ render "ssl-close-ignored-ciphers" }}
      {% end %}
          # Snippets: frontend-before-routing-*
      {{- on_own_lines(render_glob "frontend-before-routing-*") }}
      {{ render "frontend-routing" }}
          # Snippets: frontend-after-routing-*, before txn.route_id and txn.backend_name are set
      {{- on_own_lines(render_glob "frontend-after-routing-*") }}
      {% if acceptsUntrusted %}
          # The handshake accepts an untrusted certificate, so that a route can answer it with its error page.
          acl checks_certificate var(txn.path_match),field(4,:) -m sub ,client-certificate,
          http-request reject if { ssl_c_verify gt 0 } !checks_certificate {{ Reason("client_certificate") }}
      {% end %}
      {{ render "frontend-dispatch" }}

  client-frontends-300-https:
    template: |
      {% if templateSnippets contains "frontends-300-https" %}
      https {% if incremental_value_count("routes", "ssl-passthrough.map") > 0 %}ssl-tcp{% end %}
      {% end %}

  client-relays-300-passthrough:
    template: |
      {% if templateSnippets contains "frontends-300-https" %}
      {% if incremental_value_count("routes", "ssl-passthrough.map") > 0 %}ssl-loopback{% end %}
      {% end %}

  internal-hops-300-passthrough:
    template: '{{ min(1, incremental_value_count("routes", "ssl-passthrough.map")) }}'

  # While any host uses passthrough, a TCP frontend owns the port and hands other connections to the HTTPS frontend.
  # Inherits: bind, socket
  ssl-passthrough:
    template: |
      {% hosts := pathResolver.GetPath("ssl-passthrough.map", "map") %}

      frontend ssl-tcp from haptic-tcp
          {# The relay to the frontend that decrypts has no timeout, so this one ends a half-closed connection. #}
          timeout client-fin {{ extraContext.timeouts.clientFin | fallback(extraContext.timeouts.tunnel) }}
          {# The relay cannot see its end while its buffer is full, so the kernel drops a client that never reads. #}
          {{ bind }} tcp-ut {{ extraContext.timeouts.tunnel }}
          # Snippets: ssl-tcp-bind-extra-*
      {{- on_own_lines(render_glob "ssl-tcp-bind-extra-*") }}
      {{ render "frontend-connection" }}
          tcp-request inspect-delay 5s
          tcp-request content reject unless { req.ssl_hello_type 1 }
          # ---- 1. Find the route ----
          tcp-request content set-var(txn.host) req.ssl_sni,lower
          tcp-request content set-var(txn.backend_name) var(txn.host),map_str({{ hosts }})
          # A wildcard does not capture a host that has routes of its own.
          acl has_routes var(txn.host),map_str({{ pathResolver.GetPath("host.map", "map") }}) -m found
          {% wildcard := "var(txn.host),regsub(^[^.]+,*),map_str(" + hosts + ")" %}
          tcp-request content set-var(txn.backend_name,ifnotset) {{ wildcard }} unless has_routes
          # Snippets: ssl-tcp-request-*
      {{- on_own_lines(render_glob "ssl-tcp-request-*") }}
      {{ render "frontend-tcp-overload" }}
          # ---- 3. Choose the backend, which has the guards. Other hosts go to frontend https. ----
          use_backend %[var(txn.backend_name)]
          default_backend ssl-loopback

      backend ssl-loopback from haptic-base
          mode tcp
          timeout tunnel 24d
          tcp-request content set-log-level silent
          server https {{ socket }} send-proxy-v2
