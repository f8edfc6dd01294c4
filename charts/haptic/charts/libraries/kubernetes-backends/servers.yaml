# Turns the endpoints of a Service port into the servers of an HAProxy backend.
templateSnippets:
  util-server-records:
    template: |
      {%- import "util-backend-server-record" for BackendServer -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // The servers of one EndpointSlice, with their names and their lines.
        type SliceServers record { servers []BackendServer; names []string; text string; hasReady bool }

        // A backend that UseService has requested. `port` is the name or number of the Service's port.
        type BackendRequest record { name, port string; options BackendSpec }
      %%}

  util-backend-servers:
    template: |
      {%- import "util-backend-protocols" for HasKeyword, IsHTTP2, ProtocolFlags -%}
      {%- import "util-cluster-ip" for ClusterIPState -%}
      {%- import "util-endpoints" for Draining, Endpoint, Endpoints, Ready -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-backend-servers-arguments" for ReadServerArguments -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-backend-server-record" for BackendServer -%}
      {%- import "util-services" for ServicePort -%}
      {%%
        // The keywords of a server whose address is a DNS name.
        const ResolveDirectly = `resolvers haptic-dns resolve-prefer "${HAPTIC_RESOLVE_PREFER-ipv4}" init-addr none`

        // The keywords that all servers of a backend share.
        var ServerFlags = func(port ServicePort, options BackendSpec) string {
          flags := join(toSlice(options.flags), " ")
          if options.mode != "tcp" {
            protocol := options | dig_string(port.AppProtocol, "protocol")
            if protocol == "" {
              protocol = options.defaultProtocol
            }
            flags = strip(ProtocolFlags(protocol) + " " + flags)
          }
          if options.maxconn {
            flags += " maxconn " + toint(options.maxconn)
          }
          // Few servers accept WebSockets over HTTP/2 (RFC 8441).
          usesHTTP2 := options.mode != "tcp" and IsHTTP2(flags)
          if usesHTTP2 and not HasKeyword(flags, "ws") and options.websocketProtocol != "h2" {
            flags += " ws h1"
            // HAProxy 3.3 and newer would use the protocol of a WebSocket's TLS handshake for the next connection too.
            // On 3.0, this keyword stalls the first health check.
            if capabilities.supports_automatic_sni and not HasKeyword(flags, "proto") {
              flags += " proto h2"
            }
          }
          // The default ring follows server ids, which depend on the order in which servers were added.
          if hasPrefix(options.hashType, "consistent") and not HasKeyword(flags, "hash-key") {
            flags += " hash-key addr-port"
          }
          return strip(flags)
        }

        // Keywords that give a health check the SNI name and the protocol of a request, which it does not inherit.
        var checkFlags = func(flags string, options BackendSpec) string {
          if not HasKeyword(flags, "check") or not HasKeyword(flags, "ssl") {
            return ""
          }
          added := ""
          if sni := regexp(` sni str\(([^)]+)\)`).FindSubmatch(flags); sni and not HasKeyword(flags, "check-sni") {
            added += " check-sni " + sni[1]
          }
          if toSlice(options.body) not contains "option httpchk" or not HasKeyword(flags, "alpn h2") {
            return added
          }
          // A check of another address or port uses neither TLS nor HTTP/2.
          usesTLS := HasKeyword(flags, "check-ssl") or not (HasKeyword(flags, "addr") or HasKeyword(flags, "port"))
          if usesTLS and not HasKeyword(flags, "check-alpn") {
            added += " check-alpn h2"
          } else if not usesTLS and not HasKeyword(flags, "check-proto") {
            added += " check-proto h1"
          }
          return added
        }

        // The keywords of a server with a DNS name, which is also its SNI name unless the flags have one.
        var flagsForName = func(flags string, host string, options BackendSpec) string {
          if hasPrefix(flags, "ssl ") and not HasKeyword(flags, "sni") {
            flags += " sni str(" + host + ")"
          }
          return flags + checkFlags(flags, options) + " " + ResolveDirectly
        }

        // The servers for these endpoints. Only those in the `wanted` state are enabled.
        var ServerRecords = func(
          endpoints map[string]Endpoint, wanted int, flags string, options BackendSpec,
        ) []BackendServer {
          commonFlags := flags + checkFlags(flags, options)
          servers := []BackendServer{}
          for name, endpoint := range endpoints {
            extra := commonFlags
            if not IsIP(endpoint.Address) {
              extra = flagsForName(flags, endpoint.Address, options)
            }
            if tostring(options.serverCookies) == "name" {
              extra += " cookie " + name
            } else if options.serverCookies {
              extra += " cookie " + sha256(name)[:16]
            }
            server := BackendServer{name: name, address: endpoint.Address, port: endpoint.Port, extra: strip(extra)}
            server.disabled = endpoint.State != wanted
            if options.keepTerminating and endpoint.State == Draining and wanted == Ready {
              server.disabled, server.weight = false, 0
            }
            servers = append(servers, server)
          }
          return servers
        }

        // Server records for Backend. A disabled server finishes its requests and gets no new ones.
        // Terminating endpoints that still serve are used only while no other is ready. With keepTerminating, they
        // otherwise get weight 0, which only existing sessions override.
        var BackendServers = func(first any, rest ...any) []any {
          port, options := ReadServerArguments(first, rest)
          if port.Reason != "" {
            return []any{}
          }
          var endpoints map[string]Endpoint
          if address := port.Service | dig_string("", "spec", "clusterIP"); options.clusterIP and IsIP(address) {
            state := ClusterIPState(port, options)
            endpoints = map[string]Endpoint{"cluster-ip": Endpoint{address, port.Number, state, nil}}
          } else {
            endpoints = Endpoints(port)
          }
          wanted := Draining
          for _, endpoint := range endpoints {
            if endpoint.State == Ready {
              wanted = Ready
            }
          }
          return ServerRecords(endpoints, wanted, ServerFlags(port, options), options)
        }
      %%}
