# The keys of the two HAProxy controllers' ConfigMaps that are not defaults for an annotation of the same name.
# ../migrate-nginx/keys.yaml describes the fields. settings.yaml translates all others through the library's table.
#   backendKeys  annotations that apply to every Ingress of a Service, besides those that a Service can have
templatingSettings:
  extraContext:
    migration:
      controllers:
        haproxytech:
          keys:
            timeout-connect: &connect {context: timeouts.connect, type: duration, as: duration, default: 5s}
            timeout-client: &client {context: timeouts.client, type: duration, as: duration}
            timeout-server: &server {context: timeouts.server, type: duration, as: duration}
            timeout-queue: &queue {context: timeouts.queue, type: duration, as: duration}
            timeout-tunnel: &tunnel {context: timeouts.tunnel, type: duration, as: duration}
            timeout-http-request: &request {context: timeouts.httpRequest, type: duration, as: duration}
            timeout-http-keep-alive: &keepAlive {context: timeouts.httpKeepAlive, type: duration, as: duration}
            hard-stop-after: &stop {context: hardStopAfter, type: duration, as: duration}
            maxconn: &connections {context: maxconn, type: positive, as: number}
            tls-alpn: &alpn {accepts: ["h2,http/1.1"], note: HTTP/2 and HTTP/1.1 are always offered.}
            forwarded-for: {route: forwardfor, accepts: ["true"], values: {"false": ignore}}
            http-connection-mode: {accepts: [http-keep-alive], note: Connections are kept alive.}
            client-strict-sni: {accepts: ["false"], security: true, note: Unknown names fail the handshake only without a default certificate.}
          harmlessKeys:
            '^(syslog-server|log-format.*|logasap|dontlognull)$': &log The access log is JSON on stdout. Add fields with extraContext.accessLog.fields.
            '^(nbthread|clean-certs|scale-server-slots|client-crt-optional)$': &tuning This tunes the other controller itself.
            '^(stats-config-snippet|cr-frontend-stats|prometheus-.*)$': &stats The statistics are on a port of the pods that the Service does not publish.
        haproxy-ingress:
          keys:
            timeout-connect: *connect
            timeout-client: *client
            timeout-server: *server
            timeout-queue: *queue
            timeout-tunnel: *tunnel
            timeout-http-request: *request
            timeout-keep-alive: *keepAlive
            timeout-stop: *stop
            max-connections: *connections
            tls-alpn: *alpn
            ssl-redirect: {context: sslRedirect.enabled, type: bool, security: true}
            hsts: {context: hsts.enabled, type: bool}
            hsts-max-age: {context: hsts.maxAge, type: number, as: number}
            hsts-include-subdomains: {context: hsts.includeSubdomains, type: bool}
            hsts-preload: {context: hsts.preload, type: bool}
            ssl-ciphers: {context: tlsCiphers, type: ciphers, security: true}
            ssl-cipher-suites: {context: tlsCiphersuites, type: ciphers, security: true}
            use-proxy-protocol: {context: proxyProtocol.enabled, type: bool, security: true}
            no-tls-redirect-locations: {accepts: [/.well-known/acme-challenge], note: 'Give these paths an Ingress with ssl-redirect: "false".'}
          harmlessKeys:
            '^(syslog-.*|.*-log-format)$': *log
            '^(nb(thread|proc.*)|(use-)?cpu-map|use-(chroot|htx|haproxy-user)|(user|group)name|master-.*|worker-.*|load-server-state|external-has-lua|slots-min-free|dynamic-scaling|backend-server-.*|auth-proxy)$': *tuning
            '^(stats-.*|(healthz|prometheus)-port|bind-ip-addr-(healthz|prometheus|stats))$': *stats
            '^cross-namespace-secrets-.*$': An Ingress that needs this is reported, with the opt-in.
          backendKeys: [limit-rps, limit-rpm, limit-connections, headers,
            request-add-headers, request-set-headers, request-del-headers, response-add-headers, response-set-headers, response-del-headers,
            http-response-400, http-response-401, http-response-403, http-response-405, http-response-407, http-response-408,
            http-response-410, http-response-413, http-response-425, http-response-429, http-response-500]
