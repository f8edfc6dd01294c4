# The backends of forwardAuth for hosts outside the cluster. A server that HAProxy adds at run time takes no resolver.
# So it has the address 0.0.0.0, which stands for the request's destination, and the rules of its profile set that.
templateSnippets:
  util-traefik-auth-hosts:
    template: |
      {%- import "util-escape" for Quote -%}
      {%- import "util-own-ports" for MayBePrivatePort -%}
      {%%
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
          if MayBePrivatePort(port) {
            shared.Publish("dns", "used", true)
          }
          return name
        }
      %%}

  resolver-users-700-traefik:
    template: "{% if extraContext.externalName.enabled %}traefik{% end %}"

  # Three maps in memory hold a host's address, and when DNS was last asked and last answered. `haptic explain` drops
  # the rules that name txn.haptic_dns_*.
  traefik-resolve-host:
    template: |
      {%%
        const refreshSeconds, keepSeconds = 5, 300
        const host, address = "var(txn.haptic_dns_host)", "var(txn.haptic_dns_address)"
        const isDue, hasAnswer = "{ var(txn.haptic_dns_due) -m found }", "{ var(txn.haptic_dns_answer) -m found }"
        const family = `"${HAPTIC_RESOLVE_PREFER-ipv4}"`
        isRecent := sprintf("{ date,sub(txn.haptic_dns_answered) lt %d }", keepSeconds)
        wasJustAsked := sprintf("{ date,sub(txn.haptic_dns_asked) lt %d }", refreshSeconds)
        // The same as in dns-servers.lua.
        forbidden := `0\.|169\.254\.|::(?!1$)|fe[89ab].:|fd00:ec2:`
        if extraContext.externalName.allowLoopback != true {
          forbidden += `|127\.|::1$`
        }
      %%}
      http-request set-{{ host }} be_name,field(2,.,0)
      http-request set-var(txn.haptic_dns_asked) {{ host }},map_str_int(virt@haptic-dns-asked,0)
      http-request set-var(txn.haptic_dns_answered) {{ host }},map_str_int(virt@haptic-dns-answered,0)
      http-request set-{{ address }} {{ host }},map_str(virt@haptic-dns-addresses) if {{ isRecent }}
      http-request set-var(txn.haptic_dns_due) int(1) unless {{ isRecent }} {{ wasJustAsked }}
      http-request set-map(virt@haptic-dns-asked) %[{{ host }}] %[date] if {{ isDue }}
      http-request do-resolve(txn.haptic_dns_answer,haptic-dns,{{ family }}) {{ host }} if {{ isDue }}
      http-request set-{{ address }} var(txn.haptic_dns_answer),concat() if {{ hasAnswer }}
      http-request set-map(virt@haptic-dns-addresses) %[{{ host }}] %[{{ address }}] if {{ hasAnswer }}
      http-request set-map(virt@haptic-dns-answered) %[{{ host }}] %[date] if {{ hasAnswer }}
      http-request deny deny_status 503 unless { {{ address }} -m reg '^(?!{{ forbidden }}).' }
      http-request set-dst {{ address }}

  backends-700-traefik-auth-hosts:
    template: |
      {%- import "util-backend" for Backend, Profile -%}
      {%- import "util-dns" for NoAddress -%}
      {%- import "util-dns-backend" for DNSBackend -%}
      {%- import "util-names" for IsIPv4 -%}
      {%- import "util-own-ports" for MayBePrivatePort -%}
      {%%-
        if not extraContext.externalName.enabled {
          return
        }
        direct := []string{"http-reuse always"}
        resolving := append(split(strip(render "traefik-resolve-host"), "\n"), direct...)
        Profile("", map[string]any{"profile": resolving, "purpose": "Auth services outside the cluster"})
        for request in incremental_values("routes", "traefik-auth-hosts") {
          server := map[string]any{"name": "external", "address": request.host, "port": request.port}
          server["extra"] = request.flags
          switch {
          case MayBePrivatePort(toint(request.port)):
            // Only dns-servers.lua knows the pod's own addresses.
            server["extra"] = strip(request.flags + " " + NoAddress)
            show DNSBackend(request.name, []any{server}, map[string]any{"profile": direct})
          case IsIPv4(request.host):
            show Backend(request.name, []any{server}, map[string]any{"profile": direct})
          default:
            server["address"] = "0.0.0.0"
            show Backend(request.name, []any{server}, map[string]any{"profile": resolving})
          }
        }
      -%%}
