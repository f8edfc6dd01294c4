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

  util-dns-servers:
    template: |
      {%- import "util-backend-servers" for ResolveDirectly -%}
      {%- import "util-dns" for CompanionServer, Resolve -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-backend-server-record" for BackendServer -%}
      {%%
        const MaxAddresses = 8

        // A server and its copies NAME_addr2 and so on, one for each address that its DNS name may have.
        // dns-servers.lua, route-sessions.lua and src/common/address-servers.ts know that suffix.
        var AddressServers = func(server BackendServer) []BackendServer {
          servers := []BackendServer{server}
          if IsIP(server.address) {
            return servers
          }
          for number := 2; number <= MaxAddresses; number++ {
            suffix := "_addr" + number
            extra := regexp(`( cookie \S+)$`).ReplaceAll(server.extra, "${1}" + suffix)
            servers = append(servers, merge(server, BackendServer{name: server.name + suffix, extra: extra}))
          }
          return servers
        }

        // The servers of the companion backend, to each of which HAProxy gives another address. The first one's
        // placeholder shows that DNS has not answered yet.
        var Companions = func(servers []BackendServer) []BackendServer {
          companions, extra := []BackendServer{}, Resolve
          for server in servers {
            name := CompanionServer(server.name, server.address)
            companion := BackendServer{name: name, address: server.address, port: server.port, extra: extra}
            companions = append(companions, companion)
            extra = ResolveDirectly
          }
          return companions
        }
      %%}

  util-dns-backend:
    template: |
      {%- import "util-backend" for Backend -%}
      {%- import "util-backend-servers" for ResolveDirectly -%}
      {%- import "util-dns" for AwaitAddress, CompanionBackend, NoAddress -%}
      {%- import "util-dns-servers" for AddressServers, Companions -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-backend-server-record" for BackendServer -%}
      {%%
        // Like Backend, for the result of BackendServers if all servers have DNS names, or may be the pod itself.
        var DNSBackend = func(name string, servers []BackendServer, options BackendSpec) string {
          targets, companions := []BackendServer{}, []BackendServer{}
          for server in servers {
            extra := replace(server.extra, ResolveDirectly, NoAddress)
            copies := AddressServers(merge(server, BackendServer{extra: extra}))
            targets = append(targets, copies...)
            companions = append(companions, Companions(copies)...)
          }
          body := append(AwaitAddress(), toStringSlice(options.body)...)
          section := Backend(name, targets, merge(options, BackendSpec{body: body}))
          return section + Backend(CompanionBackend(name), companions, BackendSpec{mode: "tcp"})
        }
      %%}

  util-dns-usage:
    template: |
      {%%
        // Whether any backend has a companion.
        var UsesDNS = func() bool {
          services := incremental_value_count("backends-500-services", "features")
          return services + incremental_value_count("routes", "dns") > 0
        }
      %%}

  # Loads dns-servers.lua, with the file that keeps the addresses across a reload.
  global-settings-700-dns:
    template: |
      {% import "util-dns-usage" for UsesDNS %}
      {% if UsesDNS() or strip(render_glob "resolver-users-*") != "" %}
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

  # A library whose own rules need this section and dns-servers.lua prints its name in a resolver-users-* snippet.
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
          # Addresses outlive a failing DNS server, but not NXDOMAIN. "other" is both SERVFAIL and an empty answer.
          hold other 1h
          hold timeout 20d
          hold refused 20d
