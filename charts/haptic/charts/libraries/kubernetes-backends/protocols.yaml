# The server keywords and rules for the protocol that a backend's pods speak: HTTP/1.1 or HTTP/2, with or without TLS.
templateSnippets:
  util-upgrade-offers:
    template: |
      {%%
        // Some clients offer TLS on every plain request (RFC 2817). Over HTTP/2, HAProxy would ask for a tunnel.
        // So would HAProxy 3.0 for an offer of h2c, of which it removes only the Upgrade header.
        const IgnoreTLSOffer = "http-request del-header '^(connection|upgrade)$' -m reg" +
          " if { req.hdr(upgrade) -i -m reg '^tls(/|$)' } !{ req.hdr(upgrade) -i websocket }" +
          " || { req.hdr(connection) -i upgrade } !{ req.fhdr(upgrade) -m found }"
      %%}

  util-backend-protocols:
    template: |
      {%- import "util-upgrade-offers" for IgnoreTLSOffer -%}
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

        // `flags` are the keywords of a server, separated by spaces.
        var HasKeyword = func(flags string, keyword string) bool {
          return (" " + flags + " ") contains (" " + keyword + " ")
        }

        var IsHTTP2 = func(flags string) bool {
          return HasKeyword(flags, "proto h2") or HasKeyword(flags, "alpn h2")
        }

        // Makes HTTP/2's :scheme name the connection to the pod. HAProxy takes it from an absolute URI, and otherwise
        // sends https.
        var SchemeRule = func(tls bool) string {
          if tls {
            return "http-request replace-uri ^http:(.*) https:\\1 if { url_beg http: }"
          }
          // A WebSocket's HTTP/1.1 request needs a plain path. Any other Host could change the path.
          plainHost := `{ req.fhdr(host) -m reg '^[-.:\w\[\]]+$' }`
          condition := sprintf("{ path_beg / } %s !{ req.fhdr(upgrade) -m found }", plainHost)
          return "http-request set-uri http://%[req.fhdr(host)]%[pathq] if " + condition
        }

        // A timeout resets a gRPC stream, which clients take as final. So it may stay quiet for as long as a WebSocket,
        // unless its route has a server timeout and no tunnel timeout. A complete request still waits only the server
        // timeout for response headers, and then gets UNAVAILABLE.
        var grpcStreamRules = func() []string {
          const isGRPC = "{ req.fhdr(content-type) -m beg application/grpc }"
          const set = "http-request set-var(txn.stream_timeout) %s if %s"
          const extend = "%s set-timeout %s var(txn.stream_timeout) if { cur_%s_timeout,sub(txn.stream_timeout) lt 0 }"
          return []string{
            sprintf(set, "be_tunnel_timeout", isGRPC + " !{ var(txn.haptic_timeout_server) -m found }"),
            sprintf(set, "var(txn.haptic_timeout_tunnel)", isGRPC),
            sprintf(extend, "http-request", "client", "client"),
            sprintf(extend, "http-response", "server", "server"),
          }
        }

        // The profile lines of a backend whose pods speak HTTP/2.
        var HTTP2Rules = func(tls bool) []string {
          return append(grpcStreamRules(), IgnoreTLSOffer, SchemeRule(tls)) | map(rule => rule + " # haptic:no-guard")
        }
      %%}

  # Preloads the profiles of HTTP/2 backends. HAProxy 3.4 adds a backend without a reload only if its profile is loaded.
  features-110-http2-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- import "util-backend-protocols" for HTTP2Rules -%}
      {%- import "util-route-records" for BackendSpec, RetrySpec -%}
      {%%
        names := map[bool]string{false: "HTTP/2", true: "HTTP/2 with TLS"}
        for tls in []bool{false, true} {
          Profile("", BackendSpec{mode: "http", profile: HTTP2Rules(tls), purpose: names[tls]})
        }
        if not capabilities.supports_dynamic_backends {
          return
        }
        for tls in []bool{false, true} {
          lines := append([]string{"http-reuse always"}, HTTP2Rules(tls)...)
          Profile("", BackendSpec{profile: lines, purpose: "gRPC auth services, " + names[tls]})
        }
        settings := map[string]any{"timeout tunnel": ""}
        Profile("", BackendSpec{profile: HTTP2Rules(true), settings: settings, purpose: names[true]})
        for attempts in append([]any{nil, 0}, toSlice(extraContext.preloadedRetries.attempts)...) {
          purpose := sprintf("HTTP/2, retries (%v)", attempts | fallback("default"))
          Profile("", BackendSpec{profile: HTTP2Rules(false), retry: RetrySpec{attempts: attempts}, purpose: purpose})
        }
      %%}

  # A client may be silent for as long as its route's server timeout allows, as in a two-way gRPC stream.
  # The variable is set only for backends with a timeout of their own.
  backend-profile-200-client-timeout:
    template: |
      {%%-
        const timeout = "var(txn.haptic_timeout_server)"
        const isLonger = "{ cur_client_timeout,sub(txn.haptic_timeout_server) lt 0 }"
        show sprintf("http-request set-timeout client %s if { %s -m found } %s\n", timeout, timeout, isLonger)
      -%%}
