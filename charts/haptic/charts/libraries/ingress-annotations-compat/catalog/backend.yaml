# The settings that dialects map their annotations onto.
#   type or values  what is valid
#   security        an invalid value closes the routes instead of being ignored
#   needs           another setting without which this one is invalid
#   defaults        values for other settings that the Ingress leaves unset
templatingSettings:
  extraContext:
    annotationSettings:
      timeout-connect: {type: duration, doc: Time to connect to a pod.}
      timeout-server: {type: duration, doc: Time that a pod may be silent.}
      timeout-server-fin: {type: duration, doc: Idle time of a half-closed connection to a pod.}
      timeout-queue: {type: duration, doc: Time to wait for a free connection slot.}
      timeout-tunnel: {type: duration, doc: Idle time of a WebSocket.}
      timeout-check: {type: duration, doc: Time to wait for a health check response.}
      timeout-http-request:
        type: duration
        doc: Sets the backend's timeout http-request. The frontend's still limits request headers.
      timeout-keep-alive:
        type: duration
        doc: Sets the backend's timeout http-keep-alive. The frontend's still limits idle clients.
      retries: {type: weight, doc: Further attempts after a failure.}
      retry-on: {type: retry-conditions, doc: "Failures to retry. Only GET, HEAD and OPTIONS are sent twice."}
      load-balance: {type: balance, doc: Balancing algorithm.}
      consistent-hash-by: {type: template, doc: "Key for consistent hashing, such as `$http_x_user`."}
      initial-weight: {type: weight, doc: "Weight of each pod, which agent checks scale."}
      maxconn-server: {type: number, doc: Concurrent requests per pod from each HAProxy.}
      pod-maxconn: {type: number, doc: "Concurrent requests per pod, divided among the HAProxy pods."}
      maxqueue-server: {type: number, doc: Queued requests per pod.}
      fullconn: {type: positive, doc: The backend's fullconn.}
      abort-on-close: {type: bool, doc: Drops a queued request when its client leaves.}
      standalone-backend: {type: bool, doc: Does not share the backend with other Ingresses.}
      service-upstream: {type: bool, doc: "Sends requests to the Service's cluster IP, if it has one, not to its pods."}
      proxy-protocol:
        values:
          "no": ""
          v1: send-proxy
          v2: send-proxy-v2
          v2-ssl: send-proxy-v2-ssl
          v2-ssl-cn: send-proxy-v2-ssl-cn
        doc: Sends a PROXY header to pods.

      check: {type: bool, doc: Active health checks. Any other health check annotation turns them on.}
      health-check-uri: {type: health-check, defaults: &check {check: true}, doc: Checks over HTTP instead of TCP.}
      health-check-addr: {type: address, defaults: *check, doc: Address to check instead of the pod's.}
      health-check-port: {type: port, defaults: *check, doc: "Port to check, without TLS."}
      health-check-interval: {type: duration, defaults: *check, doc: Time between checks.}
      health-check-rise: {type: positive, defaults: *check, doc: Successes until a pod is used.}
      health-check-fall: {type: positive, defaults: *check, doc: Failures until a pod is left out.}
      agent-check-port: {type: port, doc: Enables HAProxy agent checks on this port.}
      agent-check-addr: {type: address, needs: agent-check-port, doc: Address of the agent.}
      agent-check-interval: {type: duration, needs: agent-check-port, doc: Time between agent checks.}
      agent-check-send: {type: lines, needs: agent-check-port, doc: Text sent to the agent.}

      affinity:
        values: [cookie]
        defaults: {session-cookie-name: INGRESSCOOKIE, session-cookie-strategy: insert}
        doc: Keeps a client on one pod.
      session-cookie-name: {type: token, doc: Name of the affinity cookie.}
      session-cookie-strategy:
        values: [insert, rewrite, prefix]
        doc: Whether HAProxy adds the cookie or changes the application's.
      session-cookie-dynamic: {type: bool, doc: "If false, the value is the pod's name instead of a hash."}
      session-cookie-keywords: {type: cookie-keywords, doc: "Replaces `indirect nocache httponly`."}
      session-cookie-preserve: {type: bool, doc: Keeps a cookie that the application sets itself.}
      session-cookie-domain: {type: host, doc: Domain attribute.}
      session-cookie-path: {type: path, doc: Path attribute. The default is the path of the rule.}
      session-cookie-max-age: {type: number, doc: Max-Age attribute.}
      session-cookie-samesite: {values: [None, Lax, Strict], doc: SameSite attribute. None implies Secure.}
      session-cookie-secure: {type: bool, doc: Secure attribute.}

      backend-protocol:
        values: {h1: h1, http: h1, h2: h2, grpc: h2, h1-ssl: h1-ssl, https: h1-ssl, h2-ssl: h2-ssl, grpcs: h2-ssl}
        security: true
        doc: Protocol spoken to pods.
      websocket-protocol: {values: [h1, h2], doc: Protocol for WebSockets to pods that use HTTP/2. The default is h1.}
      backend-tls: {type: bool, security: true, doc: Uses TLS to pods.}
      backend-ca-secret:
        type: reference
        security: true
        defaults: {backend-tls: true, backend-verify: true}
        doc: "Secret whose `ca.crt` and optional `ca.crl` verify pods."
      backend-crt-secret:
        type: reference
        security: true
        defaults: {backend-tls: true}
        doc: TLS Secret that is presented to pods.
      backend-verify: {type: bool, security: true, needs: backend-ca-secret, doc: Verifies the pod's certificate.}
      backend-verify-host:
        type: host
        security: true
        needs: backend-ca-secret
        doc: Name that the certificate must have. A name sent as SNI takes its place.
      backend-sni: {type: host, security: true, doc: "SNI name, or `host` or `sni` to repeat the client's."}
      backend-ciphers: {type: ciphers, security: true, doc: Ciphers offered to pods up to TLS 1.2.}
      backend-ciphersuites: {type: ciphers, security: true, doc: TLS 1.3 cipher suites offered to pods.}
      backend-ssl-protocols:
        type: tls-versions
        security: true
        doc: The lowest and highest TLS version offered to pods.

      compress-enable: {type: bool, doc: Compresses responses.}
      compress-algorithm: {values: [gzip, deflate], doc: The default is gzip.}
      compress-types: {type: media-types, doc: "The default is HTML, CSS, JavaScript, JSON, XML, SVG and plain text."}
      request-buffering:
        type: bool
        doc: Waits for the first 15 KiB of a body of known length before connecting to a pod.
      download-bandwidth-limit: {type: size, doc: Bytes per second for each response.}
      download-bandwidth-threshold: {type: size, doc: Responses up to this Content-Length are not slowed down.}
      upload-bandwidth-limit: {type: size, doc: Bytes per second for each request body.}

      config-backend: {type: snippet, security: true, doc: "Lines for the backend. Needs `allowSnippets`."}
      config-frontend: {type: snippet, security: true, doc: "Lines for all HTTP frontends. Needs `allowSnippets`."}
      config-defaults: {type: snippet, security: true, doc: "Lines for the defaults section. Needs `allowSnippets`."}
      config-global: {type: snippet, security: true, doc: "Lines for the global section. Needs `allowSnippets`."}
