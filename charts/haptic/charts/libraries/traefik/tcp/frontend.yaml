# Decrypts the connections of IngressRouteTCPs without tls.passthrough. ssl-streams.map has the route of each name.
templateSnippets:
  frontends-310-traefik-tcp:
    template: |
      {% import "util-default-certificate" for LoadDefaultCertificate %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-register-map" for RegisterMap %}
      {% import "util-route-fields" for RouteFields %}
      {% import "util-session-tickets" for WithTicketOption %}
      {% const name = "ssl-streams.map" -%}
      {% routes := RegisterMap(name, incremental_ranked_text_fragment("routes", name), false) %}
      {% planRegistry.MapFields(name, RouteFields()) %}
      {% if incremental_value_count("routes", "traefik-decrypts") > 0 %}
      {% ssl := "ssl crt-list " + pathResolver.GetPath("certificates.list", "crt-list") %}
      {% if LoadDefaultCertificate().Reason != "" %}
      {% ssl += " strict-sni" %}
      {% end %}
      {% lookup := "map_str(" + routes + "),set-var(txn.haptic_stream),field(2,:)" %}

      # Ends TLS for IngressRouteTCPs.
      frontend haptic-decrypt from haptic-tcp
          bind {{ InternalSocket("decrypt") }} name internal accept-proxy {{ WithTicketOption(ssl) }}
          tcp-request content set-var(txn.host) ssl_fc_sni,lower
          tcp-request content set-var(txn.backend_name) var(txn.host),{{ lookup }}
          tcp-request content set-var(txn.backend_name,ifnotset) var(txn.host),regsub(^[^.]+,*),{{ lookup }}
      {{ render "traefik-handshake-acls" -}}
          tcp-request content reject if { var(txn.haptic_stream),field(4,:) -m sub ,strict-sni, } !haptic_known_sni
          acl haptic_strict_alpn var(txn.haptic_stream),field(4,:) -m sub ,strict-alpn,
          tcp-request content reject if haptic_strict_alpn !haptic_agreed_alpn haptic_offers_alpn
          use_backend %[var(txn.backend_name)]
      {% end %}
