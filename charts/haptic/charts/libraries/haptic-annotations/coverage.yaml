# The fields are described in docs/guides/annotations.md. An empty entry is supported and sets the setting of its name.
templatingSettings:
  extraContext:
    migrationCoverage:
      haptic-annotations:
        source: HAPTIC
        detect: {ingressClasses: [haptic], annotationPrefixes: [haproxy-haptic.org/]}
        annotations:
          timeout-connect: {}
          timeout-server: {}
          timeout-server-fin: {}
          timeout-queue: {}
          timeout-tunnel: {}
          timeout-check: {}
          retries: {}
          retry-on: {}
          load-balance: {}
          consistent-hash-by: {}
          initial-weight: {}
          maxconn-server: {}
          pod-maxconn: {}
          maxqueue-server: {}
          fullconn: {}
          abort-on-close: {}
          standalone-backend: {}
          proxy-protocol: {}

          check: {}
          health-check-uri: {}
          health-check-addr: {}
          health-check-port: {}
          health-check-interval: {}
          health-check-rise: {}
          health-check-fall: {}
          agent-check-port: {}
          agent-check-addr: {}
          agent-check-interval: {}
          agent-check-send: {}

          affinity: {}
          session-cookie-name: {}
          session-cookie-strategy: {}
          session-cookie-dynamic: {}
          session-cookie-keywords: {}
          session-cookie-preserve: {}
          session-cookie-domain: {}
          session-cookie-path: {}
          session-cookie-max-age: {}
          session-cookie-samesite: {}
          session-cookie-secure: {}

          backend-protocol: {}
          websocket-protocol: {service: true}
          backend-tls: {}
          backend-ca-secret: {}
          backend-crt-secret: {}
          backend-verify: {}
          backend-verify-host: {}
          backend-sni: {}
          backend-ciphers: {}
          backend-ciphersuites: {}
          backend-ssl-protocols: {}

          compress-enable: {}
          compress-algorithm: {}
          compress-types: {}
          request-buffering: {}
          download-bandwidth-limit: {}
          download-bandwidth-threshold: {}
          upload-bandwidth-limit: {}

          config-backend: {}
          config-frontend: {}
          config-defaults: {}
          config-global: {}

          path-type: {}
          host-defaults: {}
          path-rewrite: {}
          prefix-rewrite: {}
          host-alias: {}
          host-alias-regex: {}
          ssl-passthrough: {}
          ssl-passthrough-http-port: {}
          default-backend: {}
          custom-errors: {}

          https-redirect: {}
          https-redirect-code: {}
          https-redirect-port: {}
          permanent-redirect: {}
          permanent-redirect-code: {}
          temporary-redirect: {}
          temporary-redirect-code: {}
          root-redirect: {}
          apex-www-redirect: {}
          redirect-from: {}
          redirect-from-code: {}
          default-backend-redirect: {}
          default-backend-redirect-code: {}
          fixed-response: {}
          fixed-response-code: {}
          fixed-response-body: {}
          fixed-response-content-type: {}

          hsts: {}
          hsts-max-age: {}
          hsts-include-subdomains: {}
          hsts-preload: {}
          request-set-header: {}
          response-set-header: {}
          response-headers-configmap: {}
          set-host: {}
          x-forwarded-prefix: {}
          backend-connection-header: {}
          forwardfor: {}
          request-id: {}
          request-id-header: {}
          request-id-accept-inbound: {}
          response-cookie-domain: {}
          response-cookie-path: {}
          response-location-rewrite-from: {}
          response-location-rewrite-to: {}
          access-log: {}
          request-capture: {}
          request-capture-len: {}

          cors-enable: {}
          cors-allow-origin: {}
          cors-allow-origin-regex: {}
          cors-allow-methods: {}
          cors-allow-headers: {}
          cors-expose-headers: {}
          cors-allow-credentials: {}
          cors-max-age: {}

          canary: {}
          canary-by-header: {}
          canary-by-header-value: {}
          canary-by-header-pattern: {}
          canary-by-cookie: {}
          canary-weight: {}
          canary-weight-total: {}
          canary-sticky: {}
          mirror-target: {}
          mirror-host: {}

          allowlist-source-range: {}
          denylist-source-range: {}
          src-ip-header: {}
          allowed-methods: {}
          require-headers: {}
          require-content-type: {}
          max-request-body-size: {}
          satisfy: {}

          rate-limit-rps: {}
          rate-limit-rpm: {}
          rate-limit-requests: {}
          rate-limit-period: {}
          rate-limit-burst-multiplier: {}
          rate-limit-algorithm: {}
          rate-limit-burst: {}
          rate-limit-connections: {}
          rate-limit-key: {}
          rate-limit-size: {}
          rate-limit-status-code: {}
          rate-limit-allowlist: {}

          auth-type: {}
          auth-secret: {}
          auth-secret-type: {}
          auth-realm: {}

          auth-url: {}
          auth-method: {}
          auth-signin: {}
          auth-signin-redirect-param: {}
          auth-request-redirect: {}
          auth-headers-configmap: {}
          auth-headers-request: {}
          auth-headers-succeed: {}
          auth-headers-fail: {}
          oauth: {}
          oauth-uri-prefix: {}
          oauth-headers: {}

          auth-tls-secret: {}
          auth-tls-verify-client: {}
          auth-tls-match-cn: {}
          auth-tls-error-page: {}
          auth-tls-cert-header: {}
          ssl-ciphers: {}
          ssl-ciphersuites: {}
          tls-alpn: {}

          api-key-secret: {}
          api-key-header: {}
          api-key-query: {}
          api-key-consumer-header: {}
          jwt-secret: {}
          jwt-algorithm: {}
          jwt-issuer: {}
          jwt-audience: {}
          jwt-required-claims: {}
          jwt-forward-claims: {}
          jwt-allowed-groups: {}
          jwt-groups-claim: {}

          cache-enable: {}
          cache-exclude-content-types: {}
          cache-exclude-paths: {}
          cache-key: {}
          cache-negative-ttl: {}
          cache-max-object-size: {}
          cache-revalidate: {}
          cache-stale-if-error: {}
          cache-stale-while-revalidate: {}
          cache-strip-set-cookie: {}
          cache-ttl: {}

          timeout-http-request: &frontend {status: unsupported, note: Set extraContext.timeouts.}
          timeout-keep-alive: *frontend
          scale-server-slots: {status: unsupported, note: Servers are added at run time without slots.}
          bandwidth-limit-scope: {status: unsupported, accepts: [stream], note: Bandwidth is limited per request.}
          mock-response: {status: unsupported, security: true, note: Use fixed-response.}
          mock-response-code: &mock {status: unsupported, note: Use fixed-response.}
          mock-response-content-type: *mock
          waf-policy: {status: unsupported, security: true, note: &waf Enable the library spoa-hub and connect a WAF.}
          waf-mode: {status: unsupported, note: *waf}
          hmac-secret: &external
            status: unsupported
            security: true
            note: Check this in the application or with auth-url.
          hmac-algorithm: *external
          hmac-header: *external
          hmac-signed-string: *external
          consumer-groups-secret: *external
          allowed-consumer-groups: *external
          request-schema-configmap: *external
          request-schema-secret: *external
          request-schema-content-types: *external
          request-schema-fail-open: *external
          request-schema-max-body-size: *external
