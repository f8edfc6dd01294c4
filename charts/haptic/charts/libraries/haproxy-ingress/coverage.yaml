# Maps the annotations of HAProxy Ingress to HAPTIC's settings.
# An empty entry is supported and sets the setting of its name. docs/reference/annotation-rules.md describes the fields.
templatingSettings:
  extraContext:
    annotationDialects:
      haproxy-ingress:
        source: HAProxy Ingress
        detect:
          ingressClasses: [haproxy]
          annotationPrefixes: [haproxy-ingress.github.io/]
          sharedPrefixes: [ingress.kubernetes.io/, ""]
        controllerDefaults: {sslRedirect: {enabled: true, code: 302}, hsts: {enabled: true, maxAge: 15768000}}
        readsServices: true
        serviceRoutes:
          ['(allow|deny|white)list-source-.*', 'auth-(type|secret|realm|url|signin|method|headers-.*)', 'oauth.*',
           'cors-.*', 'hsts.*', 'limit-.*', '(re.*-)?headers', 'http-response-(4..|500)', proxy-body-size,
           redirect-to, rewrite-target, ssl-redirect]
        trueWords: [t, "1"]
        falseWords: [f, "0"]
        annotations:
          # Backends
          timeout-connect: &service {service: true}
          timeout-server: *service
          timeout-server-fin: *service
          timeout-queue: *service
          timeout-tunnel: *service
          timeout-http-request: *service
          timeout-keep-alive: *service
          maxconn-server: *service
          maxqueue-server: *service
          initial-weight: *service
          proxy-protocol: *service
          balance-algorithm: {service: true, status: different, setting: load-balance, note: Hashing is consistent.}
          backend-check-interval: {service: true, setting: health-check-interval}
          health-check-uri: *service
          health-check-addr: *service
          health-check-port: *service
          health-check-interval: *service
          health-check-rise-count: {service: true, setting: health-check-rise}
          health-check-fall-count: {service: true, setting: health-check-fall}
          agent-check-port: *service
          agent-check-addr: *service
          agent-check-interval: *service
          agent-check-send: *service
          affinity:
            service: true
            status: different
            defaults: {session-cookie-path: /}
            note: Cookies issued by the other controller are replaced.
          session-cookie-name: *service
          session-cookie-strategy: *service
          session-cookie-keywords: *service
          session-cookie-domain: *service
          session-cookie-preserve: *service
          session-cookie-dynamic: *service
          session-cookie-same-site:
            service: true
            setting: session-cookie-samesite
            values: {"true": None, "false": ""}
            doc: Adds SameSite=None and Secure to the affinity cookie.
          backend-protocol: *service
          secure-backends: {service: true, setting: backend-tls}
          secure-sni: {service: true, setting: backend-sni}
          secure-crt-secret:
            service: true
            status: different
            setting: backend-crt-secret
            note: &implied "It turns TLS on. `file://` is invalid."
          secure-verify-ca-secret: {service: true, status: different, setting: backend-ca-secret, note: *implied}
          secure-verify-hostname: {service: true, setting: backend-verify-host}
          ssl-ciphers-backend: {service: true, setting: backend-ciphers}
          ssl-cipher-suites-backend: {service: true, setting: backend-ciphersuites}
          config-backend: {service: true, status: different, note: "Needs `allowSnippets`."}
          config-frontend: &snippet
            status: different
            note: "Needs `allowSnippets`. The other controller reads it only from its ConfigMap."
          config-defaults: *snippet
          config-global: *snippet

          # Requests and responses
          path-type:
            status: different
            note: "The default is begin for `haproxyIngress.classes`, and else prefix. The longest path wins whatever
              its type."
            defaultDoc: "`begin` or `prefix`"
          rewrite-target: {setting: prefix-rewrite}
          server-alias: {status: different, setting: host-alias, note: &own Covers only the paths of this Ingress.}
          server-alias-regex: {status: different, setting: host-alias-regex, note: *own}
          app-root:
            status: different
            setting: root-redirect
            note: "It has no effect if another Ingress serves `/`."
            doc: Redirects requests for `/` to this path.
          redirect-to: {setting: temporary-redirect}
          redirect-to-code:
            status: different
            setting: temporary-redirect-code
            note: &global Applies to this Ingress. The other controller reads it only from its ConfigMap.
          redirect-from: {defaults: {redirect-from-code: 302}}
          redirect-from-code: &local {status: different, note: *global}
          default-backend-redirect: *local
          default-backend-redirect-code: *local
          forwardfor: *local
          ssl-redirect:
            status: different
            setting: https-redirect-tls-hosts
            defaults: {https-redirect-code: 302}
            note: "The default is `sslRedirect.enabled`."
          ssl-redirect-code: {status: different, setting: https-redirect-code, note: *global}
          hsts: {defaults: {hsts-max-age: 15768000}}
          hsts-max-age: {}
          hsts-include-subdomains: {}
          hsts-preload: {}
          ssl-passthrough: {}
          ssl-passthrough-http-port: {}
          ssl-ciphers: {}
          ssl-cipher-suites: {setting: ssl-ciphersuites}
          tls-alpn: {}
          headers:
            status: different
            setting: request-set-header
            yields: true
            expressions: &fetch '%[\[{]'
            doc: Sets request headers.
            note: &fetches "Only common fetches, such as `%[src]` and `%[service]`, are valid."
          request-del-headers: {setting: request-remove-header}
          response-del-headers: {setting: response-remove-header}
          request-set-headers:
            status: different
            setting: request-set-header
            expressions: *fetch
            note: *fetches
            doc: Sets request headers.
          response-set-headers:
            status: different
            setting: response-set-header
            expressions: *fetch
            note: *fetches
            doc: Sets response headers.
          response-add-headers:
            {status: different, setting: response-add-header, expressions: *fetch, note: *fetches}
          request-add-headers: {status: different, setting: request-add-header, expressions: *fetch, note: *fetches}
          http-response-400: &page
            feature: error-pages
            status: different
            type: lines
            doc: Sets the error page for this status.
            note: &size "Replaces HAProxy's own response. It may have 6000 bytes, and a status from 300."
          http-response-401: *page
          http-response-403: *page
          http-response-405: *page
          http-response-407: *page
          http-response-408: *page
          http-response-410: *page
          http-response-413: *page
          http-response-421: *page
          http-response-425: *page
          http-response-429: *page
          http-response-500: *page
          http-response-501: &failure
            feature: error-pages
            service: true
            status: different
            type: lines
            note: *size
            doc: Sets the error page for this status.
          http-response-502: *failure
          http-response-503: *failure
          http-response-504: *failure
          http-response-200: {status: unsupported, note: Use haproxy-haptic.org/fixed-response.}
          http-response-404: {status: unsupported, note: The page is global. Replace the file 404.http.}
          http-response-495: {status: unsupported, note: An untrusted certificate fails the handshake. Remove it.}
          http-response-496: {status: unsupported, note: A missing certificate gets 403. Use http-response-403.}
          proxy-body-size: {setting: max-request-body-size}
          cors-enable: {defaults: {cors-allow-credentials: true}}
          cors-allow-origin-regex:
            status: different
            replace: {" ": "|"}
            note: An expression must match the whole origin.
          cors-allow-origin: {}
          cors-allow-methods: {}
          cors-allow-headers: {}
          cors-expose-headers: {}
          cors-allow-credentials: {}
          cors-max-age: {}

          # Access control
          allowlist-source-range: {}
          denylist-source-range: {}
          whitelist-source-range: {setting: allowlist-source-range, yields: true}
          allowlist-source-header:
            status: different
            setting: src-ip-header
            note: "The address also applies to the deny list, limits and logs."
          limit-rps:
            status: different
            setting: rate-limit-rps
            note: &requests Counts requests instead of connections.
          limit-rpm: {status: different, setting: rate-limit-rpm, note: *requests}
          limit-connections: {status: different, setting: rate-limit-connections, note: *requests}
          limit-whitelist: {setting: rate-limit-allowlist}
          auth-type: {}
          auth-secret: {}
          auth-realm: {}
          auth-method: {}
          auth-headers-request: {}
          auth-headers-fail: {}
          auth-url: {defaults: {auth-headers-succeed: ["*"], auth-headers-fail: ["*"]}, skipsVerification: true}
          auth-signin:
            status: different
            replace:
              "%[path]": $uri
              "%[pathq]": $request_uri
              "%[hdr(host)]": $http_host
              "%[req.hdr(host)]": $http_host
            reject: '%\['
            note: "Expressions other than path, pathq and hdr(host) are invalid."
          auth-headers-succeed: {status: different, note: Content headers are never copied.}
          oauth: {status: different, note: The rule for oauth2-proxy must be a prefix on the same host.}
          oauth-uri-prefix: {}
          oauth-headers: {status: different, note: "Takes header names. The `header:source` form is invalid."}
          auth-tls-secret:
            status: different
            note: "Protects only the paths of this Ingress, not the whole host. A missing certificate gets 403."
          auth-tls-verify-client: {status: different, note: optional_no_ca is invalid.}
          auth-tls-error-page: {status: different, note: An untrusted certificate fails the handshake instead.}
          auth-tls-cert-header: {}

          # Not supported
          waf:
            feature: waf
            status: unsupported
            security: true
            note: &waf Enable the library spoa-hub and connect a WAF.
          waf-mode: {feature: waf, status: unsupported, note: *waf}
          auth-tls-strict:
            feature: client-certificates
            status: unsupported
            accepts: ["true"]
            note: With an unusable CA, the routes always fail closed.
          auth-external-placement:
            feature: external-auth
            status: unsupported
            accepts: [frontend]
            note: Authentication always runs in the frontend.
          ssl-options-host: &options
            feature: client-tls
            status: unsupported
            security: true
            note: Use extraContext.minTLSVersion or haproxy-haptic.org/backend-ssl-protocols.
          ssl-options-backend:
            feature: protocols
            status: unsupported
            security: true
            note: Use extraContext.minTLSVersion or haproxy-haptic.org/backend-ssl-protocols.
          tcp-service-port: {feature: paths, status: unsupported, security: true, note: Use a TCPRoute.}
          http-header-match: &match {feature: paths, status: unsupported, security: true, note: Use an HTTPRoute.}
          http-header-match-regex: *match
          blue-green-balance: &split
            feature: canaries
            status: unsupported
            note: Use a canary Ingress or an HTTPRoute.
          blue-green-deploy: *split
          blue-green-mode: *split
          blue-green-cookie: *split
          blue-green-header: *split
          dynamic-scaling: &slots
            feature: load-balancing
            status: unsupported
            accepts: ["true", pod]
            note: Servers are added at run time and named after their pods.
          slots-min-free: *slots
          backend-server-slots-increment: *slots
          backend-server-naming: *slots
          cert-signer: {feature: client-tls, status: unsupported, note: Use cert-manager.}
          service-upstream: &absent {status: unsupported, accepts: ["false"], note: The libraries have no equivalent.}
          use-resolver: {status: unsupported, accepts: ["false"], note: The libraries have no equivalent.}
          redirect-from-regex:
            feature: hosts
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
          session-cookie-shared:
            feature: affinity
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
          session-cookie-value-strategy:
            feature: affinity
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
          ssl-fingerprint-lower:
            feature: client-certificates
            status: unsupported
            accepts: ["false"]
            note: The libraries have no equivalent.
          var-namespace: {status: unsupported, accepts: ["false"], note: The libraries have no equivalent.}
