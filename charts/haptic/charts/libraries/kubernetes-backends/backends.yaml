# Renders the HAProxy backends that routes have requested from a Service with UseService (services.yaml).
templateSnippets:
  backends-500-services:
    requires: [services, endpointSlices]
    incremental:
      source: services
      consumes: [routes]
      effects: [backendPlan, publishValue, recordEvent]
    template: |
      {%- import "util-requested-backend" for RenderBackend -%}
      {%%-
        const bundledHook = "service-backend-500-topology"
        addedHooks := glob_match(templateSnippets, "service-backend-*") | reject(name => name == bundledHook)
        cell := "backends/" + item.metadata.namespace + "/" + item.metadata.name
        requests := []any{}
        if addedHooks or replacedSnippets contains bundledHook {
          // A user's hook may rely on one run for all backends, as with first_seen.
          requests = shared.SelectValues("routes", cell)
        } else {
          // Each backend gets a run of its own.
          requests = shared.SelectEach("routes", cell)
        }
        for request in requests {
          show RenderBackend(item, request)
        }
      -%%}

  util-requested-backend:
    template: |
      {%- import "util-backend" for Backend -%}
      {%- import "util-backend-protocols" for HasKeyword, IsHTTP2, HTTP2Rules -%}
      {%- import "util-backend-servers" for BackendServers, ResolveDirectly, ServerFlags -%}
      {%- import "util-dns-backend" for DNSBackend -%}
      {%- import "util-enforce-guards" for EnforceGuards -%}
      {%- import "util-http2-backends" for MarkHTTP2 -%}
      {%- import "util-names" for IsDuration -%}
      {%- import "util-own-ports" for MayBePrivatePort -%}
      {%- import "util-publish-hop-values" for PublishHopValues -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-backend-server-record" for BackendServer -%}
      {%- import "util-server-records" for BackendRequest -%}
      {%- import "util-servers-by-slice" for ServersBySlice -%}
      {%- import "util-services" for ResolveService, ServicePort -%}
      {%%
        var annotation = func(service resources.services.T, name string) string {
          return service | dig_string("", "metadata", "annotations", "haproxy-haptic.org/" + name)
        }

        // A copy of the requested options, in which the Service's annotations fill the gaps.
        var withServiceDefaults = func(service resources.services.T, requested BackendSpec) BackendSpec {
          options := BackendSpec{settings: map[string]any{}}
          options.websocketProtocol = annotation(service, "websocket-protocol")
          options = merge(options, requested)
          if timeout := annotation(service, "timeout-server"); timeout != "" and not IsDuration(timeout) {
            problem := "The annotation haproxy-haptic.org/timeout-server is ignored."
            recordEvent(service, "InvalidTimeout", problem + " Use a duration such as 500ms, 30s or 5m.")
          } else if not options.settings["timeout server"] {
            options.settings = merge(options.settings, map[string]any{"timeout server": timeout})
          }
          return options
        }

        // For a large Service, it also leaves the text of the servers in options.serverLines.
        var listServers = func(service resources.services.T, port ServicePort, options BackendSpec) []BackendServer {
          if len(resources.endpointSlices.Fetch(service.metadata.namespace, service.metadata.name)) > 1 {
            if servers, lines := ServersBySlice(service, port, options); servers {
              options.serverLines = lines
              return servers
            }
          }
          return BackendServers(port, options)
        }

        // Whether dns-servers.lua must check the servers' addresses. One address family provides all servers, so
        // either all or none have DNS names.
        var needsAddressCheck = func(service resources.services.T, server BackendServer) bool {
          isExternal := dig(service, "spec", "type") == "ExternalName"
          return server.extra contains ResolveDirectly or (isExternal and MayBePrivatePort(toint(server.port)))
        }

        // Returns the backend's section. It has no servers if the port cannot be used.
        var RenderBackend = func(service resources.services.T, request BackendRequest) string {
          namespace, name := tostring(service.metadata.namespace), tostring(service.metadata.name)
          options := withServiceDefaults(service, request.options)
          port := ResolveService(namespace, name, request.port)
          if port.Reason != "" {
            return Backend(request.name, []BackendServer{}, options)
          }
          // The hooks see `port` and `request`, and change `options`.
          _ = render_glob "service-backend-*" inherit_context
          if options.body or options.profile {
            EnforceGuards(service, options)
            PublishHopValues(options)
          }
          servers := listServers(service, port, options)
          options.upstream = sprintf("%s/%s:%d", namespace, name, port.Number)
          if flags := ServerFlags(port, options); options.mode != "tcp" and IsHTTP2(flags) {
            options.profile = append(toStringSlice(options.profile), HTTP2Rules(HasKeyword(flags, "ssl"))...)
            options = MarkHTTP2(options)
          }
          if servers and needsAddressCheck(service, servers[0]) {
            shared.Publish("features", "dns", true)
            return DNSBackend(request.name, servers, options)
          }
          return Backend(request.name, servers, options)
        }
      %%}

  # Passes on what PublishHopValues has published. See base/route/hop-values.yaml.
  hop-values-500-services:
    requires: [services, endpointSlices]
    template: '{{ join(toStringSlice(incremental_values("backends-500-services", "hop-values")), "\n") }}'
