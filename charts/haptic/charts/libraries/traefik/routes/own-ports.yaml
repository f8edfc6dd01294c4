# An entry point whose `port` is a number has that port of the pods to itself. One for HTTP or HTTPS is a further bind
# of the usual frontend, and txn.haptic_port has its number. One for TCP is a frontend with a single route.
templateSnippets:
  util-traefik-own-ports:
    template: |
      {%%
        // http, https or tcp. "" for an unknown entry point.
        var ProtocolOf = func(name string) string {
          entryPoint := extraContext.traefik.entryPoints[name]
          return tostring(fallback(entryPoint.protocol, entryPoint.port))
        }

        var HasOwnPort = func(name string) bool {
          return isdigit(tostring(extraContext.traefik.entryPoints[name].port))
        }

        var OwnPorts = func(protocols ...string) []string {
          known := extraContext.traefik.entryPoints
          names := keys(known) | filter(name => HasOwnPort(name) and protocols contains ProtocolOf(name))
          return names | map(name => tostring(known[name].port))
        }

        var HasTLSPort = func(entryPoints []string) bool {
          return len(entryPoints | filter(name => ProtocolOf(name) == "https")) > 0
        }

        // Rules have conditions for their ports, but a host alias has only these route flags.
        var PortFlags = func(ports []string) []string {
          flags := ports | filter(port => isdigit(port)) | map(port => "port-" + port)
          if len(flags) > 0 and len(flags) == len(ports) {
            return append(flags, "private")
          }
          return flags
        }

        // The ports of an IngressRouteTCP without TLS. Unlike in Traefik, it must name its entry points.
        var TCPPortsOf = func(object any) []string {
          if not isNil(object.spec.tls) {
            return nil
          }
          names := toStringSlice(object.spec.entryPoints) | filter(name => ProtocolOf(name) == "tcp")
          return names | map(name => tostring(extraContext.traefik.entryPoints[name].port))
        }
      %%}

  features-021-check-traefik-ports:
    template: |
      {%- import "util-traefik-own-ports" for HasOwnPort -%}
      {%%-
        entryPoints, taken := extraContext.traefik.entryPoints, map[string]string{}
        for name, port := range merge(extraContext.ports, extraContext.gateway.sidecarPorts) {
          taken[tostring(port)] = "the port " + name
        }
        for name in keys(entryPoints) | filter(each => HasOwnPort(each)) {
          subject, port := "extraContext.traefik.entryPoints." + name, toint(entryPoints[name].port)
          listeners := extraContext.gateway.podPorts
          isForListeners := port >= toint(listeners.first) and port <= toint(listeners.last) and
            toStringSlice(extraContext.gateway.excludedPodPorts) not contains tostring(port)
          if []string{"http", "https", "tcp"} not contains tostring(entryPoints[name].protocol) {
            fail(subject + " has a port of its own. Give it the protocol http, https or tcp.")
          } else if port < 1 or port > 65535 or isForListeners {
            fail(subject + ".port is " + port + ". Use a port from 1 to 65535, outside gateway.podPorts.")
          } else if other := taken[tostring(port)]; other != "" {
            fail(subject + ".port is " + port + ", like " + other + ". Choose another.")
          }
          taken[tostring(port)] = "that of " + name
          // A copy that knows only two ports could publish a private route, or skip its guards.
          for snippet in replacedSnippets | filter(each => each contains "traefik" or each == "middleware-ports.lua") {
            fail(subject + " has a port of its own, which needs the bundled snippet " + snippet + ". Delete your copy.")
          }
        }
      -%%}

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

  client-frontends-600-traefik:
    template: |
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% for port in OwnPorts("tcp") %}haptic-entry-{{ port }} {% end %}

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
