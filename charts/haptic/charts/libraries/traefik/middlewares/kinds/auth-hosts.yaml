# The backends of forwardAuth for hosts outside the cluster. A server that HAProxy adds at run time takes no resolver.
# So the rules of its profile resolve the host, and dns-servers.lua gives the answer to the servers.
templateSnippets:
  util-traefik-resolving:
    template: |
      {%- import "util-names" for IsIPv4 -%}
      {%- import "util-own-ports" for MayBePrivatePort -%}
      {%%
        // Before HAProxy 3.4, a new backend reloads anyway. A user's copy of these snippets may lack the Lua action.
        var ResolvesOnDemand = func() bool {
          hasCopy := replacedSnippets contains "dns-servers.lua" or replacedSnippets contains "global-settings-700-dns"
          return capabilities.supports_dynamic_backends and not hasCopy
        }

        // Only a backend with a companion gets the list of the pod's own ports.
        var NeedsCompanion = func(host string, port int) bool {
          return MayBePrivatePort(port) or not IsIPv4(host) and not ResolvesOnDemand()
        }
      %%}

  util-traefik-auth-hosts:
    template: |
      {%- import "util-escape" for Quote -%}
      {%- import "util-traefik-resolving" for NeedsCompanion -%}
      {%%
        // The CAs that verify an auth service without tls.caSecret.
        var DefaultCAFile = func() string {
          file := tostring(extraContext.annotations.caFile)
          if file == "" {
            return "@system-ca"
          }
          // `add server` takes no quotes.
          if regex_search(file, `^[-@./\w]+$`) {
            return file
          }
          return Quote(file)
        }

        // Requests a backend whose server has these keywords, and returns its name.
        var UseAuthHost = func(host string, port int, flags string) string {
          request := map[string]any{"host": host, "port": port, "flags": flags}
          name := "auth-host-" + sha256(toJSON(request))[:16] + "." + host
          shared.Publish("traefik-auth-hosts", name, merge(request, map[string]any{"name": name}))
          if NeedsCompanion(host, port) {
            shared.Publish("dns", "used", true)
          }
          return name
        }
      %%}

  resolver-users-700-traefik:
    template: |
      {%- import "util-traefik-resolving" for ResolvesOnDemand -%}
      {%- if extraContext.externalName.enabled and ResolvesOnDemand() %}traefik{% end -%}

  # A map in memory holds when DNS was last asked. Other requests do not wait for that answer, unless they have no
  # address, or the last one is five minutes old. Each further lookup returns the next address of the cached answer.
  # `haptic explain` drops the rules that name txn.haptic_dns_*.
  traefik-resolve-host:
    template: |
      {%- import "util-dns-servers" for MaxAddresses -%}
      {%%
        const host, isDue = "var(txn.haptic_dns_host)", "{ var(txn.haptic_dns_host) -m found }"
        const resolver = `haptic-dns,"${HAPTIC_RESOLVE_PREFER-ipv4}"`
        const noteTime = "http-request set-map(virt@haptic-dns-asked) %[be_name] %[date] if " + isDue
      %%}
      http-request set-var(txn.haptic_dns_asked) be_name,map_str_int(virt@haptic-dns-asked,0)
      http-request set-{{ host }} be_name,field(2,.,0) unless { date,sub(txn.haptic_dns_asked) lt 5 } { nbsrv gt 0 }
      {{ noteTime }} { date,sub(txn.haptic_dns_asked) lt 300 }
      http-request do-resolve(txn.haptic_dns_1,{{ resolver }}) {{ host }} if {{ isDue }}
      {%- for i := 2; i <= MaxAddresses; i++ %}
      {%- hasPrevious := sprintf("{ var(txn.haptic_dns_%d) -m found }", i - 1) %}
      http-request do-resolve(txn.haptic_dns_{{ i }},{{ resolver }}) {{ host }} if {{ hasPrevious }}
      {%- end %}
      http-request lua.haptic_dns_answer if {{ isDue }} # haptic:no-guard
      {{ noteTime }}

  # Prints the backends that UseAuthHost has requested.
  backends-700-traefik-auth-hosts:
    template: |
      {%- import "util-backend" for Backend, Profile -%}
      {%- import "util-dns" for NoAddress -%}
      {%- import "util-dns-backend" for DNSBackend -%}
      {%- import "util-dns-servers" for AddressServers -%}
      {%- import "util-names" for IsIPv4 -%}
      {%- import "util-traefik-resolving" for NeedsCompanion, ResolvesOnDemand -%}
      {%%-
        if not extraContext.externalName.enabled {
          return
        }
        direct := []string{"http-reuse always"}
        resolving := append(split(strip(render "traefik-resolve-host"), "\n"), direct...)
        if ResolvesOnDemand() {
          Profile("", map[string]any{"profile": resolving, "purpose": "Auth services outside the cluster"})
        }
        for request in incremental_values("routes", "traefik-auth-hosts") {
          server := map[string]any{"name": "external", "address": request.host, "port": request.port}
          server["extra"] = request.flags
          switch {
          case NeedsCompanion(request.host, toint(request.port)):
            server["extra"] = strip(request.flags + " " + NoAddress)
            show DNSBackend(request.name, []any{server}, map[string]any{"profile": direct})
          case IsIPv4(request.host):
            show Backend(request.name, []any{server}, map[string]any{"profile": direct})
          default:
            servers := AddressServers(server) | map(each => merge(each, map[string]any{"address": "255.255.255.255"}))
            show Backend(request.name, servers, map[string]any{"profile": resolving})
          }
        }
      -%%}
