# The examples of the annotation reference, by library and feature. test/libraries/annotations/reference.test.ts renders them.
haptic-annotations:
  address-lists: {allowlist-source-range: "10.0.0.0/8, !10.9.0.0/16"}
  api-keys: {api-key-secret: shop-credentials, api-key-consumer-header: X-Consumer}
  basic-auth: {auth-secret: shop-credentials, auth-realm: Staff only}
  canaries: {canary: "true", canary-weight: "10"}
  client-certificates: {auth-tls-secret: shop-credentials, auth-tls-match-cn: CN=(alice|bob)$}
  bodies: {compress-enable: "true", download-bandwidth-limit: 10m}
  cors: {cors-enable: "true", cors-allow-origin: "https://app.example.com"}
  error-pages: {default-backend: error-pages, custom-errors: "404, 503"}
  external-auth: {auth-url: "http://auth.default.svc.cluster.local/check", auth-headers-succeed: X-User}
  headers:
    request-set-header: X-Team shop
    response-set-header: |
      X-Frame-Options DENY
      Cache-Control no-store
  health-checks: {health-check-uri: /healthz, health-check-interval: 5s}
  hosts: {host-alias: store.example.com, apex-www-redirect: "true"}
  jwt: {jwt-secret: shop-credentials, jwt-algorithm: ES256, jwt-issuer: "https://id.example.com", jwt-audience: shop}
  load-balancing: {load-balance: random, slow-start: 30s}
  logging: {request-capture: hdr(X-Tenant)}
  mirrors: {mirror-target: "http://shadow.default.svc.cluster.local$request_uri"}
  paths: {path-type: regex}
  protocols: {backend-protocol: https, backend-ca-secret: shop-credentials}
  rate-limits: {rate-limit-requests: "100", rate-limit-period: 1m}
  redirects: {permanent-redirect: "https://new.example.com$request_uri"}
  request-checks: {max-request-body-size: 10m, allowed-methods: "GET, POST"}
  retries: {retries: "2", retry-on: conn-failure 503}
  rewrites: {prefix-rewrite: /v2}
  affinity: {affinity: cookie, session-cookie-max-age: "3600"}
  cache: {cache-enable: "true", cache-ttl: "60"}
  sign-in: {sso-auth: shop-credentials, sso-auth-allowed-groups: staff}
  snippets: {config-backend: http-response del-header X-Powered-By}
  timeouts: {timeout-server: 5m}
  passthrough: {ssl-passthrough: "true"}
  client-tls: {hsts-max-age: "31536000", hsts-include-subdomains: "true"}
nginx-ingress:
  address-lists: {allowlist-source-range: 10.0.0.0/8}
  basic-auth: {auth-type: basic, auth-secret: shop-credentials}
  canaries: {canary: "true", canary-weight: "10"}
  client-certificates: {auth-tls-secret: default/shop-credentials}
  bodies: {limit-rate: "1024"}
  cors: {enable-cors: "true", cors-allow-origin: "https://app.example.com"}
  error-pages: {default-backend: error-pages, custom-http-errors: "404,503"}
  external-auth: {auth-url: "http://auth.default.svc.cluster.local/check", auth-response-headers: X-User}
  headers: {upstream-vhost: shop.internal}
  hosts: {server-alias: store.example.com}
  load-balancing: {upstream-hash-by: $http_x_user}
  logging: {enable-access-log: "false"}
  mirrors: {mirror-target: "http://shadow.default.svc.cluster.local$request_uri"}
  paths: {use-regex: "true"}
  protocols: {backend-protocol: GRPC}
  rate-limits: {limit-rps: "20"}
  redirects: {force-ssl-redirect: "true"}
  request-checks: {proxy-body-size: 10m}
  retries: {proxy-next-upstream: error http_503, proxy-next-upstream-tries: "3"}
  rewrites: {rewrite-target: /v2}
  affinity: {affinity: cookie, session-cookie-name: shop}
  snippets: {configuration-snippet: 'more_set_headers "X-Frame-Options: DENY";'}
  timeouts: {proxy-read-timeout: "300"}
  passthrough: {ssl-passthrough: "true"}
  client-tls: {hsts-max-age: "31536000"}
haproxytech:
  address-lists: {allow-list: 10.0.0.0/8}
  basic-auth: {auth-type: basic-auth, auth-secret: shop-users}
  cors: {cors-enable: "true", cors-allow-origin: 'https://app\.example\.com'}
  headers: {request-set-header: "X-Client %[src]"}
  health-checks: {check-http: /healthz, check-interval: 5s}
  load-balancing: {load-balance: leastconn}
  logging: {request-capture: hdr(X-Tenant)}
  protocols: {server-ssl: "true", server-ca: shop-credentials}
  rate-limits: {rate-limit-requests: "100", rate-limit-period: 1m}
  redirects: {ssl-redirect: "true"}
  rewrites: {path-rewrite: '/api/(.*) /\1'}
  affinity: {cookie-persistence: shop}
  snippets: {backend-config-snippet: http-response del-header X-Powered-By}
  timeouts: {timeout-server: 5m}
  passthrough: {ssl-passthrough: "true"}
haproxy-ingress:
  address-lists: {allowlist-source-range: 10.0.0.0/8}
  basic-auth: {auth-secret: shop-credentials}
  client-certificates: {auth-tls-secret: shop-credentials}
  cors: {cors-enable: "true", cors-allow-origin: "https://app.example.com"}
  external-auth: {auth-url: "http://auth.default.svc.cluster.local/check"}
  headers: {headers: "X-Client %[src]"}
  health-checks: {health-check-uri: /healthz, health-check-interval: 5s}
  hosts: {server-alias: store.example.com}
  load-balancing: {balance-algorithm: leastconn}
  paths: {path-type: regex}
  protocols: {backend-protocol: h2}
  rate-limits: {limit-rps: "20"}
  redirects: {redirect-to: "https://new.example.com"}
  request-checks: {proxy-body-size: 10m}
  rewrites: {rewrite-target: /v2}
  affinity: {affinity: cookie, session-cookie-name: shop}
  snippets: {config-backend: http-response del-header X-Powered-By}
  timeouts: {timeout-server: 5m}
  passthrough: {ssl-passthrough: "true"}
  client-tls: {hsts: "true"}
