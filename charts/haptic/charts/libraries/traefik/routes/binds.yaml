# Opens the own ports of entry points. One for HTTP or HTTPS is a further bind of the usual frontend, and
# txn.haptic_port has its number. One for TCP is a frontend with a single route.
templateSnippets:
  private-ports-600-traefik:
    template: |
      {%- import "util-traefik-own-ports" for OwnPorts -%}
      {%- for port in OwnPorts("http", "https", "tcp") %}{{ port }} {% end -%}

  http-bind-extra-600-traefik:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% for port in OwnPorts("http") %}
          {{ Bind(toint(port)) }} name entry-{{ port }}
      {% end %}

  # Inherits: ssl
  ssl-further-binds-600-traefik:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% for port in OwnPorts("https") %}
          {{ Bind(toint(port)) }} name entry-{{ port }} {{ ssl }} alpn h2,http/1.1
      {% end %}

  # Answers 404 if the route's flags from PortFlags do not fit the port.
  frontend-after-routing-600-traefik-ports:
    template: |
      {% import "util-reason" for Reason %}
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% if ports := OwnPorts("http", "https"); ports %}
          {% const refuse = "http-request deny deny_status 404 if" %}
          {% const onPort, hasFlag = "var(txn.haptic_port) -m str", "var(txn.path_match),field(4,:) -m sub" %}
          # An entry point's own port serves only its routes, and a private route no other port.
          {% for port in ports %}
          {{ refuse }} { {{ onPort }} {{ port }} } !{ {{ hasFlag }} ,port-{{ port }}, } {{ Reason("no_route") }}
          {% end %}
          {{ refuse }} { {{ onPort }} http https } { {{ hasFlag }} ,private, } {{ Reason("no_route") }}
      {% end %}

  # Names the frontends below.
  client-frontends-600-traefik:
    template: |
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% for port in OwnPorts("tcp") %}haptic-entry-{{ port }} {% end %}

  # tcp-ports.map has the backend of each port.
  frontends-320-traefik-tcp-ports:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-register-map" for RegisterMap %}
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% if ports := OwnPorts("tcp"); ports %}
      {% const name = "tcp-ports.map" -%}
      {% backends := RegisterMap(name, incremental_ranked_text_fragment("routes", name), false) %}
      {% planRegistry.MapFields(name, map[string]any{"backends": []string{`(.+)`}}) %}
      {% for port in ports %}

      frontend haptic-entry-{{ port }} from haptic-tcp
          {{ Bind(toint(port)) }}
      {{ render "frontend-connection" }}
          tcp-request content set-var(txn.backend_name) str({{ port }}),map_str({{ backends }})
          tcp-request content reject unless { var(txn.backend_name) -m found }
      {{ render "frontend-tcp-overload" }}
          use_backend %[var(txn.backend_name)]
      {% end %}
      {% end %}
