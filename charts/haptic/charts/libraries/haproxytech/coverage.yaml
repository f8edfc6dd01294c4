# Maps the annotations of the HAProxy Kubernetes Ingress Controller to HAPTIC's settings.
# An empty entry is supported and sets the setting of its name. docs/reference/annotation-rules.md describes the fields.
templatingSettings:
  extraContext:
    annotationDialects:
      haproxytech:
        source: HAProxy Kubernetes Ingress Controller
        detect:
          ingressClasses: [haproxy]
          annotationPrefixes: [haproxy.org/, haproxy.com/]
          sharedPrefixes: [ingress.kubernetes.io/, ""]
        controllerDefaults: {sslRedirect: {enabled: true, code: 302}}
        readsServices: true
        serviceRoutes: [forwarded-for, ssl-passthrough]
        trueWords: [enabled, "on", t, "1"]
        falseWords: [disabled, "off", f, "0"]
        annotations:
          # Access control
          allow-list:
            setting: allowlist-source-range
            expands: pattern-files
            doc: &allow Admits only these clients, and others get 403. `patterns/NAME` reads `haproxytech.patternFiles`.
          whitelist: {setting: allowlist-source-range, expands: pattern-files, yields: true, doc: *allow}
          deny-list:
            setting: denylist-source-range
            expands: pattern-files
            doc: &deny "These clients get 403. `patterns/NAME` reads `haproxytech.patternFiles`."
          blacklist: {setting: denylist-source-range, expands: pattern-files, yields: true, doc: *deny}
          src-ip-header: {}
          auth-type: {values: {basic-auth: basic}}
          auth-secret: {defaults: {auth-secret-type: auth-map, auth-realm: Protected Content}}
          auth-realm: {}
          rate-limit-requests:
            status: different
            defaults: {rate-limit-status-code: 403}
            note: "Counts per Ingress, and only accepted requests."
          rate-limit-period: {}
          rate-limit-size: {}
          rate-limit-status-code: {}
          rate-limit-whitelist:
            setting: rate-limit-allowlist
            expands: pattern-files
            doc: "These clients are not limited. `patterns/NAME` reads `haproxytech.patternFiles`."

          # Requests and responses
          cors-enable:
            status: different
            defaults: {cors-allow-methods: ["*"], cors-allow-headers: ["*"], cors-max-age: 5}
            note: HAProxy always answers preflight requests.
          cors-allow-origin:
            feature: cors
            status: different
            setting: cors-origin-pattern
            type: text
            security: true
            doc: Allows scripts of the origins that match this regular expression, or of all with `*`.
            note: The expression must match the whole origin.
            defaultDoc: "`*`"
          cors-allow-methods: {}
          cors-allow-headers: {}
          cors-allow-credentials: {}
          cors-max-age:
            feature: cors
            setting: cors-max-duration
            type: duration
            doc: Time to cache a preflight response.
            defaultDoc: "`5s`"
          request-set-header: &headers
            status: different
            expressions: '%[\[{]|(^|\s)%[A-Za-z]{1,4}\b'
            doc: Sets these headers, and replaces any of the same name.
            note: "Only common fetches, such as `%[src]`, are valid."
          response-set-header: *headers
          set-host: {}
          path-rewrite: {}
          forwarded-for:
            status: different
            setting: forwardfor
            values: {"true": replace, "false": ignore}
            doc: Sends pods the client's address in X-Forwarded-For.
            note: The client's own header is replaced.
            defaultDoc: "`true`"
          request-capture:
            status: different
            note: "Logs headers, cookies and query parameters in the field `capture`. Converters are invalid."
          request-capture-len: {}
          request-redirect: {feature: redirects, type: text, doc: Redirects to this host and keeps the path.}
          request-redirect-code: {setting: temporary-redirect-code}
          ssl-redirect:
            status: different
            setting: https-redirect
            defaults: {https-redirect-code: 302}
            note: "The default is `sslRedirect.enabled`."
          ssl-redirect-code: {setting: https-redirect-code}
          ssl-redirect-port: {setting: https-redirect-port}
          ssl-passthrough:
            status: different
            note: "HTTP is redirected. On a Service, it needs `/` as the host's only path. The other controller has
              ignored it there since 1.8: remove it to keep decrypting."

          # Backends
          load-balance: {service: true, status: different, note: Hashing is consistent. rdp-cookie is invalid.}
          check:
            service: true
            status: different
            note: It is off unless a check annotation is set. Readiness probes decide otherwise.
          check-http: {service: true, setting: health-check-uri}
          check-interval: {service: true, setting: health-check-interval}
          abortonclose: {service: true, setting: abort-on-close}
          cookie-persistence:
            service: true
            status: different
            setting: session-cookie-name
            defaults: {affinity: cookie, session-cookie-path: /, session-cookie-keywords: [indirect, nocache]}
            doc: Keeps a client on one pod, with a cookie of this name.
            note: Cookies issued by the other controller are replaced.
          cookie-persistence-no-dynamic:
            service: true
            status: different
            setting: session-cookie-name
            defaults:
              affinity: cookie
              session-cookie-path: /
              session-cookie-keywords: [indirect, nocache]
              session-cookie-dynamic: false
            doc: Keeps a client on one pod, with a cookie of this name.
            note: The value is the pod's name.
          send-proxy-protocol:
            service: true
            setting: proxy-protocol
            values:
              proxy: send-proxy
              proxy-v1: send-proxy
              proxy-v2: send-proxy-v2
              proxy-v2-ssl: send-proxy-v2-ssl
              proxy-v2-ssl-cn: send-proxy-v2-ssl-cn
          server-ssl: {service: true, status: different, setting: backend-tls, note: HTTP/2 also needs server-proto.}
          server-proto:
            service: true
            setting: backend-protocol
            values: [h1, h2]
            defaultDoc: "the port's `appProtocol`, or `h1`"
          server-ca:
            service: true
            setting: backend-ca-secret
            defaults: {backend-ca-key: tls.crt}
            doc: "Secret whose `tls.crt` or `ca.crt` verifies pods."
          server-crt: {service: true, setting: backend-crt-secret}
          backend-config-snippet:
            service: true
            status: different
            setting: config-backend
            note: "Needs `allowSnippets`."
          route-acl:
            feature: canaries
            service: true
            status: different
            type: text
            doc: Sends a share of a path's requests to this Service.
            note: "Only `rand(TOTAL) lt WEIGHT`, on one of the Services that an Ingress lists for the same path."
          pod-maxconn: &service {service: true}
          standalone-backend: *service
          timeout-check: *service
          timeout-server: *service
          timeout-connect: &global
            service: true
            status: different
            note: Applies to this backend. The other controller reads it only from its ConfigMap.
          timeout-queue: *global
          timeout-tunnel: *global
          timeout-server-fin: *global

          # Not supported
          cors-respond-to-options:
            feature: cors
            status: unsupported
            accepts: ["true"]
            note: HAProxy always answers preflight requests.
          timeout-client: &frontend {feature: timeouts, status: unsupported, note: Set extraContext.timeouts.}
          timeout-http-request: *frontend
          timeout-http-keep-alive: *frontend
          scale-server-slots:
            feature: load-balancing
            status: unsupported
            note: Servers are added at run time without slots.
          cr-backend:
            service: true
            status: unsupported
            security: true
            note: Backend resources are not read and may contain access rules.
          client-ca:
            feature: client-certificates
            status: unsupported
            security: true
            note: Use haproxy-haptic.org/auth-tls-secret.
