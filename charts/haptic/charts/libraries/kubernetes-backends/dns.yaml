# Servers with a DNS name. HAProxy's resolver would send traffic to any answer, and forgets it on a reload. So it
# resolves a companion backend that gets no traffic, and dns-servers.lua copies permitted addresses to the real servers.
templateSnippets:
  util-dns:
    template: |
      {%%
        // No connection can be made to this address.
        const NoAddress = "init-addr 255.255.255.255"
        // The chart sets the variable to ipv6 in pods without an IPv4 address.
        const Resolve = `resolvers haptic-dns resolve-prefer "${HAPTIC_RESOLVE_PREFER-ipv4}" ` + NoAddress

        // A new worker starts without addresses, so that DNS cannot stall a reload. Requests wait for the first one.
        var AwaitAddress = func() []string {
          return []string{"tcp-request inspect-delay 500ms", "tcp-request content accept if { nbsrv gt 0 } || WAIT_END"}
        }

        // dns-servers.lua finds a backend's companion and its servers by these names.
        var CompanionBackend = func(backend string) string { return "dns:" + backend }
        var CompanionServer = func(server string, host string) string { return server + ":" + host }
      %%}

  util-dns-backend:
    template: |
      {%- import "util-backend" for Backend -%}
      {%- import "util-backend-servers" for ResolveDirectly -%}
      {%- import "util-dns" -%}
      {%%
        // Like Backend, for the result of BackendServers if all servers have DNS names, or may be the pod itself.
        var DNSBackend = func(name string, servers []any, options map[string]any) string {
          targets, companions := []any{}, []any{}
          for _, server := range servers {
            extra := replace(server.extra, ResolveDirectly, NoAddress)
            targets = append(targets, merge(server, map[string]any{"extra": extra}))
            companions = append(companions, map[string]any{
              "name": CompanionServer(server.name, server.address),
              "address": server.address,
              "port": server.port,
              "extra": Resolve,
            })
          }
          body := append(AwaitAddress(), toStringSlice(options.body)...)
          section := Backend(name, targets, merge(options, map[string]any{"body": body}))
          return section + Backend(CompanionBackend(name), companions, map[string]any{"mode": "tcp"})
        }
      %%}

  util-dns-usage:
    template: |
      {%%
        var UsesDNS = func() bool {
          services := incremental_value_count("backends-500-services", "features")
          return services + incremental_value_count("routes", "dns") > 0
        }
      %%}

  global-settings-700-dns:
    template: |
      {% import "util-dns-usage" for UsesDNS %}
      {% if UsesDNS() %}
          {% script := fileRegistry.Register("file", "dns-servers.lua", render "dns-servers.lua") %}
          {% socket := "${HAPTIC_WORKER_SOCKET-" + pathResolver.GetBaseDir() + "/haproxy-worker.sock}" %}
          lua-load {{ script }} "{{ socket }}.dns" {{ extraContext.externalName.allowLoopback == true }}
      {% end %}

  global-top-100-resolvers:
    template: |
      {% import "util-dns-usage" for UsesDNS %}
      {% if UsesDNS() %}
      {{ render "dns-resolvers-section" }}
      {% end %}

  # A library whose own rules need this section prints its name in a resolver-users-* snippet.
  # Users' copies of the snippet above do not know those, and may print the section on other conditions.
  global-top-101-preloaded-resolvers:
    template: |
      {% if strip(render_glob "resolver-users-*") != "" %}
      {% printed := render "global-top-100-resolvers" default "" %}
      {% if strip(printed) not contains "resolvers haptic-dns" %}
      {{ render "dns-resolvers-section" }}
      {% end %}
      {% end %}

  dns-resolvers-section:
    template: |
      resolvers haptic-dns
          {% for i, address := range extraContext.nameservers %}
          nameserver dns{{ i }} {{ address }}
          {% else %}
          parse-resolv-conf
          {% end %}
          accepted_payload_size 8192
          timeout resolve 5s
          # An address outlives a silent DNS server, but not a negative answer.
          hold timeout 20d
          hold refused 20d
