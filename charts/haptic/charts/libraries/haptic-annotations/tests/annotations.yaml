_backend: &backend {service: {name: web, port: {number: 80}}}
_root: &root {paths: [{path: /, pathType: Prefix, backend: *backend}]}
_canary: &canary {paths: [{path: /, pathType: Prefix, backend: {service: {name: next, port: {number: 80}}}}]}

validationTests:
  haptic-annotations-coverage:
    description: Every implemented annotation takes effect, and an invalid access rule closes its route
    extraContext: {ssoAuth: {enabled: true, allowedIssuers: ['https://id.test']}, jwt: {allowedJWKSURLs: ['https://id.test/keys']}, identityProviders: {haptic-test: {issuer: i, jwksURL: 'https://id.test/keys', namespaces: [haptic-test]}}, classlessIngresses: serve, checkAddresses: [192.0.2.1, 192.0.2.2], externalName: {enabled: true}, annotations: {allowSnippets: true, ignore: []}, sharedCache: {enabled: true}}
    fixtures:
      services:
        - {metadata: {namespace: haptic-test, name: web}, spec: {ports: [{port: 80}, {name: plain, port: 81}]}}
        - {metadata: {namespace: haptic-test, name: next}, spec: {ports: [{port: 80}]}}
      endpointSlices:
        - metadata: {namespace: haptic-test, name: web, labels: {kubernetes.io/service-name: web}}
          addressType: IPv4
          ports: [{port: 8080}]
          endpoints: [{addresses: [192.0.2.10], targetRef: {name: pod}}]
      configMaps:
        - {metadata: {namespace: haptic-test, name: headers}, data: {X-Map: m}}
      secrets:
        # This key protects nothing. It exists only for the test.
        - metadata: {namespace: haptic-test, name: credentials}
          data:
            tls.crt: &certificate LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJoakNDQVN1Z0F3SUJBZ0lVSmlxRk85cGlSUVRPYVBFZTU4YWVFdEc0Tkkwd0NnWUlLb1pJemowRUF3SXcKRnpFVk1CTUdBMVVFQXd3TVptbDRkSFZ5WlM1MFpYTjBNQ0FYRFRJMk1USXlOVEV3TVRVME5sb1lEekl4TWpZeApNakF4TVRBeE5UUTJXakFYTVJVd0V3WURWUVFEREF4bWFYaDBkWEpsTG5SbGMzUXdXVEFUQmdjcWhrak9QUUlCCkJnZ3Foa2pPUFFNQkJ3TkNBQVI2VEo2dERtcUVMeEd0ZUdrQmo0UXJ5ZWIvT0FrVXRORlA4ZjJ5Y0dsOU4rN0kKUHJZYjYvczlUa3lzZzFaanJlQ3oxcUZ0RENsY0xjTUNPdDdJU3NtYW8xTXdVVEFkQmdOVkhRNEVGZ1FVRVlMUQptejdTUE9pWkJHNk0yOTFMNXdQMUdqRXdId1lEVlIwakJCZ3dGb0FVRVlMUW16N1NQT2laQkc2TTI5MUw1d1AxCkdqRXdEd1lEVlIwVEFRSC9CQVV3QXdFQi96QUtCZ2dxaGtqT1BRUURBZ05KQURCR0FpRUEvL201VGRpTEtMTysKS0l5Qk9wMDhneENqb2hYWXhlenF3YlRLMDFmT1VjUUNJUURPNS83d2VXNjJuNE5wcUZYa2NFRXR6VlJRaFk5bwpKZWJtcFFzSnczZ1NrZz09Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
            ca.crt: *certificate
            tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1JR0hBZ0VBTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEJHMHdhd0lCQVFRZ3FkT0FUNmdUK1RtczRGOTAKTjdEYW9KaXprbFJXaE1YYzZ6ZW9pRmJ0T25PaFJBTkNBQVI2VEo2dERtcUVMeEd0ZUdrQmo0UXJ5ZWIvT0FrVQp0TkZQOGYyeWNHbDlOKzdJUHJZYjYvczlUa3lzZzFaanJlQ3oxcUZ0RENsY0xjTUNPdDdJU3NtYQotLS0tLUVORCBQUklWQVRFIEtFWS0tLS0tCg==
            auth: dXNlcjp7UExBSU59dGVzdA==
            keys: dGVzdDpjb25zdW1lcg==
            issuer: aHR0cHM6Ly9pZC50ZXN0
            client-id: dGVzdA==
            client-secret: dGVzdA==
            extract-claims: dW5pdA==
            cookie-secret: dGVzdHRlc3R0ZXN0dGVzdHRlc3R0ZXN0dGVzdHRlc3Q=
            pubkey.pem: LS0tLS1CRUdJTiBQVUJMSUMgS0VZLS0tLS0KTUZrd0V3WUhLb1pJemowQ0FRWUlLb1pJemowREFRY0RRZ0FFZWt5ZXJRNXFoQzhSclhocEFZK0VLOG5tL3pnSgpGTFRSVC9IOXNuQnBmVGZ1eUQ2MkcrdjdQVTVNcklOV1k2M2dzOWFoYlF3cFhDM0RBanJleUVySm1nPT0KLS0tLS1FTkQgUFVCTElDIEtFWS0tLS0tCg==
      ingresses:
        - metadata:
            namespace: haptic-test
            name: invalid
            annotations:
              haproxy-haptic.org/jwt-issuer: without-a-key
          spec: {rules: [{host: invalid.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: backend
            annotations:
              haproxy-haptic.org/timeout-connect: '1s'
              haproxy-haptic.org/timeout-queue: '2s'
              haproxy-haptic.org/timeout-client: '2m'
              haproxy-haptic.org/timeout-server: '3s'
              haproxy-haptic.org/timeout-tunnel: '4s'
              haproxy-haptic.org/timeout-server-fin: '5s'
              haproxy-haptic.org/timeout-check: '6s'
              haproxy-haptic.org/retries: '7'
              haproxy-haptic.org/retry-on: '502'
              haproxy-haptic.org/abort-on-close: 'true'
              haproxy-haptic.org/fullconn: '99'
              haproxy-haptic.org/request-buffering: 'true'
              haproxy-haptic.org/load-balance: first
              haproxy-haptic.org/check: 'true'
              haproxy-haptic.org/health-check-rise: '3'
              haproxy-haptic.org/health-check-fall: '4'
              haproxy-haptic.org/backend-protocol: h2
              haproxy-haptic.org/websocket-protocol: h1
              haproxy-haptic.org/backend-tls: 'true'
              haproxy-haptic.org/backend-sni: host
              haproxy-haptic.org/backend-crt-secret: credentials
              haproxy-haptic.org/backend-ca-secret: credentials
              haproxy-haptic.org/backend-verify: 'true'
              haproxy-haptic.org/backend-verify-host: pod.test
              haproxy-haptic.org/backend-ciphers: HIGH
              haproxy-haptic.org/backend-ciphersuites: TLS_AES_128_GCM_SHA256
              haproxy-haptic.org/backend-ssl-protocols: 'TLSv1 TLSv1.3'
              haproxy-haptic.org/maxqueue-server: '6'
              haproxy-haptic.org/slow-start: 9s
              haproxy-haptic.org/initial-weight: '5'
              haproxy-haptic.org/proxy-protocol: v2
              haproxy-haptic.org/maxconn-server: '7'
              haproxy-haptic.org/health-check-uri: /h
              haproxy-haptic.org/health-check-addr: '192.0.2.1'
              haproxy-haptic.org/health-check-port: '98'
              haproxy-haptic.org/health-check-interval: '8s'
              haproxy-haptic.org/affinity: cookie
              haproxy-haptic.org/session-cookie-name: c
              haproxy-haptic.org/session-cookie-strategy: insert
              haproxy-haptic.org/session-cookie-keywords: indirect
              haproxy-haptic.org/session-cookie-domain: d.test
              haproxy-haptic.org/session-cookie-preserve: 'true'
              haproxy-haptic.org/session-cookie-dynamic: 'false'
              haproxy-haptic.org/session-cookie-path: /p
              haproxy-haptic.org/session-cookie-max-age: '9'
              haproxy-haptic.org/session-cookie-samesite: Lax
              haproxy-haptic.org/session-cookie-secure: 'true'
              haproxy-haptic.org/agent-check-port: '99'
              haproxy-haptic.org/agent-check-addr: '192.0.2.2'
              haproxy-haptic.org/agent-check-interval: '9s'
              haproxy-haptic.org/agent-check-send: a
              haproxy-haptic.org/config-backend: 'option allbackups'
              haproxy-haptic.org/config-frontend: 'option nolinger'
              haproxy-haptic.org/config-defaults: 'option tcpka'
              haproxy-haptic.org/config-global: 'spread-checks 9'
              haproxy-haptic.org/compress-enable: 'true'
              haproxy-haptic.org/compress-algorithm: deflate
              haproxy-haptic.org/compress-types: text/csv
              haproxy-haptic.org/upload-bandwidth-limit: '1k'
              haproxy-haptic.org/download-bandwidth-limit: '2k'
              haproxy-haptic.org/download-bandwidth-threshold: '3k'
          spec: {rules: [{host: backend.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: canary
            annotations:
              haproxy-haptic.org/canary-sticky: 'false'
              haproxy-haptic.org/canary: 'true'
              haproxy-haptic.org/canary-by-header: X-C
              haproxy-haptic.org/canary-by-header-value: v
              haproxy-haptic.org/canary-by-header-pattern: p
              haproxy-haptic.org/canary-by-cookie: c
              haproxy-haptic.org/canary-weight: '3'
              haproxy-haptic.org/canary-weight-total: '9'
          spec: {rules: [{host: backend.test, http: *canary}]}
        - metadata:
            namespace: haptic-test
            name: redirects
            annotations:
              haproxy-haptic.org/standalone-backend: 'true'
              haproxy-haptic.org/service-upstream: 'true'
              haproxy-haptic.org/host-defaults: 'false'
              haproxy-haptic.org/skip-host-login: 'false'
              haproxy-haptic.org/path-type: regex
              haproxy-haptic.org/https-redirect: 'true'
              haproxy-haptic.org/https-redirect-code: '301'
              haproxy-haptic.org/https-redirect-port: '9'
              haproxy-haptic.org/redirect-scheme: http
              haproxy-haptic.org/redirect-host: moved.test
              haproxy-haptic.org/redirect-port: '8'
              haproxy-haptic.org/redirect-path: /m
              haproxy-haptic.org/redirect-query: drop
              haproxy-haptic.org/redirect-code: '303'
              haproxy-haptic.org/request-remove-header: X-Q
              haproxy-haptic.org/response-remove-header: X-P
              haproxy-haptic.org/root-redirect: /r
              haproxy-haptic.org/temporary-redirect: /t
              haproxy-haptic.org/temporary-redirect-code: '307'
              haproxy-haptic.org/permanent-redirect: /p
              haproxy-haptic.org/permanent-redirect-code: '308'
              haproxy-haptic.org/fixed-response: 'true'
              haproxy-haptic.org/fixed-response-code: '410'
              haproxy-haptic.org/fixed-response-body: gone
              haproxy-haptic.org/fixed-response-content-type: text/x
              haproxy-haptic.org/apex-www-redirect: 'true'
              haproxy-haptic.org/host-alias: alias.test
              haproxy-haptic.org/host-alias-regex: preview
              haproxy-haptic.org/ssl-ciphers: HIGH
              haproxy-haptic.org/ssl-ciphersuites: TLS_AES_128_GCM_SHA256
              haproxy-haptic.org/tls-alpn: h2
              haproxy-haptic.org/redirect-from: old.test
              haproxy-haptic.org/redirect-from-code: '301'
              haproxy-haptic.org/default-backend-redirect: /d
              haproxy-haptic.org/default-backend-redirect-code: '303'
              haproxy-haptic.org/hsts: 'true'
              haproxy-haptic.org/hsts-max-age: '9'
              haproxy-haptic.org/hsts-include-subdomains: 'true'
              haproxy-haptic.org/hsts-preload: 'true'
          spec: {tls: [{secretName: credentials}], rules: [{host: redirects.test, http: {paths: [{path: /a, pathType: ImplementationSpecific, backend: *backend}]}}]}
        - metadata:
            namespace: haptic-test
            name: headers
            annotations:
              haproxy-haptic.org/access-log: 'false'
              haproxy-haptic.org/request-capture: src
              haproxy-haptic.org/request-capture-len: '9'
              haproxy-haptic.org/response-headers-configmap: headers
              haproxy-haptic.org/response-set-header: 'X-Out o'
              haproxy-haptic.org/response-add-header: 'X-Add a'
              haproxy-haptic.org/response-add-header-on-success: 'X-Ok k'
              haproxy-haptic.org/response-cookie-domain: 'a b'
              haproxy-haptic.org/response-cookie-path: 'c d'
              haproxy-haptic.org/response-location-rewrite-from: e
              haproxy-haptic.org/response-location-rewrite-to: f
              haproxy-haptic.org/cors-allow-origin-regex: o
              haproxy-haptic.org/cors-enable: 'true'
              haproxy-haptic.org/cors-allow-origin: 'https://a.test'
              haproxy-haptic.org/cors-allow-methods: PUT
              haproxy-haptic.org/cors-allow-headers: X-A
              haproxy-haptic.org/cors-expose-headers: X-B
              haproxy-haptic.org/cors-allow-credentials: 'true'
              haproxy-haptic.org/cors-max-age: '9'
              haproxy-haptic.org/consistent-hash-by: '$uri'
              haproxy-haptic.org/default-backend: 'web:81'
              haproxy-haptic.org/custom-errors: '404'
              haproxy-haptic.org/request-set-header: 'X-In i'
              haproxy-haptic.org/request-add-header: 'X-Via v'
              haproxy-haptic.org/backend-connection-header: close
              haproxy-haptic.org/set-host: v
              haproxy-haptic.org/x-forwarded-prefix: /x
              haproxy-haptic.org/request-id: 'true'
              haproxy-haptic.org/request-id-header: X-ID
              haproxy-haptic.org/request-id-accept-inbound: 'true'
              haproxy-haptic.org/forwardfor: update
              haproxy-haptic.org/path-rewrite: '/a /b'
              haproxy-haptic.org/prefix-rewrite: /c
              haproxy-haptic.org/mirror-target: 'http://192.0.2.3:8080'
              haproxy-haptic.org/mirror-host: copy.test
              haproxy-haptic.org/pod-maxconn: '77'
              haproxy-haptic.org/oauth: oauth2_proxy
              haproxy-haptic.org/oauth-uri-prefix: /o
              haproxy-haptic.org/oauth-headers: X-O
          spec: {rules: [{host: headers.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: access
            annotations:
              haproxy-haptic.org/src-ip-header: X-IP
              haproxy-haptic.org/denylist-source-range: '10.1.0.0/16'
              haproxy-haptic.org/allowlist-source-range: '10.0.0.0/8'
              haproxy-haptic.org/max-request-body-size: '1k'
              haproxy-haptic.org/allowed-methods: GET
              haproxy-haptic.org/require-headers: X-H
              haproxy-haptic.org/require-content-type: text/csv
              haproxy-haptic.org/rate-limit-connections: '1'
              haproxy-haptic.org/rate-limit-rps: '2'
              haproxy-haptic.org/rate-limit-rpm: '3'
              haproxy-haptic.org/rate-limit-requests: '4'
              haproxy-haptic.org/rate-limit-period: '9s'
              haproxy-haptic.org/rate-limit-burst-multiplier: '10'
              haproxy-haptic.org/rate-limit-key: '$host'
              haproxy-haptic.org/rate-limit-size: '2k'
              haproxy-haptic.org/rate-limit-status-code: '403'
              haproxy-haptic.org/rate-limit-allowlist: '10.2.0.0/16'
              haproxy-haptic.org/rate-limit-algorithm: gcra
              haproxy-haptic.org/rate-limit-burst: '5'
              haproxy-haptic.org/auth-type: basic
              haproxy-haptic.org/auth-secret: credentials
              haproxy-haptic.org/auth-realm: r
              haproxy-haptic.org/auth-url: 'http://auth.test/a'
              haproxy-haptic.org/auth-method: POST
              haproxy-haptic.org/auth-signin: /s
              haproxy-haptic.org/auth-headers-request: X-R
              haproxy-haptic.org/auth-headers-succeed: X-S
              haproxy-haptic.org/auth-headers-fail: X-F
              haproxy-haptic.org/auth-tls-secret: credentials
              haproxy-haptic.org/auth-tls-verify-client: optional
              haproxy-haptic.org/auth-tls-error-page: /e
              haproxy-haptic.org/auth-tls-cert-header: 'true'
              haproxy-haptic.org/auth-tls-match-cn: cn
              haproxy-haptic.org/auth-tls-match-subject: cn
              haproxy-haptic.org/auth-tls-cn-header: X-CN
              haproxy-haptic.org/require-sni-host-match: 'true'
              haproxy-haptic.org/auth-secret-type: auth-file
              haproxy-haptic.org/redirect-path-prefix: /n
              haproxy-haptic.org/auth-signin-redirect-param: to
              haproxy-haptic.org/auth-request-redirect: back
              haproxy-haptic.org/auth-headers-configmap: headers
              haproxy-haptic.org/satisfy: any
              haproxy-haptic.org/api-key-secret: credentials
              haproxy-haptic.org/api-key-header: X-K
              haproxy-haptic.org/api-key-query: k
              haproxy-haptic.org/api-key-consumer-header: X-C
              haproxy-haptic.org/jwt-secret: credentials
              haproxy-haptic.org/jwt-algorithm: ES256
              haproxy-haptic.org/jwt-issuer: i
              haproxy-haptic.org/jwt-audience: a
              haproxy-haptic.org/jwt-required-claims: exp
              haproxy-haptic.org/jwt-forward-claims: 'sub:X-U'
              haproxy-haptic.org/jwt-allowed-groups: staff
              haproxy-haptic.org/jwt-groups-claim: roles
              haproxy-haptic.org/jwt-list-format: json
          spec: {tls: [{secretName: credentials}], rules: [{host: access.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: identity
            annotations:
              haproxy-haptic.org/sso-auth: credentials
              haproxy-haptic.org/sso-auth-allowed-groups: crew
              haproxy-haptic.org/sso-auth-claim-values: unit=ops
              haproxy-haptic.org/sso-auth-allowed-emails: a@a.test
              haproxy-haptic.org/sso-auth-allowed-domains: b.test
              haproxy-haptic.org/jwt-allow-all-tokens: 'true'
              haproxy-haptic.org/jwt-jwks-url: https://id.test/keys
              haproxy-haptic.org/jwt-leeway: 7s
              haproxy-haptic.org/jwt-required-scopes: read
              haproxy-haptic.org/auth-url: 'http://auth.test/a'
              haproxy-haptic.org/auth-forward-body: 2k
              haproxy-haptic.org/auth-path-as-sent: 'true'
          spec: {rules: [{host: identity.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: provider
            annotations:
              haproxy-haptic.org/jwt-providers: haptic-test=api
              haproxy-haptic.org/jwt-claim-values: tier=gold
              haproxy-haptic.org/jwt-allowed-emails: a@a.test
              haproxy-haptic.org/jwt-allowed-domains: b.test
              haproxy-haptic.org/jwt-token-header: X-Token
              haproxy-haptic.org/jwt-token-cookie: token
          spec: {rules: [{host: provider.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: cache
            annotations:
              haproxy-haptic.org/cache-enable: 'true'
              haproxy-haptic.org/cache-ttl: '60'
              haproxy-haptic.org/cache-negative-ttl: '1'
              haproxy-haptic.org/cache-stale-while-revalidate: '2'
              haproxy-haptic.org/cache-stale-if-error: '3'
              haproxy-haptic.org/cache-revalidate: '4'
              haproxy-haptic.org/cache-max-object-size: 1k
              haproxy-haptic.org/cache-strip-set-cookie: 'true'
              haproxy-haptic.org/cache-key: src
              haproxy-haptic.org/cache-version: v2
              haproxy-haptic.org/cache-exclude-paths: /x
              haproxy-haptic.org/cache-exclude-content-types: text/csv
          spec: {rules: [{host: cache.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: passthrough
            annotations:
              haproxy-haptic.org/ssl-passthrough: 'true'
              haproxy-haptic.org/ssl-passthrough-http-port: '81'
          spec: {rules: [{host: passthrough.test, http: *root}]}
    # Patterns allow other steps between those that they name, so that a new annotation can join an Ingress above.
    assertions:
      - type: haproxy_valid
      - {type: match_count, target: events, pattern: 'Annotation\w* ', expected: "1"}
      - {type: contains, target: "map:path-prefix.map", pattern: 'invalid.test/ BACKEND:service_unavailable'}
      - {type: contains, pattern: '(?s)timeout connect (1000ms|var).*timeout queue (2000ms|var).*timeout server-fin 5000ms'}
      - {type: contains, target: "map:haptic-setting-timeout-server.map", pattern: '\s3000'}
      - {type: contains, target: "map:haptic-setting-timeout-tunnel.map", pattern: '\s4000'}
      - {type: contains, pattern: '(?s)retries 7\s+retry-on 502\s+option abortonclose\s+fullconn 99\s.*timeout check 6000ms'}
      - {type: contains, pattern: 'ssl-min-ver TLSv1.0 ssl-max-ver TLSv1.3'}
      - {type: contains, pattern: 'maxqueue 6 weight 5 slowstart 9000 send-proxy-v2 check addr 192.0.2.1 fall 4 inter 8000 port 98 rise 3 .* maxconn 7 .*cookie pod'}
      - {type: contains, pattern: '(?s)balance first.*meth GET uri ./h'}
      - {type: contains, pattern: 'session_start c preserve .*Secure%3b%20Domain%3dd.test'}
      - {type: contains, pattern: 'verify required ca-file \S+ alpn h2 crt \S+ sni var\(txn.host\) verifyhost pod.test ciphers HIGH ciphersuites TLS_AES_128_GCM_SHA256'}
      - {type: contains, pattern: 'Path%3d%2fp.*Max-Age%3d9%3b%20SameSite%3dLax'}
      - {type: contains, pattern: 'agent-check agent-addr 192.0.2.2 agent-inter 9000 agent-port 99 agent-send \\x61'}
      - {type: contains, pattern: '(?s)spread-checks 9.*option tcpka.*option nolinger.*option allbackups'}
      - {type: contains, pattern: '(?s)algo deflate\s+compression type text/csv.*upload default-limit 1024.*download default-limit 2048.* le 3072'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/backend/.*canary,[-\w]+,X-C,v,p,c,3,9,!'}
      - {type: contains, target: "map:candidate-entries.map", pattern: 'web_80_.*https_redirect,301,9!.*redirect_url,307,%2ft!.*redirect_url,308,%2fp!.*respond,410,gone,text%2fx!'}
      - {type: contains, target: "map:host.map", pattern: www.redirects.test}
      - {type: contains, target: "map:path-prefix.map", pattern: 'old.test/ .*redirect_url,301,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/redirects/.*root_redirect,%2fr!.*redirect_url,303,%2fd!'}
      - {type: contains, target: "map:host.map", pattern: alias.test}
      - {type: contains, target: "map:candidate-entries.map", pattern: 'if_unclaimed_host,[^!]*preview'}
      - {type: contains, target: "crt-list:certificates.list", pattern: 'ciphers HIGH ciphersuites TLS_AES_128_GCM_SHA256 alpn h2'}
      - {type: contains, target: "map:hsts.map", pattern: 'max-age%3d9.*includeSubDomains.*preload'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*silent.*capture,9,src!.*X-Map,m!.*X-Out,o!.*cookie_domain,a,b!.*cookie_path,c,d!.*location,e,f!.*cors,[^!]*,o!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*a.test,PUT,X-A,X-B,true,9,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*hash_key,%24uri!.*error_pages,haptic-test_web_81,404.*X-In,i!.*Connection,close!.*Host,v!.*Prefix,%2fx!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*request_id,X-ID,true!.*forwarded_for,append!.*rewrite,%2fa,%2fb,.*rewrite,[^!]*%2fc,true!.*mirror,'}
      - {type: contains, pattern: '(?s)set-header Host .copy.test.*maxconn 77'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*external_auth,.*%2fo%2fauth,.*X-O'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*X-IP!.*deny,[\w.]+!.*body_size,1024!.*allowed_methods,GET!.*require_headers,x-h!.*require_content_type,text%2fcsv!.*allow,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*connection_limit,%24host,[\w.]+,1,403!.*rps.*,20,.*rpm.*,30,.*,90000,%24host,[\w.]+,40,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*basic_auth,[-\w]+,r!.*POST,auth.test,%2fa,%2fs[^,]*,X-R,X-S,X-F,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*client_certificate,\w+,optional,\w*,%2fe,true!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*optional,cn,.*%3fto%3d.*,back,x-map,m!.*authorize,any!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*api_key,[-\w]+,X-K,k,X-C!.*jwt,ES256,[-\w]+,[^,]+,i,a,60,0,exp,,sub%3aX-U,X-U,,roles,staff!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/identity/.*jwt,RS256,[^!]*,7,7,[^!]*read'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/provider/.*extended_jwt,x-token,token,[^,]*api[^,]*,tier[^,]*gold,[^,]*b.test[^,]*a.test,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/identity/.*sign_in,[^!]*crew'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/identity/.*,2048'}
      - {type: contains, target: "map:path-prefix.map", pattern: 'cache.test/ .*cache,60,1,2,3,4,1024,true,src,%2fx,text%2fcsv,\w{12},false!'}
      - {type: contains, target: "map:ssl-passthrough.map", pattern: 'passthrough.test haptic-test_web_80_'}
      - {type: contains, target: "map:path-prefix.map", pattern: 'passthrough.test/ BACKEND:haptic-test_web_81'}
      - {type: contains, target: "map:address-lists.map", pattern: '\.8-0A 1'}
