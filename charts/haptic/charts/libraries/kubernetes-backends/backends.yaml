templateSnippets:
  util-backend-servers:
    template: |
      {%- import "util-backend-protocols" for HasKeyword, IsHTTP2, ProtocolFlags -%}
      {%- import "util-cluster-ip" for ClusterIPState -%}
      {%- import "util-endpoints" for Draining, Endpoint, Endpoints, Ready -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-backend-servers-arguments" for ReadServerArguments -%}
      {%- import "util-services" for ServicePort -%}
      {%%
        const ResolveDirectly = `resolvers haptic-dns resolve-prefer "${HAPTIC_RESOLVE_PREFER-ipv4}" init-addr none`

        // The keywords that all servers of a backend share.
        var ServerFlags = func(port ServicePort, options map[string]any) string {
          flags := join(toSlice(options.flags), " ")
          if options.mode != "tcp" {
            protocol := options | dig_string(port.AppProtocol, "protocol")
            if protocol == "" {
              protocol = options | dig_string("", "defaultProtocol")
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
          if hasPrefix(tostring(options.hashType), "consistent") and not HasKeyword(flags, "hash-key") {
            flags += " hash-key addr-port"
          }
          return strip(flags)
        }

        // Keywords that give a health check the SNI name and the protocol of a request, which it does not inherit.
        var checkFlags = func(flags string, options map[string]any) string {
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

        // The records of these endpoints. Only those in the `wanted` state are enabled.
        var ServerRecords = func(endpoints map[string]Endpoint, wanted int, flags string, options any) []any {
          commonFlags := flags + checkFlags(flags, options)
          servers := []any{}
          for name, endpoint := range endpoints {
            extra := commonFlags
            if not IsIP(endpoint.Address) {
              extra = flags
              if hasPrefix(flags, "ssl ") and not HasKeyword(flags, "sni") {
                extra += " sni str(" + endpoint.Address + ")"
              }
              extra += checkFlags(extra, options) + " " + ResolveDirectly
            }
            if tostring(options.serverCookies) == "name" {
              extra += " cookie " + name
            } else if options.serverCookies {
              extra += " cookie " + sha256(name)[:16]
            }
            server := map[string]any{
              "name": name,
              "address": endpoint.Address,
              "port": endpoint.Port,
              "disabled": endpoint.State != wanted,
              "extra": strip(extra),
            }
            if options.keepTerminating and endpoint.State == Draining and wanted == Ready {
              server["disabled"], server["weight"] = false, 0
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

  # Renders the backends that routes have requested from a Service with UseService, each in a run of its own.
  backends-500-services:
    requires: [services, endpointSlices]
    incremental:
      source: services
      consumes: [routes]
      effects: [backendPlan, publishValue, recordEvent]
    template: |
      {%- import "util-backend" for Backend -%}
      {%- import "util-backend-protocols" for HasKeyword, IsHTTP2, HTTP2Rules -%}
      {%- import "util-backend-servers" for BackendServers, ResolveDirectly, ServerFlags -%}
      {%- import "util-dns-backend" for DNSBackend -%}
      {%- import "util-http2-backends" for MarkHTTP2 -%}
      {%- import "util-names" for IsDuration -%}
      {%- import "util-own-ports" for MayBePrivatePort -%}
      {%- import "util-publish-hop-values" for PublishHopValues -%}
      {%- import "util-services" for ResolveService -%}
      {%%-
        annotation := func(name string) string {
          return item | dig_string("", "metadata", "annotations", "haproxy-haptic.org/" + name)
        }
        namespace, name := tostring(item.metadata.namespace), tostring(item.metadata.name)
        defaults := map[string]any{"settings": map[string]any{}, "websocketProtocol": annotation("websocket-protocol")}

        // A user's hook may rely on one run for all backends, as with first_seen.
        bundledHook := "service-backend-500-topology"
        addedHooks := glob_match(templateSnippets, "service-backend-*") | reject(each => each == bundledHook)
        cell := "backends/" + namespace + "/" + name
        requests := []any{}
        if addedHooks or replacedSnippets contains bundledHook {
          requests = shared.SelectValues("routes", cell)
        } else {
          requests = shared.SelectEach("routes", cell)
        }
        for _, request := range requests {
          options := merge(defaults, request.options)

          if timeout := annotation("timeout-server"); timeout != "" and not IsDuration(timeout) {
            problem := "The annotation haproxy-haptic.org/timeout-server is ignored."
            recordEvent(item, "InvalidTimeout", problem + " Use a duration such as 500ms, 30s or 5m.")
          } else if not options.settings["timeout server"] {
            options["settings"] = merge(options.settings, map[string]any{"timeout server": timeout})
          }

          servers := []any{}
          if port := ResolveService(namespace, name, request.port); port.Reason == "" {
            _ = render_glob "service-backend-*" inherit_context
            if options.body or options.profile {
              _ = render "enforce-backend-guards" inherit_context
              PublishHopValues(options)
            }
            sliced := map[string]any{}
            if len(resources.endpointSlices.Fetch(namespace, name)) > 1 {
              _ = render "backend-servers-by-slice" inherit_context
            }
            if sliced {
              servers, options["serverLines"] = toSlice(sliced.servers), sliced.lines
            } else {
              servers = BackendServers(port, options)
            }
            options["upstream"] = sprintf("%s/%s:%d", namespace, name, port.Number)
            if flags := ServerFlags(port, options); options.mode != "tcp" and IsHTTP2(flags) {
              options["profile"] = append(toStringSlice(options.profile), HTTP2Rules(HasKeyword(flags, "ssl"))...)
              options = MarkHTTP2(options)
            }
          }
          // One address family provides all servers, so either all or none have DNS names.
          hasNames := servers and servers[0].extra contains ResolveDirectly
          isExternal := servers and dig(item, "spec", "type") == "ExternalName"
          if hasNames or isExternal and MayBePrivatePort(toint(servers[0].port)) {
            shared.Publish("features", "dns", true)
            show DNSBackend(request.name, servers, options)
          } else {
            show Backend(request.name, servers, options)
          }
        }
      -%%}

  hop-values-500-services:
    requires: [services, endpointSlices]
    template: '{{ join(toStringSlice(incremental_values("backends-500-services", "hop-values")), "\n") }}'
