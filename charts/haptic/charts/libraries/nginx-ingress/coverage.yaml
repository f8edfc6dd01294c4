# docs/reference/annotation-rules.md describes the fields. An empty entry is supported and sets the setting of its name.
templatingSettings:
  extraContext:
    annotationDialects:
      nginx-ingress:
        source: ingress-nginx
        detect: {ingressClasses: [nginx], annotationPrefixes: [nginx.ingress.kubernetes.io/]}
        controllerDefaults: {sslRedirect: {enabled: true, code: 308}, hsts: {enabled: true, includeSubdomains: true}}
        # NGINX's burst counts the requests after the first.
        extraBurst: 1
        annotations:
          proxy-connect-timeout:
            status: different
            setting: timeout-connect
            type: seconds
            note: The client gets 503 instead of 504.
          proxy-read-timeout: &timeout
            defaultDoc: "`timeouts.server`"
            feature: timeouts
            status: different
            type: seconds
            doc: How long HAProxy waits for a pod to send or accept data.
            note: "The larger of the read and send timeouts applies to both directions, also for WebSockets."
          proxy-send-timeout: *timeout
          proxy-next-upstream:
            feature: retries
            status: different
            type: tokens
            doc: The failures after which HAProxy tries a request again.
            note: "Only GET, HEAD and OPTIONS are sent twice, even with non_idempotent. http_429 is not retried."
            defaultDoc: "`error`"
          proxy-next-upstream-tries:
            feature: retries
            status: different
            type: weight
            doc: Limits the attempts for one request.
            note: 0 means four attempts instead of unlimited.
            defaultDoc: "`4`"
          load-balance:
            status: different
            values: {round_robin: roundrobin, ewma: leastconn, least_conn: leastconn, ip_hash: source}
            note: ewma becomes leastconn.
            defaultDoc: "`round_robin`"
          upstream-hash-by: {setting: consistent-hash-by, expands: nginx, replace: {"$$": "$"}}
          proxy-body-size:
            status: different
            setting: max-request-body-size
            doc: Limits the size of a request body. A larger one gets 413.
            note: Only routeDefaults sets a default limit. With the protocol GRPC, gRPC streams are not counted.
          proxy-request-buffering:
            status: different
            setting: request-buffering
            note: "Buffers the first 24 KiB, and is off by default. A larger chunked body reaches the pod
              without Content-Length."
          proxy-buffer-size:
            feature: bodies
            status: different
            type: size
            lenient: true
            doc: States how much space a pod's response headers need.
            note: "`buffers.size` limits the headers of all routes. A value that exceeds it gets an Event."
          service-upstream: {}
          backend-protocol:
            status: different
            values: {HTTP: h1, AUTO_HTTP: h1, HTTPS: h1-ssl, GRPC: h2, GRPCS: h2-ssl}
            note: AUTO_HTTP means HTTP. FCGI and AJP are invalid.
            defaultDoc: the port's `appProtocol`, or `HTTP`
          proxy-ssl-secret:
            feature: protocols
            type: reference
            security: true
            doc: Secret with the CA of the pods and an optional client certificate.
          proxy-ssl-verify:
            feature: protocols
            status: different
            type: bool
            security: true
            needs: proxy-ssl-secret
            doc: Verifies the pod's certificate against the CA in `proxy-ssl-secret`.
            note: "Without proxy-ssl-name, any name from the CA is accepted. A rejected pod gives 503 instead of 502."
          proxy-ssl-name:
            feature: protocols
            status: different
            type: nginx-ssl-name
            security: true
            doc: Name that the pod's certificate must have. `$host` is the request's host.
            note: With proxy-ssl-verify, `$host` is sent as SNI even without proxy-ssl-server-name.
          proxy-ssl-server-name: {feature: protocols, type: bool, doc: Sends proxy-ssl-name as SNI.}
          proxy-ssl-ciphers: {setting: backend-ciphers}
          proxy-ssl-protocols:
            status: different
            setting: backend-ssl-protocols
            note: Versions between the lowest and the highest are offered too.

          affinity:
            status: different
            note: "Sessions are never rebalanced, as with affinity-mode persistent. Cookies issued by ingress-nginx are
              replaced."
          affinity-canary-behavior:
            status: different
            setting: canary-sticky
            values: {sticky: true, legacy: false}
            note: "A second cookie keeps clients on both sides of the split. The canary's header and cookie win over it,
              and their choice lasts only with `nginxIngress.stickyCanaries`."
            defaultDoc: "`sticky`"
          session-cookie-name: {}
          session-cookie-path: {}
          session-cookie-domain: {}
          session-cookie-samesite: {}
          session-cookie-secure: {doc: Secure attribute. Responses over HTTPS always have it.}
          session-cookie-max-age: {}
          session-cookie-expires:
            feature: affinity
            status: different
            type: number
            doc: Seconds for which browsers keep the affinity cookie.
            note: Sets Max-Age instead of Expires.

          use-regex:
            feature: paths
            status: different
            type: bool
            security: true
            doc: Matches paths as regular expressions.
            note: Covers the host's Ingresses in this namespace. Lookbehind and backreferences are invalid.
          rewrite-target:
            feature: rewrites
            kinds: [Ingress]
            status: different
            type: text
            expands: nginx
            doc: Replaces the path that pods get. `$1` is the first group of the rule's path. A target that is
              a URL with a query keeps the client's query, unless it ends with `?`.
            note: Implies use-regex for the host's Ingresses in this namespace. Only nine groups are available. Pods
              get the decoded path with merged slashes.
          app-root:
            status: different
            setting: root-redirect
            expands: nginx
            doc: Redirects requests for `/` to this path.
            note: "It has no effect if another namespace serves `/`. Access rules apply first."
          permanent-redirect:
            {status: different, expands: nginx, note: &later Access rules and the HTTPS redirect apply first.}
          permanent-redirect-code: {}
          temporal-redirect: {status: different, setting: temporary-redirect, expands: nginx, note: *later}
          temporal-redirect-code: {setting: temporary-redirect-code}
          from-to-www-redirect: {setting: apex-www-redirect}
          ssl-redirect:
            status: different
            setting: https-redirect-tls-hosts
            note: "The default is `sslRedirect.enabled`."
          force-ssl-redirect: {setting: https-redirect}
          hsts: &global
            status: different
            note: Applies to this Ingress. ingress-nginx reads it only from its ConfigMap.
          hsts-max-age: *global
          hsts-include-subdomains: *global
          hsts-preload: *global
          server-alias:
            status: different
            setting: host-alias
            expands: nginx-aliases
            note: Covers the host's Ingresses in this namespace. Without nginxIngress.allowAliasExpressions, an
              expression is ignored, and a wildcard matches only one label.
          ssl-passthrough:
            status: different
            note: Connects to the pods instead of the cluster IP. Address lists apply; with any other access
              check, the routes fail closed.
          ssl-ciphers: {}
          default-backend: {}
          custom-http-errors:
            status: different
            setting: custom-errors
            note: The response keeps its own status, and takes only the body and its type from the page.

          upstream-vhost: {setting: set-host, expands: nginx}
          x-forwarded-prefix: {expands: nginx}
          connection-proxy-header:
            status: different
            setting: backend-connection-header
            note: "keep-alive is left out, as HTTP/1.1 implies it."
          custom-headers: {setting: response-headers-configmap}
          custom-request-headers:
            status: different
            setting: request-set-header
            type: piped-headers
            doc: Sets request headers.
            note: Sets request headers. ingress-nginx ignores it.
          custom-response-headers:
            status: different
            setting: response-set-header
            type: piped-headers
            doc: Sets response headers.
            note: Sets response headers. ingress-nginx ignores it.
          configuration-snippet: &snippet
            feature: snippets
            status: different
            type: lines
            replace: &crlf {"\r\n": "\n"}
            security: true
            optional: true
            doc: Applies NGINX directives to requests.
            note: Common directives are translated. Any other is reported, and the paths that it could protect
              return 503.
          server-snippet: *snippet
          auth-snippet:
            feature: external-auth
            kinds: [Ingress]
            status: different
            type: lines
            replace: *crlf
            security: true
            optional: true
            doc: Changes the request to the auth service with NGINX directives.
            note: Translates proxy_set_header, proxy_read_timeout, set, if and return. A directive that it cannot
              enforce makes the routes return 503.
          proxy-cookie-domain:
            status: different
            setting: response-cookie-domain
            type: nginx-pair
            expands: nginx
            note: &cookies In an expression, lookbehind and backreferences are invalid.
          proxy-cookie-path:
            {status: different, setting: response-cookie-path, type: nginx-pair, expands: nginx, note: *cookies}
          proxy-redirect-from:
            status: different
            setting: response-location-rewrite-from
            expands: nginx
            note: Changes Location but not Refresh. An expression after `~` or `~*` has no lookbehind or backreferences.
          proxy-redirect-to:
            setting: response-location-rewrite-to
            expands: nginx
            doc: Text that replaces the matched start of the Location header. `off` keeps the header as it is.
          enable-access-log: {setting: access-log}
          enable-cors:
            setting: cors-enable
            defaults:
              cors-allow-credentials: true
              cors-max-age: 1728000
              cors-allow-headers: [DNT, Keep-Alive, User-Agent, X-Requested-With, If-Modified-Since, Cache-Control,
                Content-Type, Range, Authorization]
            doc: Adds CORS headers and answers OPTIONS requests before authentication.
          cors-allow-origin:
            lenient: true
            doc: Origins whose scripts may read responses. A wildcard is one label, and a value like `$http_origin`
              means `*`.
          cors-allow-methods: {lenient: true}
          cors-allow-headers: {lenient: true}
          cors-expose-headers: {lenient: true}
          cors-allow-credentials: {doc: Allows cookies. Browsers ignore it for the origin `*`.}
          cors-max-age: {lenient: true}

          allowlist-source-range: {}
          whitelist-source-range: {setting: allowlist-source-range}
          denylist-source-range: {}
          satisfy: {status: different, note: The deny list always applies.}
          limit-rps:
            setting: rate-limit-rps
            defaults: &limits {rate-limit-burst-multiplier: 5, rate-limit-status-code: 503}
          limit-rpm: {setting: rate-limit-rpm, defaults: *limits}
          limit-burst-multiplier:
            setting: rate-limit-burst-multiplier
            doc: A client may send this many times its limit at once, and one more request.
          limit-connections: {setting: rate-limit-connections, defaults: *limits}
          limit-allowlist: {setting: rate-limit-allowlist}
          limit-whitelist: {setting: rate-limit-allowlist}
          limit-rate: {feature: bodies, type: number, doc: Limits each response to this many KiB per second.}
          limit-rate-after:
            feature: bodies
            status: different
            type: number
            doc: Exempts responses up to this many KiB from `limit-rate`.
            note: A larger response is limited from its first byte.

          auth-type: {status: different, note: The type basic works the same. The type digest is not supported.}
          auth-secret: {status: different, note: It is enforced even without auth-type.}
          auth-secret-type: {}
          auth-realm: {}
          auth-url:
            status: different
            expands: nginx
            skipsVerification: true
            note: "The host must be fixed or `$host`. The auth service has 10 seconds to respond."
          auth-signin: {expands: nginx, defaults: {auth-signin-redirect-param: rd}}
          auth-signin-redirect-param: {}
          auth-method: {}
          auth-request-redirect: {expands: nginx}
          auth-response-headers: {setting: auth-headers-succeed}
          auth-proxy-set-headers: {setting: auth-headers-configmap}
          auth-tls-secret:
            status: different
            note: Protects the host's Ingresses in this namespace. A missing or untrusted certificate gets 403.
          auth-tls-verify-client:
            status: different
            values: {"on": required, optional: optional, optional_no_ca: optional_no_ca, "off": false}
            lenient: true
            note: "An invalid value means on. With optional_no_ca, auth-tls-match-cn needs a verified certificate."
          auth-tls-error-page: {expands: nginx, doc: Redirects clients without a trusted certificate.}
          auth-tls-pass-certificate-to-upstream: {setting: auth-tls-cert-header}
          auth-tls-match-cn: {}

          canary:
            status: different
            note: Both Ingresses must be in one namespace. The canary also inherits balancing and affinity.
          canary-by-header: {}
          canary-by-header-value: {}
          canary-by-header-pattern: {}
          canary-by-cookie: {}
          canary-weight: {}
          canary-weight-total: {doc: "The weight that stands for all requests, at least 100."}
          mirror-target:
            status: different
            skipsVerification: true
            doc: Sends a copy of each request to this URL.
            note: "Copies the request after rewrites, and only if it fits in 24 KiB with its headers."
          mirror-host: {}

          stream-snippet: {feature: snippets, status: unsupported, note: Use a TCPRoute.}
          enable-modsecurity: &waf
            feature: waf
            status: unsupported
            security: true
            accepts: ["false"]
            note: Enable the library spoa-hub and connect a WAF.
          enable-owasp-core-rules: *waf
          modsecurity-snippet: *waf
          modsecurity-transaction-id: {feature: waf, status: unsupported, note: There is no built-in WAF.}
          global-rate-limit:
            feature: rate-limits
            status: unsupported
            security: true
            note: &local For shared rate limits, set rateLimit.shared.enabled and use rate-limit-algorithm.
          global-rate-limit-window: &shared {feature: rate-limits, status: unsupported, note: *local}
          global-rate-limit-key: *shared
          global-rate-limit-ignored-cidrs: *shared
          enable-global-auth:
            feature: external-auth
            kinds: [Ingress]
            type: bool
            security: true
            doc: "If false, the `auth-url` of `routeDefaults` does not apply. If true, an `auth-url` is required."
            defaultDoc: the global `auth-url` applies
          auth-tls-verify-depth: &depth
            feature: client-certificates
            status: unsupported
            note: A chain of any length to the CA is accepted. Limit it with the CA's path length constraint.
          proxy-ssl-verify-depth:
            feature: protocols
            status: unsupported
            note: A chain of any length to the CA is accepted. Limit it with the CA's path length constraint.
          auth-always-set-cookie:
            feature: external-auth
            status: unsupported
            accepts: ["true"]
            note: The auth service's cookies are always passed on.
          auth-cache-key: &cache {feature: external-auth, status: unsupported, note: Every request is checked.}
          auth-cache-duration: *cache
          auth-keepalive: &keepalive
            feature: external-auth
            status: unsupported
            note: Connections to the auth service are reused by default, except for NTLM and Negotiate.
          auth-keepalive-share-vars: *keepalive
          auth-keepalive-requests: *keepalive
          auth-keepalive-timeout: *keepalive
          affinity-mode:
            feature: affinity
            status: unsupported
            accepts: [persistent]
            note: Sessions are never rebalanced.
          session-cookie-change-on-failure:
            feature: affinity
            status: unsupported
            accepts: ["true"]
            note: A session always leaves a failed pod.
          session-cookie-conditional-samesite-none:
            feature: affinity
            status: unsupported
            accepts: ["false"]
            note: All browsers get the same cookie.
          session-cookie-hash: {feature: affinity, status: unsupported, note: The cookie is always a SHA-256 hash.}
          upstream-hash-by-subset: &subset
            feature: load-balancing
            status: unsupported
            accepts: ["false"]
            note: A key maps to one pod.
          upstream-hash-by-subset-size: *subset
          proxy-next-upstream-timeout:
            feature: retries
            status: unsupported
            accepts: ["0"]
            note: Retries are limited by number only.
          proxy-buffering: &buffers
            feature: bodies
            status: unsupported
            accepts: ["off", "0"]
            note: HAProxy streams bodies.
          proxy-buffers-number: *buffers
          proxy-busy-buffers-size: *buffers
          proxy-max-temp-file-size: *buffers
          client-body-buffer-size: *buffers
          proxy-http-version:
            feature: protocols
            status: unsupported
            accepts: ["1.1"]
            note: Requests are not downgraded to HTTP/1.0.
          preserve-trailing-slash:
            feature: rewrites
            status: unsupported
            accepts: ["true"]
            note: Redirects always keep the path.
          ssl-prefer-server-ciphers:
            feature: client-tls
            status: unsupported
            accepts: ["true"]
            note: The server's order always applies.
          mirror-request-body:
            feature: mirrors
            status: unsupported
            accepts: ["on"]
            note: Copies always include the body.
          use-proxy-protocol:
            feature: protocols
            status: unsupported
            accepts: ["false"]
            note: Set extraContext.proxyProtocol.
          http2-push-preload: &absent {status: unsupported, accepts: ["false"], note: The libraries have no equivalent.}
          disable-proxy-intercept-errors: *absent
          relative-redirects: *absent
          use-port-in-redirects: *absent
          enable-rewrite-log:
            feature: logging
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
          enable-opentelemetry:
            feature: logging
            status: unsupported
            accepts: ["false"]
            note: &tracing For OpenTelemetry traces, set haproxy.telemetry.enabled and extraContext.tracing.
          opentelemetry-trust-incoming-span:
            feature: logging
            status: unsupported
            accepts: ["false"]
            note: *tracing
          opentelemetry-operation-name:
            feature: logging
            status: unsupported
            accepts: ["false"]
            note: *tracing
          enable-opentracing:
            feature: logging
            status: unsupported
            accepts: ["false"]
            note: *tracing
          opentracing-trust-incoming-span:
            feature: logging
            status: unsupported
            accepts: ["false"]
            note: *tracing
          fastcgi-index:
            feature: protocols
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
          fastcgi-params-configmap:
            feature: protocols
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
