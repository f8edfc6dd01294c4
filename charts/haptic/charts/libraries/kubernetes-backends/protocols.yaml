templateSnippets:
  util-backend-protocols:
    template: |
      {%%
        // The server keywords for a protocol. An appProtocol names no CA to verify against.
        var ProtocolFlags = func(protocol string) string {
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

        var HasKeyword = func(flags string, keyword string) bool {
          return (" " + flags + " ") contains (" " + keyword + " ")
        }

        var IsHTTP2 = func(flags string) bool {
          return HasKeyword(flags, "proto h2") or HasKeyword(flags, "alpn h2")
        }

        // Profile lines that make HTTP/2's :scheme name the connection to the pod. HAProxy takes it from an absolute
        // URI, and otherwise sends https.
        var SchemeRules = func(tls bool) []string {
          if tls {
            return []string{"http-request replace-uri ^http:(.*) https:\\1 if { url_beg http: } # haptic:no-guard"}
          }
          // A WebSocket's HTTP/1.1 request needs a plain path. Any other Host could change the path.
          plainHost := `{ req.fhdr(host) -m reg '^[-.:\w\[\]]+$' }`
          const absoluteURI = "http://%[req.fhdr(host)]%[pathq]"
          condition := sprintf("{ path_beg / } %s !{ req.fhdr(upgrade) -m found }", plainHost)
          return []string{sprintf("http-request set-uri %s if %s # haptic:no-guard", absoluteURI, condition)}
        }
      %%}

  # HAProxy 3.4 adds a backend without a reload only if its profile is already loaded.
  features-110-http2-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- import "util-backend-protocols" for SchemeRules -%}
      {%%
        for tls in []bool{false, true} {
          Profile("", map[string]any{"mode": "http", "profile": SchemeRules(tls)})
        }
        if not capabilities.supports_dynamic_backends {
          return
        }
        Profile("", map[string]any{"profile": SchemeRules(true), "settings": map[string]any{"timeout tunnel": ""}})
        for attempts in append([]any{nil, 0}, toSlice(extraContext.preloadedRetries.attempts)...) {
          Profile("", map[string]any{"profile": SchemeRules(false), "retry": map[string]any{"attempts": attempts}})
        }
      %%}

  # A client may be silent for as long as its route's server timeout allows, as in a two-way gRPC stream.
  # The variable is set only for backends with a timeout of their own.
  backend-profile-200-client-timeout:
    template: |
      {%%-
        const timeout = "var(txn.haptic_timeout_server)"
        client := tostring(extraContext.timeouts.client)
        units := map[string]int{"ms": 1, "s": 1000, "m": 60000, "h": 3600000, "d": 86400000}
        milliseconds := toint(trimRight(client, "dhms")) * units[trimLeft(client, "0123456789")]
        show sprintf("http-request set-timeout client %s if { %s -m int gt %d }\n", timeout, timeout, milliseconds)
      -%%}
