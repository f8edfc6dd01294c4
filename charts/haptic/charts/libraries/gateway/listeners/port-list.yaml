# Describes each port of a Gateway: its frontend, its TLS options and its relay. base/ports.yaml explains a Port.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-port-list:
    template: |
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for ListenerFor, Sockets -%}
      {%- import "util-ports" for Port -%}
      {%%
        // The frontend that serves each mode of listener.
        var frontends = map[string]string{"HTTP": "http", "HTTPS": "http", "Terminate": "tcp", "TCP": "tcp"}

        // The name of the socket that decrypts for a listener, or "".
        var SocketName = func(mode string, podPort int) string {
          if mode != "HTTPS" and mode != "Terminate" {
            return ""
          }
          return "gateway-" + toLower(mode) + "-" + podPort
        }

        // Whether the socket has a certificate for clients that send no known SNI name.
        var hasDefault = func(gatewayKey string, socket Socket) bool {
          if not socket.namesDefault {
            return ListenerFor(gatewayKey, socket.port, "").mode == socket.mode
          }
          _, isValid := shared.Select("gateway-parents", "defaults", gatewayKey + " " + socket.port)
          return isValid
        }

        // The binds for the sockets of one port.
        // On a port with TLS listeners, the frontend gateway-tls reads the SNI name and relays the connections that
        // must be decrypted to an internal socket.
        var describePort = func(gatewayKey string, sockets []Socket) []Port {
          served := sockets | filter(each => each.isServed)
          modes := served | map(each => each.mode)
          // An HTTPS listener that waits for its certificate keeps its UDP port, unless another protocol has the port.
          isPlain := modes contains "HTTP" or modes contains "TCP"
          hasHTTPS := not isPlain and (sockets | map(each => each.mode)) contains "HTTPS"
          common := Port{number: PublicPort(sockets[0].port), port: tostring(sockets[0].podPort)}
          common.hasQUIC = hasHTTPS and extraContext.http3.enabled == true
          if not served {
            return []Port{merge(common, Port{frontend: "closed"})}
          }
          ports, decrypted := []Port{}, served | reject(each => each.mode == "Passthrough")
          isRelayed := modes contains "Terminate" or modes contains "Passthrough"
          if isRelayed {
            var port Port = merge(common, Port{frontend: "tls", hasRelay: len(decrypted) > 0})
            // Without a valid HTTPS listener the backend is missing, which closes these connections.
            if sockets | filter(each => each.namesDefault) {
              port.defaultRelay = SocketName("HTTPS", sockets[0].podPort)
            }
            ports = append(ports, port)
          }
          for _, socket := range decrypted {
            var port Port = merge(common, Port{frontend: frontends[socket.mode], isOffloaded: socket.isOffloaded})
            if name := SocketName(socket.mode, socket.podPort); name != "" {
              port.socket, port.crtList = name, name + ".list"
              port.hasDefault = hasDefault(gatewayKey, socket)
              port.clientCA, port.requiredCAs = socket.clientCA, socket.requiredCAs
              port.insecureFallback = socket.insecureFallback
              if isRelayed {
                port.relay = name
              }
            }
            ports = append(ports, port)
          }
          return ports
        }

        // The source of both a Gateway's Service and its binds. Invalid listeners keep their port.
        var GatewayPorts = func(gatewayKey string) []Port {
          byPort, ports := map[int][]Socket{}, []Port{}
          for socket in Sockets(gatewayKey) | filter(each => each.podPort > 0) {
            byPort[socket.port] = append(byPort[socket.port], socket)
          }
          for _, sockets := range byPort {
            ports = append(ports, describePort(gatewayKey, sockets)...)
          }
          return ports
        }
      %%}
