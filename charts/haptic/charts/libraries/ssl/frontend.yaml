# The HTTPS frontend, which decrypts requests and then routes them like those of the HTTP frontend.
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
        // The hooks may change crtList["lines"].
        crtList := map[string]string{"lines": incremental_ranked_text_fragment("routes", "certificates.list")}
        _ = render_glob "ssl-certificates-*" inherit_context
        lines := crtList["lines"]
        certificate := LoadDefaultCertificate()
        if certificate.Reason == "" {
          line := fileRegistry.Register("cert", "default.pem", certificate.PEM)
          if option := StaplingOption(certificate); option != "" {
            line += " [" + option + "]"
          }
          // The filter keeps the names in the default certificate from hiding a route's own certificate.
          lines = line + " *\n" + lines
        } else if not isNil(certificate.Secret) {
          effect := ". TLS handshakes fail for hosts without their own certificate."
          recordEvent(certificate.Secret, certificate.Reason, certificate.Message + effect)
        }
        show TLSOptions(Port{crtList: "certificates.list", hasDefault: certificate.Reason == ""}, lines)
      -%%}

  frontends-300-https:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-passthrough-frontend" for PassthroughFrontend %}
      {% import "util-proxy-ports" for ProxyBind %}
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
      {% hasPassthrough := incremental_value_count("routes", "ssl-passthrough.map") > 0 %}
      {% if hasPassthrough %}
          {% socket := InternalSocket("https") %}
      {{ PassthroughFrontend(bind, socket) -}}
          {% bind = "bind " + socket + " name internal accept-proxy" %}
      {% end %}

      frontend https from haptic-frontend
          {{ bind }} {{ ssl }} alpn h2,http/1.1{% if ssl not contains "verify" %} # haptic:no-guard{% end %}
      {# With passthrough, the additional port for the PROXY protocol belongs to the TCP frontend. #}
      {% if proxyBind := ProxyBind("httpsPort"); proxyBind != "" and not hasPassthrough %}
          {{ proxyBind }} {{ ssl }} alpn h2,http/1.1
      {% end %}
      {# These hooks see the bind options as `ssl`. #}
      {{ on_own_lines(render_glob "ssl-further-binds-*" inherit_context) }}    # Snippets: https-bind-extra-*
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
