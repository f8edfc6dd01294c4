_backend: &backend {service: {name: web, port: {number: 80}}}
_root: &root {paths: [{path: /, pathType: Prefix, backend: *backend}]}

validationTests:
  haproxytech-coverage:
    description: Every implemented annotation takes effect, and an invalid access rule closes its route
    extraContext: {classlessIngresses: serve, externalName: {enabled: true}, annotations: {allowSnippets: true, ignore: []}}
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
            auth: e1BMQUlOfXRlc3Q=
      ingresses:
        - metadata:
            namespace: haptic-test
            name: invalid
            annotations:
              haproxy.org/whitelist: patterns/office
          spec: {rules: [{host: invalid.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: backend
            annotations:
              haproxy.org/timeout-connect: '1s'
              haproxy.org/timeout-queue: '2s'
              haproxy.org/timeout-server: '3s'
              haproxy.org/timeout-tunnel: '4s'
              haproxy.org/timeout-server-fin: '5s'
              haproxy.org/timeout-check: '6s'
              haproxy.org/load-balance: first
              haproxy.org/abortonclose: 'true'
              haproxy.org/backend-config-snippet: 'option allbackups'
              haproxy.org/cookie-persistence: c
              haproxy.org/check-http: 'HEAD /h'
              haproxy.org/server-ssl: 'true'
              haproxy.org/server-ca: credentials
              haproxy.org/server-proto: h2
              haproxy.org/server-crt: credentials
              haproxy.org/send-proxy-protocol: proxy-v2
              haproxy.org/check: 'true'
              haproxy.org/check-interval: '9s'
              haproxy.org/pod-maxconn: '7'
          spec: {rules: [{host: backend.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: headers
            annotations:
              haproxy.org/cookie-persistence-no-dynamic: c
              haproxy.org/request-capture: src
              haproxy.org/request-capture-len: '9'
              haproxy.org/response-set-header: 'X-Out o'
              haproxy.org/request-set-header: 'X-In "i"'
              haproxy.org/set-host: h
              haproxy.org/forwarded-for: 'false'
              haproxy.org/path-rewrite: '/a /b'
              haproxy.org/cors-enable: 'true'
              haproxy.org/cors-allow-origin: o
              haproxy.org/cors-allow-methods: PUT
              haproxy.org/cors-allow-headers: X-A
              haproxy.org/cors-allow-credentials: 'true'
              haproxy.org/cors-max-age: '1m'
          spec: {rules: [{host: headers.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: redirects
            annotations:
              haproxy.org/standalone-backend: 'true'
              haproxy.org/ssl-redirect: 'true'
              haproxy.org/ssl-redirect-code: '301'
              haproxy.org/ssl-redirect-port: '9'
              haproxy.org/request-redirect: r.test
              haproxy.org/request-redirect-code: '307'
              haproxy.org/blacklist: '10.3.0.0/16'
          spec: {rules: [{host: redirects.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: access
            annotations:
              haproxy.org/src-ip-header: X-IP
              haproxy.org/deny-list: '10.1.0.0/16'
              haproxy.org/allow-list: '10.0.0.0/8'
              haproxy.org/auth-type: basic-auth
              haproxy.org/auth-secret: credentials
              haproxy.org/auth-realm: r
              haproxy.org/rate-limit-requests: '5'
              haproxy.org/rate-limit-period: '9s'
              haproxy.org/rate-limit-size: '2k'
              haproxy.org/rate-limit-status-code: '429'
              haproxy.org/rate-limit-whitelist: '10.2.0.0/16'
          spec: {rules: [{host: access.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: passthrough
            annotations:
              haproxy.org/ssl-passthrough: 'true'
              haproxy.org/route-acl: rand(100) lt 25
          spec: {rules: [{host: passthrough.test, http: *root}]}
    assertions:
      - type: haproxy_valid
      - {type: match_count, target: events, pattern: 'Annotation\w* ', expected: "2"}
      - {type: contains, target: events, pattern: 'route-acl: it belongs on the Service'}
      - {type: contains, target: "map:path-prefix.map", pattern: 'invalid.test/ BACKEND:service_unavailable'}
      - {type: contains, pattern: '(?s)timeout connect (1000ms|var).*timeout queue (2000ms|var).*timeout server-fin 5000ms'}
      - {type: contains, target: "map:haptic-setting-timeout-server.map", pattern: '\s3000'}
      - {type: contains, target: "map:haptic-setting-timeout-tunnel.map", pattern: '\s4000'}
      - {type: contains, pattern: '(?s)balance first.*option abortonclose.*timeout check 6000ms.*meth HEAD uri ./h.*session_resume c hide.*option allbackups'}
      - {type: contains, pattern: 'ssl verify required ca-file \S+ alpn h2 crt .* send-proxy-v2 check inter 9000 maxconn 7'}
      - {type: contains, pattern: 'cookie pod\b'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*capture,9,src!.*X-Out,o!.*X-In,i!.*Host,h!forwarded_for,ignore!rewrite,%2fa,%2fb,'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/headers/.*cors,,PUT,X-A,,true,60,o!'}
      - {type: contains, target: "map:path-prefix.map", pattern: 'redirects.test/ BACKEND:haptic-test_web_80_'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/redirects/.*https_redirect,301,9!deny,[\w.]+!redirect_url,307,.*r.test'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*client_header,X-IP!deny,[\w.]+!.*allow,[\w.]+!.*basic_auth,[-\w]+,r!'}
      - {type: contains, target: "map:path-prefix.map", pattern: '/access/.*rate_limit,requests,[^,]+,9000,,[\w.]+,5,429!'}
      - {type: contains, target: "map:ssl-passthrough.map", pattern: 'passthrough.test haptic-test_web_80_'}
      - {type: contains, target: "map:address-lists.map", pattern: '\.8-0A 1'}
