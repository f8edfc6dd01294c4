# The keys of ingress-nginx's ConfigMap. settings.yaml translates those that depend on one another.
#   route     a key of extraContext.routeDefaults, whose annotation type checks the value
#   context   a path in extraContext; `type` is an annotation type, and `as` is list, number, seconds or duration
#   default   ingress-nginx's default, where HAPTIC's differs
#   values    replacements for the value
#   accepts   values that need no setting
#   note      a difference, or the reason why nothing is set
#   security  losing the key loses protection
templatingSettings:
  extraContext:
    migration:
      controllers:
        nginx-ingress:
          keys:
            proxy-body-size: {route: max-request-body-size, default: 1m}
            whitelist-source-range: {route: allowlist-source-range, security: true}
            allowlist-source-range: {route: allowlist-source-range, security: true}
            denylist-source-range: {route: denylist-source-range, security: true}
            force-ssl-redirect: {route: https-redirect, accepts: ["false"], security: true}
            global-auth-url: {route: auth-url, security: true}
            global-auth-method: {route: auth-method, security: true}
            global-auth-signin: {route: auth-signin}
            global-auth-signin-redirect-param: {route: auth-signin-redirect-param}
            global-auth-request-redirect: {route: auth-request-redirect}
            global-auth-response-headers: {route: auth-headers-succeed, security: true}
            custom-http-errors: {route: custom-errors}
            load-balance: {route: load-balance, values: {ewma: leastconn}, accepts: [round_robin], note: ewma becomes leastconn.}
            service-upstream: {route: service-upstream, accepts: ["false"]}
            use-gzip: {route: compress-enable, accepts: ["false"]}
            enable-brotli: {route: compress-enable, accepts: ["false"], note: Responses are compressed with gzip instead.}
            gzip-types: {route: compress-types}
            limit-req-status-code: &status {accepts: ["503"], note: Set haproxy-haptic.org/rate-limit-status-code on the Ingresses.}
            limit-conn-status-code: *status

            ssl-redirect: {context: sslRedirect.enabled, type: bool, security: true}
            http-redirect-code: {context: sslRedirect.code, type: redirect, as: number}
            hsts: {context: hsts.enabled, type: bool}
            hsts-max-age: {context: hsts.maxAge, type: number, as: number}
            hsts-include-subdomains: {context: hsts.includeSubdomains, type: bool}
            hsts-preload: {context: hsts.preload, type: bool}
            ssl-ciphers: {context: tlsCiphers, type: ciphers, security: true}
            ssl-session-tickets: {context: tlsSessionTickets, type: bool, accepts: ["false"], note: The key changes only with a reload.}
            proxy-connect-timeout: {context: timeouts.connect, type: seconds, as: seconds, default: "5"}
            client-header-timeout: {context: timeouts.httpRequest, type: seconds, as: seconds, default: "60"}
            client-body-timeout: {context: timeouts.client, type: seconds, as: seconds}
            keep-alive: {context: timeouts.httpKeepAlive, type: seconds, as: seconds, default: "75"}
            worker-shutdown-timeout: {context: hardStopAfter, type: seconds, as: seconds}
            disable-access-log: &log {context: accessLog.enabled, type: bool, values: {"true": "false"}, accepts: ["false"]}
            disable-http-access-log: *log
            enable-underscores-in-headers: {context: nginxIngress.underscoresInHeaders, type: bool}
            block-cidrs: {context: nginxIngress.blockCidrs, type: networks, as: list, security: true}
            block-user-agents: {context: nginxIngress.blockUserAgents, type: lines, as: list, security: true}
            block-referers: {context: nginxIngress.blockReferers, type: lines, as: list, security: true}

            use-http2: {accepts: ["true"], note: HTTP/2 is always offered.}
            generate-request-id: {accepts: ["true"], note: Requests without an ID always get one.}
            proxy-buffering: {accepts: ["off"], note: HAProxy streams bodies.}
            server-tokens: {accepts: ["false"], note: Set extraContext.serverHeader.}
            enable-ocsp: {accepts: ["false"], note: List your CAs' responders in extraContext.ocspResponders.}
            no-auth-locations: {accepts: [/.well-known/acme-challenge], note: Give these paths an Ingress without authentication.}
            no-tls-redirect-locations: {accepts: [/.well-known/acme-challenge], note: 'Give these paths an Ingress with ssl-redirect: "false".'}

          # Keys that change no response, as regular expressions with the reason.
          harmlessKeys:
            '^(log-format-.*|(http-|stream-)?access-log-.*|error-log-.*|skip-access-log-urls|disable-stream-access-log|debug-connections)$': The access log is JSON on stdout. Add fields with extraContext.accessLog.fields.
            '^(enable-(opentelemetry|opentracing|syslog|access-log-for-default-backend|auth-access-log)|(opentelemetry|opentracing|otlp|otel|zipkin|jaeger|datadog|syslog)-.*)$': Logs and traces have settings of their own.
            '^(nginx-status-.*|enable-vts-status|vts-.*)$': The statistics are on a port of the pods that the Service does not publish.
            '^(use-geoip2?|geoip2-.*)$': This only defines variables. A snippet or header that uses one is reported.
            '^(annotations-risk-level|annotation-value-word-blocklist)$': Snippets are translated, so no tenant text reaches the configuration.
            '^strict-validate-path-type$': Admission accepts Exact and Prefix paths with special characters. No path can change the configuration.
            '^(worker-.*|max-worker-.*|.*hash-(max|bucket)-size|upstream-keepalive-.*|keep-alive-requests|reuse-port|enable-multi-accept|lua-shared-dicts)$': This tunes NGINX itself.
            '^(client-(body|header)-buffer-size|proxy-(buffers-number|busy-buffers-size|max-temp-file-size|request-buffering)|ssl-(buffer-size|session-.*))$': This tunes NGINX's buffers and caches.
            '^(brotli-.*|gzip-(level|min-length))$': HAProxy compresses with gzip at a fixed level.
            '^global-auth-cache-.*$': Every request is checked.
