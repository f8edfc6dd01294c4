# An entry point whose `port` is a number has that port of the pods to itself. This file reads and checks those ports,
# and binds.yaml opens them.
templateSnippets:
  util-traefik-own-ports:
    template: |
      {%- import "util-traefik-records" -%}
      {%%
        // http, https or tcp. "" for an unknown entry point.
        var ProtocolOf = func(name string) string {
          entryPoint := extraContext.traefik.entryPoints[name]
          return tostring(fallback(entryPoint.protocol, entryPoint.port))
        }

        var HasOwnPort = func(name string) bool {
          return isdigit(extraContext.traefik.entryPoints[name].port)
        }

        // The port numbers of the entry points with these protocols.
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
        var TCPPortsOf = func(object TraefikRoute) []string {
          if not isNil(object.spec.tls) {
            return nil
          }
          names := toStringSlice(object.spec.entryPoints) | filter(name => ProtocolOf(name) == "tcp")
          return names | map(name => tostring(extraContext.traefik.entryPoints[name].port))
        }
      %%}

  # Rejects a port that is out of range or taken.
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
