templatingSettings:
  extraContext:
    annotationSettings:
      allowlist-source-range: {type: networks, security: true, doc: "Other clients get 403. `!` marks an exception."}
      denylist-source-range: {type: networks, security: true, doc: "These clients get 403. `!` marks an exception."}
      src-ip-header:
        type: header
        security: true
        doc: Takes the client address from this header. Clients can forge it unless a proxy sets it.
      allowed-methods: {type: tokens, security: true, doc: Other methods get 405.}
      require-headers: {type: tokens, security: true, doc: Requests without these headers get 400.}
      require-content-type: {type: media-types, security: true, doc: Request bodies of other types get 415.}
      max-request-body-size:
        type: size
        doc: A larger Content-Length gets 413. Bodies of unknown length are counted only on Ingresses of
          ingress-nginx.
      satisfy:
        values: [all, any]
        security: true
        doc: Whether the allow list and every authentication must pass or just one.

      rate-limit-rps: {type: number, security: true, doc: Requests per second and client.}
      rate-limit-rpm: {type: number, security: true, doc: Requests per minute and client.}
      rate-limit-requests:
        type: number
        security: true
        defaults: {rate-limit-period: 1000}
        doc: Requests per period and client.
      rate-limit-period: {type: duration, security: true, doc: The default is 1s. A bare number is milliseconds.}
      rate-limit-burst-multiplier: {type: weight, doc: Multiplies both the limit and its period.}
      rate-limit-algorithm:
        values: [token-bucket, gcra]
        doc: Shares the rate limits among all pods if `rateLimit.shared` is enabled. Otherwise each pod counts alone.
      rate-limit-burst:
        type: number
        doc: Requests that a shared limit admits at once. The default is the limit. Implies `token-bucket`.
      rate-limit-connections: {type: number, security: true, doc: Concurrent requests per client.}
      rate-limit-key:
        type: template
        security: true
        doc: "Identifies a client: `ip` (default), the authenticated `consumer`, or text such as `$http_x_tenant`."
      rate-limit-size:
        type: size
        doc: "Clients tracked per namespace, from the default of 100k up to 1m. The largest value in the namespace
          counts."
      rate-limit-status-code: {type: status, doc: The default is 429.}
      rate-limit-allowlist: {type: networks, doc: Clients without limits.}

      auth-type: {values: [basic], security: true, needs: auth-secret, doc: Basic authentication.}
      auth-secret: {type: reference, security: true, doc: Secret with the users. It enables basic authentication.}
      auth-secret-type:
        values: [auth-file, auth-map]
        security: true
        doc: "An htpasswd file in the key `auth` (default), or one key per user."
      auth-realm: {type: text, doc: Realm of the challenge.}

      auth-url: {type: url, security: true, doc: Allows a request if this URL returns 2xx.}
      auth-method:
        values: [GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, "*"]
        security: true
        doc: "Method of the auth request. `*` repeats the client's."
      auth-signin: {type: location, doc: Redirects here when the auth service returns 401.}
      auth-signin-redirect-param: {type: token, doc: Query parameter that carries the original URL to the sign-in page.}
      auth-request-redirect: {type: template, doc: X-Auth-Request-Redirect header of the auth request.}
      auth-headers-configmap: {type: reference, security: true, doc: ConfigMap of further headers for the auth request.}
      auth-headers-request:
        type: tokens
        security: true
        optional: true
        doc: "Client headers sent to the auth service. The default is `*`."
      auth-headers-succeed:
        type: tokens
        security: true
        optional: true
        doc: Headers of the auth response that are sent to pods in place of the client's.
      auth-headers-fail: {type: tokens, doc: Relays the auth service's rejection with these headers.}
      oauth:
        values: [oauth2_proxy, oauth2-proxy]
        security: true
        defaults: {oauth-uri-prefix: /oauth2, oauth-headers: [X-Auth-Request-Email]}
        doc: Authenticates with an oauth2-proxy on the same host.
      oauth-uri-prefix: {type: path, security: true, doc: Path of the rule that serves oauth2-proxy.}
      oauth-headers: {type: tokens, security: true, doc: Headers of oauth2-proxy that are sent to pods.}

      auth-tls-secret:
        type: reference
        security: true
        doc: "Secret whose `ca.crt` and optional `ca.crl` verify client certificates."
      auth-tls-verify-client:
        values: {"on": required, optional: optional, "off": false}
        security: true
        needs: auth-tls-secret
        doc: Whether a client certificate is required.
      auth-tls-match-cn:
        type: regex
        security: true
        needs: auth-tls-secret
        doc: "Must match the subject, such as `CN=(alice|bob)$`."
      auth-tls-error-page: {type: location, doc: Redirects clients without a certificate.}
      auth-tls-cert-header: {type: bool, doc: Sends the client certificate to pods.}
      ssl-ciphers:
        type: ciphers
        security: true
        doc: "Ciphers up to TLS 1.2, for hosts whose certificate this Ingress provides."
      ssl-ciphersuites:
        type: ciphers
        security: true
        doc: "TLS 1.3 cipher suites, for hosts whose certificate this Ingress provides."
      tls-alpn: {type: alpn, doc: Protocols offered for hosts whose certificate this Ingress provides.}

      api-key-secret:
        type: reference
        security: true
        doc: "Secret whose key `keys` has one `KEY` or `KEY:CONSUMER` per line."
      api-key-header: {type: header, security: true, needs: api-key-secret, doc: The default is X-API-Key.}
      api-key-query:
        type: token
        security: true
        needs: api-key-secret
        doc: Query parameter that may carry the key instead.
      api-key-consumer-header:
        type: header
        security: true
        needs: api-key-secret
        doc: Sends the consumer's name to pods.
      jwt-secret:
        type: reference
        security: true
        defaults: {jwt-algorithm: RS256}
        doc: "Secret whose `pubkey.pem` has up to eight keys that verify bearer tokens. `exp` and `nbf` are checked if
          present."
      jwt-algorithm:
        values: [RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512]
        security: true
        needs: jwt-secret
        doc: The only accepted algorithm.
      jwt-issuer: {type: text, security: true, needs: jwt-secret, doc: "Required `iss`."}
      jwt-audience: {type: text, security: true, needs: jwt-secret, doc: "Required in `aud`."}
      jwt-required-claims: {type: tokens, security: true, needs: jwt-secret, doc: Claims that must be present.}
      jwt-forward-claims: {type: claims, security: true, needs: jwt-secret, doc: Sends claims to pods as headers.}
      jwt-allowed-groups: {type: groups, security: true, needs: jwt-secret, doc: Tokens with none of them get 403.}
      jwt-groups-claim:
        type: claim
        security: true
        needs: jwt-allowed-groups
        doc: "Claim with a group or a list of them. The default is `groups`."
