_backend: &backend {service: {name: web, port: {number: 80}}}
_root: &root {paths: [{path: /, pathType: Prefix, backend: *backend}]}
_canary: &canary {paths: [{path: /, pathType: Prefix, backend: {service: {name: next, port: {number: 80}}}}]}

validationTests:
  nginx-ingress-coverage:
    description: Every implemented annotation takes effect, and an invalid access rule closes its route
    extraContext: {classlessIngresses: serve, externalName: {enabled: true}, annotations: {allowSnippets: true, ignore: []}}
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
      ingresses:
        - metadata:
            namespace: haptic-test
            name: invalid
            annotations:
              nginx.ingress.kubernetes.io/whitelist-source-range: office
          spec: {rules: [{host: invalid.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: backend
            annotations:
              nginx.ingress.kubernetes.io/proxy-connect-timeout: '1'
              nginx.ingress.kubernetes.io/proxy-read-timeout: '70'
              nginx.ingress.kubernetes.io/proxy-send-timeout: '80'
              nginx.ingress.kubernetes.io/proxy-next-upstream: http_502
              nginx.ingress.kubernetes.io/proxy-next-upstream-tries: '8'
              nginx.ingress.kubernetes.io/load-balance: ewma
              nginx.ingress.kubernetes.io/proxy-request-buffering: 'on'
              nginx.ingress.kubernetes.io/backend-protocol: GRPCS
              nginx.ingress.kubernetes.io/proxy-ssl-secret: credentials
              nginx.ingress.kubernetes.io/proxy-ssl-verify: 'on'
              nginx.ingress.kubernetes.io/proxy-ssl-name: pod.test
              nginx.ingress.kubernetes.io/proxy-ssl-server-name: 'on'
              nginx.ingress.kubernetes.io/proxy-ssl-ciphers: HIGH
              nginx.ingress.kubernetes.io/proxy-ssl-protocols: TLSv1.3
              nginx.ingress.kubernetes.io/affinity: cookie
              nginx.ingress.kubernetes.io/session-cookie-name: c
              nginx.ingress.kubernetes.io/session-cookie-path: /p
              nginx.ingress.kubernetes.io/session-cookie-domain: d.test
              nginx.ingress.kubernetes.io/session-cookie-samesite: Lax
              nginx.ingress.kubernetes.io/session-cookie-secure: 'true'
              nginx.ingress.kubernetes.io/session-cookie-max-age: '9'
              nginx.ingress.kubernetes.io/limit-rate: '2'
              nginx.ingress.kubernetes.io/limit-rate-after: '1'
          spec: {rules: [{host: backend.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: canary
            annotations:
              nginx.ingress.kubernetes.io/affinity-canary-behavior: legacy
              nginx.ingress.kubernetes.io/canary: 'true'
              nginx.ingress.kubernetes.io/canary-by-header: X-C
              nginx.ingress.kubernetes.io/canary-by-header-value: v
              nginx.ingress.kubernetes.io/canary-by-header-pattern: p
              nginx.ingress.kubernetes.io/canary-by-cookie: c
              nginx.ingress.kubernetes.io/canary-weight: '3'
              nginx.ingress.kubernetes.io/canary-weight-total: '900'
          spec: {rules: [{host: backend.test, http: *canary}]}
        - metadata:
            namespace: haptic-test
            name: rewrite
            annotations:
              nginx.ingress.kubernetes.io/use-regex: 'true'
              nginx.ingress.kubernetes.io/rewrite-target: /$1
              nginx.ingress.kubernetes.io/upstream-hash-by: '$uri'
              nginx.ingress.kubernetes.io/affinity: cookie
              nginx.ingress.kubernetes.io/session-cookie-expires: '8'
              nginx.ingress.kubernetes.io/force-ssl-redirect: 'true'
          spec: {rules: [{host: rewrite.test, http: {paths: [{path: '/a/(.*)', pathType: ImplementationSpecific, backend: *backend}]}}]}
        - metadata:
            namespace: haptic-test
            name: redirects
            annotations:
              nginx.ingress.kubernetes.io/ssl-redirect: 'true'
              nginx.ingress.kubernetes.io/app-root: /r
              nginx.ingress.kubernetes.io/temporal-redirect: /t
              nginx.ingress.kubernetes.io/temporal-redirect-code: '307'
              nginx.ingress.kubernetes.io/permanent-redirect: /p
              nginx.ingress.kubernetes.io/permanent-redirect-code: '308'
              nginx.ingress.kubernetes.io/from-to-www-redirect: 'true'
              nginx.ingress.kubernetes.io/server-alias: alias.test
              nginx.ingress.kubernetes.io/ssl-ciphers: HIGH
              nginx.ingress.kubernetes.io/hsts: 'true'
              nginx.ingress.kubernetes.io/hsts-max-age: '9'
              nginx.ingress.kubernetes.io/hsts-include-subdomains: 'true'
              nginx.ingress.kubernetes.io/hsts-preload: 'true'
          spec: {tls: [{secretName: credentials}], rules: [{host: redirects.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: headers
            annotations:
              nginx.ingress.kubernetes.io/proxy-buffer-size: 16k
              nginx.ingress.kubernetes.io/service-upstream: 'true'
              nginx.ingress.kubernetes.io/enable-access-log: 'false'
              nginx.ingress.kubernetes.io/custom-headers: headers
              nginx.ingress.kubernetes.io/custom-response-headers: 'X-Out: o'
              nginx.ingress.kubernetes.io/proxy-cookie-domain: 'a b'
              nginx.ingress.kubernetes.io/proxy-cookie-path: 'c d'
              nginx.ingress.kubernetes.io/proxy-redirect-from: e
              nginx.ingress.kubernetes.io/proxy-redirect-to: f
              nginx.ingress.kubernetes.io/configuration-snippet: 'add_header X-S s;'
              nginx.ingress.kubernetes.io/server-snippet: 'location /metrics { deny all; }'
              nginx.ingress.kubernetes.io/auth-snippet: 'proxy_set_header X-S s;'
              nginx.ingress.kubernetes.io/custom-request-headers: 'X-In: i'
              nginx.ingress.kubernetes.io/connection-proxy-header: close
              nginx.ingress.kubernetes.io/upstream-vhost: v
              nginx.ingress.kubernetes.io/x-forwarded-prefix: /x
              nginx.ingress.kubernetes.io/default-backend: web
              nginx.ingress.kubernetes.io/custom-http-errors: '404'
              nginx.ingress.kubernetes.io/mirror-target: 'https://mirror.test$request_uri'
              nginx.ingress.kubernetes.io/mirror-host: copy.test
              nginx.ingress.kubernetes.io/enable-cors: 'true'
              nginx.ingress.kubernetes.io/cors-allow-origin: 'https://a.test'
              nginx.ingress.kubernetes.io/cors-allow-methods: PUT
              nginx.ingress.kubernetes.io/cors-allow-headers: X-A
              nginx.ingress.kubernetes.io/cors-expose-headers: X-B
              nginx.ingress.kubernetes.io/cors-allow-credentials: 'true'
              nginx.ingress.kubernetes.io/cors-max-age: '9'
          spec: {rules: [{host: headers.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: access
            annotations:
              nginx.ingress.kubernetes.io/denylist-source-range: '10.1.0.0/16'
              nginx.ingress.kubernetes.io/allowlist-source-range: '10.0.0.0/8'
              nginx.ingress.kubernetes.io/proxy-body-size: '1k'
              nginx.ingress.kubernetes.io/auth-tls-secret: credentials
              nginx.ingress.kubernetes.io/auth-tls-verify-client: optional
              nginx.ingress.kubernetes.io/auth-tls-match-cn: cn
              nginx.ingress.kubernetes.io/auth-tls-error-page: /e
              nginx.ingress.kubernetes.io/auth-tls-pass-certificate-to-upstream: 'true'
              nginx.ingress.kubernetes.io/limit-connections: '1'
              nginx.ingress.kubernetes.io/limit-rps: '2'
              nginx.ingress.kubernetes.io/limit-rpm: '3'
              nginx.ingress.kubernetes.io/limit-burst-multiplier: '10'
              nginx.ingress.kubernetes.io/limit-allowlist: '10.2.0.0/16'
              nginx.ingress.kubernetes.io/limit-whitelist: '10.2.0.0/16'
              nginx.ingress.kubernetes.io/auth-type: basic
              nginx.ingress.kubernetes.io/auth-secret: credentials
              nginx.ingress.kubernetes.io/auth-secret-type: auth-file
              nginx.ingress.kubernetes.io/auth-realm: r
              nginx.ingress.kubernetes.io/satisfy: any
              nginx.ingress.kubernetes.io/auth-url: 'http://auth.test/a'
              nginx.ingress.kubernetes.io/enable-global-auth: 'false'
              nginx.ingress.kubernetes.io/auth-method: POST
              nginx.ingress.kubernetes.io/auth-signin: /s
              nginx.ingress.kubernetes.io/auth-signin-redirect-param: to
              nginx.ingress.kubernetes.io/auth-response-headers: X-U
              nginx.ingress.kubernetes.io/auth-request-redirect: back
              nginx.ingress.kubernetes.io/auth-proxy-set-headers: headers
          spec: {tls: [{secretName: credentials}], rules: [{host: access.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: passthrough
            annotations:
              nginx.ingress.kubernetes.io/ssl-passthrough: 'true'
          spec: {rules: [{host: passthrough.test, http: *root}]}
    assertions:
      - type: haproxy_valid
      - {type: match_count, target: events, pattern: 'Annotation\w* ', expected: "1"}
      - {type: contains, target: "map:path-prefix.map", pattern: 'invalid.test/ BACKEND:service_unavailable'}
      - {type: contains, pattern: 'timeout connect (1000ms|var)'}
      - {type: contains, target: "map:haptic-setting-timeout-server.map", pattern: '\s80000'}
      - {type: contains, pattern: '(?s)balance leastconn.*retries 7\s+retry-on 502\s'}
      - {type: contains, pattern: 'verify required ca-file \S+ alpn h2 crt \S+ sni str\(pod.test\) verifyhost pod.test ciphers HIGH ssl-min-ver TLSv1.3'}
      - {type: contains, pattern: 'session_start c .*Path%3d%2fp.*Secure%3b%20Domain%3dd.test%3b%20Max-Age%3d9%3b%20SameSite%3dLax'}
      - {type: contains, pattern: 'default-limit 2048 .*\n.* le 1024'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/backend/.*canary,[-\w]+,X-C,v,p,c,3,900,!'}
      - {type: contains, target: "map:candidate-entries.map", pattern: '%3fi%29%2fa%2f.*https-redirect.*hash_key,%24uri!.*rewrite,.*,%2f%241,'}
      - {type: contains, pattern: 'Max-Age%3d8'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/redirects/.*https-redirect.*root_redirect,%2fr!redirect_url,307,%2ft!redirect_url,308,%2fp!'}
      - {type: contains, target: "map:host.map", pattern: www.redirects.test}
      - {type: contains, target: "map:host.map", pattern: alias.test}
      - {type: contains, target: "crt-list:certificates.list", pattern: 'ciphers HIGH. redirects.test'}
      - {type: contains, target: "map:hsts.map", pattern: 'max-age%3d9.*includeSubDomains.*preload'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*silent.*X-Map,m!.*X-Out,o!cookie_domain,a,b!cookie_path,c,d!location,e,f!.*X-S,s,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*error_pages,haptic-test_web_80,404.*X-In,i!.*Connection,close!.*Host,v!.*Prefix,%2fx!.*mirror,'}
      - {type: contains, pattern: 'set-header Host .copy.test'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*a.test,PUT,X-A,X-B,true,9!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*deny,[\w.]+!body_size,1024!count_body,1024!.*!allow,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*client_certificate,\w+,optional,cn,%2fe,true!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*connection_limit,,[\w.]+,1,503!.*rps.*,20,.*rpm.*,30,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*basic_auth,[-\w]+,r!.*authorize,any!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*POST,auth.test,%2fa,%2fs%3fto%3d.*,X-U,.*,back,x-map,m!'}
      - {type: contains, target: "map:ssl-passthrough.map", pattern: 'passthrough.test haptic-test_web_80_'}
      - {type: contains, target: "map:address-lists.map", pattern: '\.8-0A 1'}
