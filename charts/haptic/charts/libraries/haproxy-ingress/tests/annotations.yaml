_backend: &backend {service: {name: web, port: {number: 80}}}
_root: &root {paths: [{path: /, pathType: Prefix, backend: *backend}]}

validationTests:
  haproxy-ingress-coverage:
    description: Every implemented annotation takes effect, and an invalid access rule closes its route
    extraContext: {classlessIngresses: serve, checkAddresses: [192.0.2.1, 192.0.2.2], externalName: {enabled: true}, annotations: {allowSnippets: true, ignore: []}}
    fixtures:
      services:
        - {metadata: {namespace: haptic-test, name: web}, spec: {ports: [{port: 80}, {name: plain, port: 81}]}}
      endpointSlices:
        - metadata: {namespace: haptic-test, name: web, labels: {kubernetes.io/service-name: web}}
          addressType: IPv4
          ports: [{port: 8080}]
          endpoints: [{addresses: [192.0.2.10], targetRef: {name: pod}}]
      secrets:
        # This key protects nothing. It exists only for the test.
        - metadata: {namespace: haptic-test, name: credentials}
          data:
            tls.crt: &certificate LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJoakNDQVN1Z0F3SUJBZ0lVSmlxRk85cGlSUVRPYVBFZTU4YWVFdEc0Tkkwd0NnWUlLb1pJemowRUF3SXcKRnpFVk1CTUdBMVVFQXd3TVptbDRkSFZ5WlM1MFpYTjBNQ0FYRFRJMk1USXlOVEV3TVRVME5sb1lEekl4TWpZeApNakF4TVRBeE5UUTJXakFYTVJVd0V3WURWUVFEREF4bWFYaDBkWEpsTG5SbGMzUXdXVEFUQmdjcWhrak9QUUlCCkJnZ3Foa2pPUFFNQkJ3TkNBQVI2VEo2dERtcUVMeEd0ZUdrQmo0UXJ5ZWIvT0FrVXRORlA4ZjJ5Y0dsOU4rN0kKUHJZYjYvczlUa3lzZzFaanJlQ3oxcUZ0RENsY0xjTUNPdDdJU3NtYW8xTXdVVEFkQmdOVkhRNEVGZ1FVRVlMUQptejdTUE9pWkJHNk0yOTFMNXdQMUdqRXdId1lEVlIwakJCZ3dGb0FVRVlMUW16N1NQT2laQkc2TTI5MUw1d1AxCkdqRXdEd1lEVlIwVEFRSC9CQVV3QXdFQi96QUtCZ2dxaGtqT1BRUURBZ05KQURCR0FpRUEvL201VGRpTEtMTysKS0l5Qk9wMDhneENqb2hYWXhlenF3YlRLMDFmT1VjUUNJUURPNS83d2VXNjJuNE5wcUZYa2NFRXR6VlJRaFk5bwpKZWJtcFFzSnczZ1NrZz09Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
            ca.crt: *certificate
            tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1JR0hBZ0VBTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEJHMHdhd0lCQVFRZ3FkT0FUNmdUK1RtczRGOTAKTjdEYW9KaXprbFJXaE1YYzZ6ZW9pRmJ0T25PaFJBTkNBQVI2VEo2dERtcUVMeEd0ZUdrQmo0UXJ5ZWIvT0FrVQp0TkZQOGYyeWNHbDlOKzdJUHJZYjYvczlUa3lzZzFaanJlQ3oxcUZ0RENsY0xjTUNPdDdJU3NtYQotLS0tLUVORCBQUklWQVRFIEtFWS0tLS0tCg==
            auth: dXNlcjp7UExBSU59dGVzdA==
      ingresses:
        - metadata:
            namespace: haptic-test
            name: invalid
            annotations:
              haproxy-ingress.github.io/whitelist-source-range: office
          spec: {rules: [{host: invalid.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: backend
            annotations:
              haproxy-ingress.github.io/timeout-connect: '1s'
              haproxy-ingress.github.io/timeout-queue: '2s'
              haproxy-ingress.github.io/timeout-server: '3s'
              haproxy-ingress.github.io/timeout-tunnel: '4s'
              haproxy-ingress.github.io/timeout-server-fin: '5s'
              haproxy-ingress.github.io/timeout-http-request: '6s'
              haproxy-ingress.github.io/timeout-keep-alive: '7s'
              haproxy-ingress.github.io/balance-algorithm: first
              haproxy-ingress.github.io/health-check-rise-count: '3'
              haproxy-ingress.github.io/health-check-fall-count: '4'
              haproxy-ingress.github.io/session-cookie-same-site: 'true'
              haproxy-ingress.github.io/backend-protocol: h2
              haproxy-ingress.github.io/secure-backends: 'true'
              haproxy-ingress.github.io/secure-sni: host
              haproxy-ingress.github.io/secure-crt-secret: credentials
              haproxy-ingress.github.io/secure-verify-ca-secret: credentials
              haproxy-ingress.github.io/secure-verify-hostname: pod.test
              haproxy-ingress.github.io/ssl-ciphers-backend: HIGH
              haproxy-ingress.github.io/ssl-cipher-suites-backend: TLS_AES_128_GCM_SHA256
              haproxy-ingress.github.io/maxqueue-server: '6'
              haproxy-ingress.github.io/initial-weight: '5'
              haproxy-ingress.github.io/proxy-protocol: v2
              haproxy-ingress.github.io/maxconn-server: '7'
              haproxy-ingress.github.io/health-check-uri: /h
              haproxy-ingress.github.io/health-check-addr: '192.0.2.1'
              haproxy-ingress.github.io/health-check-port: '98'
              haproxy-ingress.github.io/health-check-interval: '8s'
              haproxy-ingress.github.io/affinity: cookie
              haproxy-ingress.github.io/session-cookie-name: c
              haproxy-ingress.github.io/session-cookie-strategy: insert
              haproxy-ingress.github.io/session-cookie-keywords: indirect
              haproxy-ingress.github.io/session-cookie-domain: d.test
              haproxy-ingress.github.io/session-cookie-preserve: 'true'
              haproxy-ingress.github.io/session-cookie-dynamic: 'false'
              haproxy-ingress.github.io/agent-check-port: '99'
              haproxy-ingress.github.io/agent-check-addr: '192.0.2.2'
              haproxy-ingress.github.io/agent-check-interval: '9s'
              haproxy-ingress.github.io/agent-check-send: a
              haproxy-ingress.github.io/config-backend: 'option allbackups'
              haproxy-ingress.github.io/config-frontend: 'option nolinger'
              haproxy-ingress.github.io/config-defaults: 'option tcpka'
              haproxy-ingress.github.io/config-global: 'spread-checks 9'
          spec: {rules: [{host: backend.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: redirects
            annotations:
              haproxy-ingress.github.io/path-type: exact
              haproxy-ingress.github.io/ssl-redirect: 'true'
              haproxy-ingress.github.io/ssl-redirect-code: '301'
              haproxy-ingress.github.io/app-root: /r
              haproxy-ingress.github.io/redirect-to: /t
              haproxy-ingress.github.io/redirect-to-code: '307'
              haproxy-ingress.github.io/server-alias: alias.test
              haproxy-ingress.github.io/server-alias-regex: preview
              haproxy-ingress.github.io/ssl-ciphers: HIGH
              haproxy-ingress.github.io/ssl-cipher-suites: TLS_AES_128_GCM_SHA256
              haproxy-ingress.github.io/tls-alpn: h2
              haproxy-ingress.github.io/redirect-from: old.test
              haproxy-ingress.github.io/redirect-from-code: '301'
              haproxy-ingress.github.io/default-backend-redirect: /d
              haproxy-ingress.github.io/default-backend-redirect-code: '303'
              haproxy-ingress.github.io/hsts: 'true'
              haproxy-ingress.github.io/hsts-max-age: '9'
              haproxy-ingress.github.io/hsts-include-subdomains: 'true'
              haproxy-ingress.github.io/hsts-preload: 'true'
          spec: {tls: [{secretName: credentials}], rules: [{host: redirects.test, http: {paths: [{path: /a, pathType: ImplementationSpecific, backend: *backend}]}}]}
        - metadata:
            namespace: haptic-test
            name: headers
            annotations:
              haproxy-ingress.github.io/backend-check-interval: '3s'
              haproxy-ingress.github.io/cors-allow-origin-regex: o
              haproxy-ingress.github.io/proxy-body-size: '1k'
              haproxy-ingress.github.io/headers: 'X-In: i'
              haproxy-ingress.github.io/forwardfor: ifmissing
              haproxy-ingress.github.io/rewrite-target: /b
              haproxy-ingress.github.io/cors-enable: 'true'
              haproxy-ingress.github.io/cors-allow-origin: 'https://a.test'
              haproxy-ingress.github.io/cors-allow-methods: PUT
              haproxy-ingress.github.io/cors-allow-headers: X-A
              haproxy-ingress.github.io/cors-expose-headers: X-B
              haproxy-ingress.github.io/cors-allow-credentials: 'true'
              haproxy-ingress.github.io/cors-max-age: '9'
              haproxy-ingress.github.io/oauth: oauth2_proxy
              haproxy-ingress.github.io/oauth-uri-prefix: /o
              haproxy-ingress.github.io/oauth-headers: X-O
          spec: {rules: [{host: headers.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: pages
            annotations:
              haproxy-ingress.github.io/request-del-headers: X-A
              haproxy-ingress.github.io/response-del-headers: X-B
              haproxy-ingress.github.io/request-set-headers: 'X-C: c'
              haproxy-ingress.github.io/response-set-headers: 'X-D: d'
              haproxy-ingress.github.io/response-add-headers: 'X-E: e'
              haproxy-ingress.github.io/request-add-headers: 'X-F: f'
              haproxy-ingress.github.io/http-response-400: p
              haproxy-ingress.github.io/http-response-401: p
              haproxy-ingress.github.io/http-response-403: p
              haproxy-ingress.github.io/http-response-405: p
              haproxy-ingress.github.io/http-response-407: p
              haproxy-ingress.github.io/http-response-408: p
              haproxy-ingress.github.io/http-response-410: p
              haproxy-ingress.github.io/http-response-413: p
              haproxy-ingress.github.io/http-response-421: p
              haproxy-ingress.github.io/http-response-425: p
              haproxy-ingress.github.io/http-response-429: p
              haproxy-ingress.github.io/http-response-500: p
              haproxy-ingress.github.io/http-response-501: p
              haproxy-ingress.github.io/http-response-502: p
              haproxy-ingress.github.io/http-response-503: p
              haproxy-ingress.github.io/http-response-504: p
          spec: {rules: [{host: pages.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: access
            annotations:
              haproxy-ingress.github.io/allowlist-source-header: X-IP
              haproxy-ingress.github.io/denylist-source-range: '10.1.0.0/16'
              haproxy-ingress.github.io/allowlist-source-range: '10.0.0.0/8'
              haproxy-ingress.github.io/limit-connections: '1'
              haproxy-ingress.github.io/limit-rps: '2'
              haproxy-ingress.github.io/limit-rpm: '3'
              haproxy-ingress.github.io/limit-whitelist: '10.2.0.0/16'
              haproxy-ingress.github.io/auth-type: basic
              haproxy-ingress.github.io/auth-secret: credentials
              haproxy-ingress.github.io/auth-realm: r
              haproxy-ingress.github.io/auth-url: 'http://auth.test/a'
              haproxy-ingress.github.io/auth-method: POST
              haproxy-ingress.github.io/auth-signin: /s
              haproxy-ingress.github.io/auth-headers-request: X-R
              haproxy-ingress.github.io/auth-headers-succeed: X-S
              haproxy-ingress.github.io/auth-headers-fail: X-F
              haproxy-ingress.github.io/auth-tls-secret: credentials
              haproxy-ingress.github.io/auth-tls-verify-client: optional
              haproxy-ingress.github.io/auth-tls-error-page: /e
              haproxy-ingress.github.io/auth-tls-cert-header: 'true'
          spec: {tls: [{secretName: credentials}], rules: [{host: access.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: passthrough
            annotations:
              haproxy-ingress.github.io/ssl-passthrough: 'true'
              haproxy-ingress.github.io/ssl-passthrough-http-port: '81'
          spec: {rules: [{host: passthrough.test, http: *root}]}
    assertions:
      - type: haproxy_valid
      - {type: match_count, target: events, pattern: 'Annotation\w* ', expected: "1"}
      - {type: contains, target: "map:path-prefix.map", pattern: 'invalid.test/ BACKEND:service_unavailable'}
      - {type: contains, pattern: '(?s)timeout connect (1000ms|var).*timeout queue (2000ms|var).*timeout server-fin 5000ms'}
      - {type: contains, target: "map:haptic-setting-timeout-server.map", pattern: '\s3000'}
      - {type: contains, target: "map:haptic-setting-timeout-tunnel.map", pattern: '\s4000'}
      - {type: contains, pattern: 'http-keep-alive 7000ms\s+timeout http-request 6000ms'}
      - {type: contains, pattern: 'maxqueue 6 weight 5 send-proxy-v2 check addr 192.0.2.1 fall 4 inter 8000 port 98 rise 3 .* maxconn 7 .*cookie pod'}
      - {type: contains, pattern: '(?s)balance first.*meth GET uri ./h'}
      - {type: contains, pattern: 'session_start c preserve .*Secure%3b%20Domain%3dd.test'}
      - {type: contains, pattern: 'verify required ca-file \S+ alpn h2 crt \S+ sni var\(txn.host\) verifyhost pod.test ciphers HIGH ciphersuites TLS_AES_128_GCM_SHA256'}
      - {type: contains, pattern: 'agent-check agent-addr 192.0.2.2 agent-inter 9000 agent-port 99 agent-send \\x61'}
      - {type: contains, pattern: '(?s)spread-checks 9.*option tcpka.*option nolinger.*option allbackups'}
      - {type: contains, target: "map:path-exact.map", pattern: 'https_redirect,301,.*redirect_url,307,%2ft!'}
      - {type: contains, target: "map:path-prefix.map", pattern: 'old.test/ .*redirect_url,301,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/redirects/.*root_redirect,%2fr!redirect_url,303,%2fd!'}
      - {type: contains, target: "map:host.map", pattern: alias.test}
      - {type: contains, target: "map:candidate-entries.map", pattern: 'if_unclaimed_host,[^!]*preview'}
      - {type: contains, target: "crt-list:certificates.list", pattern: 'ciphers HIGH ciphersuites TLS_AES_128_GCM_SHA256 alpn h2'}
      - {type: contains, target: "map:hsts.map", pattern: 'max-age%3d9.*includeSubDomains.*preload'}
      - {type: contains, pattern: 'check inter 3000'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*cors,[^!]*,o!.*body_size,1024!.*X-In,i!forwarded_for,ifmissing!replace_prefix,,%2fb!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*a.test,PUT,X-A,X-B,true,9,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*external_auth,.*%2fo%2fauth,.*X-O'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*X-IP!deny,[\w.]+!.*connection_limit,,[\w.]+,1,429!.*rps.*,2,.*rpm.*,3,.*!allow,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*basic_auth,[-\w]+,r!.*POST,auth.test,%2fa,%2fs[^,]*,X-R,X-S,X-F,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*client_certificate,\w+,optional,\w*,%2fe,true!'}
      - {type: contains, target: "map:ssl-passthrough.map", pattern: 'passthrough.test haptic-test_web_80_'}
      - {type: contains, target: "map:path-prefix.map", pattern: 'passthrough.test/ BACKEND:haptic-test_web_81'}
      - {type: contains, target: "map:address-lists.map", pattern: '\.8-0A 1'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/pages/.*X-B!.*X-D,d!.*X-E,e!(fixed_page[^!]+!){9}.*X-A!.*X-C,c!.*X-F'}
      - {type: contains, pattern: 'errorfile 503 \S*page-'}
