templateSnippets:
  util-backend-servers:
    template: |
      {%- import "util-endpoints" for Draining, Endpoints, Ready -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-services" for ServicePort -%}
      {%%
        var protocolFlags = func(port ServicePort, options map[string]any) string {
          protocol := options | dig_string(port.AppProtocol, "protocol")
          if protocol == "" {
            protocol = options | dig_string("", "defaultProtocol")
          }
          if options.mode == "tcp" {
            return ""
          }
          // An appProtocol names no CA to verify against.
          switch toLower(protocol) {
          case "kubernetes.io/h2c", "h2c", "grpc":
            return "proto h2"
          case "kubernetes.io/wss", "https":
            return "ssl verify none"
          case "h2", "grpcs":
            return "ssl verify none alpn h2"
          }
          return ""
        }

        // Server records for Backend. A disabled server finishes its requests and gets no new ones.
        // Terminating endpoints that still serve are used only while no other is ready.
        var BackendServers = func(port ServicePort, options map[string]any) []any {
          endpoints := Endpoints(port)
          wanted := Draining
          for _, endpoint := range endpoints {
            if endpoint.State == Ready {
              wanted = Ready
            }
          }
          flags := strip(protocolFlags(port, options) + " " + join(toSlice(options.flags), " "))
          if options.maxconn {
            flags += " maxconn " + toint(options.maxconn)
          }
          servers := []any{}
          for name, endpoint := range endpoints {
            extra := flags
            if tostring(options.serverCookies) == "name" {
              extra += " cookie " + name
            } else if options.serverCookies {
              extra += " cookie " + sha256(name)[:16]
            }
            if not IsIP(endpoint.Address) {
              if hasPrefix(flags, "ssl ") and flags not contains " sni " {
                extra += " sni str(" + endpoint.Address + ")"
              }
              extra += " resolvers haptic-dns resolve-prefer ipv4 init-addr none"
            }
            servers = append(servers, map[string]any{
              "name": name,
              "address": endpoint.Address,
              "port": endpoint.Port,
              "disabled": endpoint.State != wanted,
              "extra": strip(extra),
            })
          }
          return servers
        }
      %%}

  backends-500-services:
    requires: [services, endpointSlices]
    incremental:
      source: services
      consumes: [routes]
      effects: [backendPlan, publishValue, recordEvent]
    template: |
      {%- import "util-backend" for Backend -%}
      {%- import "util-backend-servers" for BackendServers -%}
      {%- import "util-names" for IsDuration -%}
      {%- import "util-services" for ResolveService -%}
      {%%-
        for _, request := range shared.SelectValues("routes", "backends/" + item.metadata.namespace + "/" + item.metadata.name) {
          options := merge(map[string]any{"settings": map[string]any{}}, request.options)

          timeout := item | dig_string("", "metadata", "annotations", "haproxy-haptic.org/timeout-server")
          if timeout != "" and not IsDuration(timeout) {
            recordEvent(item, "InvalidTimeout", "The annotation haproxy-haptic.org/timeout-server is ignored. Use a duration such as 500ms, 30s or 5m.")
          } else if not options.settings["timeout server"] {
            options["settings"] = merge(options.settings, map[string]any{"timeout server": timeout})
          }

          servers := []any{}
          if port := ResolveService(item.metadata.namespace, item.metadata.name, request.port); port.Reason == "" {
            servers = BackendServers(port, options)
          }
          if servers | filter(server => server.extra contains "resolvers haptic-dns") {
            shared.Publish("features", "dns", true)
            // A new worker starts without addresses, so that DNS cannot stall a reload. Requests wait for the first answer.
            wait := []string{"tcp-request inspect-delay 500ms", "tcp-request content accept if { nbsrv gt 0 } || WAIT_END"}
            options["body"] = append(wait, toStringSlice(options.body)...)
          }
          show Backend(request.name, servers, options)
        }
      -%%}

  global-top-100-resolvers:
    template: |
      {% if incremental_value_count("backends-500-services", "features") + incremental_value_count("routes", "dns") > 0 %}
      resolvers haptic-dns
          {% for i, address := range extraContext.nameservers %}
          nameserver dns{{ i }} {{ address }}
          {% else %}
          parse-resolv-conf
          {% end %}
          accepted_payload_size 8192
          timeout resolve 5s
      {% end %}
