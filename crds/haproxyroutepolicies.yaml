# The fields of spec are generated from the catalog of route features by `npm run generate`.

apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: haproxyroutepolicies.haproxy-haptic.org
spec:
  group: haproxy-haptic.org
  scope: Namespaced
  names:
    plural: haproxyroutepolicies
    singular: haproxyroutepolicy
    kind: HAProxyRoutePolicy
    listKind: HAProxyRoutePolicyList
    shortNames:
      - hprp
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Accepted
          type: string
          description: The state on the first Gateway.
          jsonPath: .status.ancestors[0].conditions[?(@.type=="Accepted")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: Access checks and traffic settings for Gateway API routes.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              description: Access checks and traffic settings.
              minProperties: 1
              properties:
                accessLog:
                  type: object
                  description: What is logged for a request.
                  minProperties: 1
                  properties:
                    capture:
                      type: array
                      description: Values for the field capture, such as hdr(NAME), cookie(NAME) or url_param(NAME).
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    captureLength:
                      type: integer
                      description: Bytes per value. The default is 128.
                      minimum: 1
                      maximum: 999999
                    enabled:
                      type: boolean
                      description: The default is true.
                authentication:
                  type: object
                  description: A client without valid credentials gets 401.
                  minProperties: 1
                  properties:
                    apiKey:
                      type: object
                      description: API keys.
                      required:
                        - secretRef
                      properties:
                        consumerHeader:
                          type: string
                          description: Sends the consumer's name to pods in place of the client's header.
                        header:
                          type: string
                          description: Request header that carries the API key. The default is X-API-Key.
                        queryParameter:
                          type: string
                          description: Query parameter that may carry the API key instead of the header.
                        secretRef:
                          type: object
                          description: An immutable Secret in the policy's namespace. Its entry keys has one KEY or KEY:CONSUMER per line.
                          required:
                            - name
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                    basic:
                      type: object
                      description: Basic authentication.
                      required:
                        - secretRef
                      properties:
                        format:
                          type: string
                          description: auth-map reads one entry for each user instead of an htpasswd file.
                          enum:
                            - auth-file
                            - auth-map
                        realm:
                          type: string
                          description: Name of the protected area, which clients get when they are asked for a password. The default is Authentication Required.
                        secretRef:
                          type: object
                          description: An immutable Secret in the policy's namespace. Its entry auth is an htpasswd file.
                          required:
                            - name
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                    jwt:
                      type: object
                      description: Bearer tokens. Set providers or secretRef or jwksURL.
                      properties:
                        algorithm:
                          type: string
                          description: The default is RS256.
                          enum:
                            - RS256
                            - RS384
                            - RS512
                            - PS256
                            - PS384
                            - PS512
                            - ES256
                            - ES384
                            - ES512
                        allowAllTokens:
                          type: boolean
                          description: Confirms that every valid token may pass, although the OIDC login admits only some users.
                        allowedDomains:
                          type: array
                          description: Admits tokens with a verified email address in these domains. Subdomains are not included.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        allowedEmails:
                          type: array
                          description: Tokens get 403 unless their verified address is one of these, or is in an allowed domain.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        allowedGroups:
                          type: array
                          description: Admits only tokens with one of these groups. Others get 403.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            maxLength: 256
                            pattern: ^\S(.*\S)?$
                        audience:
                          type: string
                          description: Accepts only tokens with this value in aud. Of several, separated by commas, one is enough. CN=billing,O=corp counts as one.
                        claimValues:
                          type: array
                          description: Tokens get 403 unless each of these claims has one of the values given for it.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: object
                            required:
                              - claim
                              - value
                            properties:
                              claim:
                                type: string
                              value:
                                type: string
                        forwardClaims:
                          type: array
                          description: Sends claims to pods as headers.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: object
                            required:
                              - claim
                              - header
                            properties:
                              claim:
                                type: string
                              header:
                                type: string
                        groupsClaim:
                          type: string
                          description: Has a group or a list of them. The default is groups.
                        issuer:
                          type: string
                          description: Accepts only tokens whose iss claim has this value.
                        jwksURL:
                          type: string
                          description: URL of the issuer's key set, instead of a Secret. It must be one of extraContext.jwt.allowedJWKSURLs.
                        leeway:
                          type: string
                          description: Accepts tokens this long before nbf and after exp, in case the issuer's clock differs. The default is 60s for nbf, and none for exp.
                        listFormat:
                          type: string
                          description: How pods get a forwarded claim that is a list. The OIDC login uses commas. The default is json.
                          enum:
                            - json
                            - commas
                        providers:
                          type: array
                          description: The operator's identity providers whose tokens pass, instead of a Secret or URL. Each needs an audience, its own or the route's.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: object
                            required:
                              - name
                            properties:
                              name:
                                type: string
                              audience:
                                type: string
                        requiredClaims:
                          type: array
                          description: Claims that must be present. An item with spaces or commas needs the claim of that name, or else a claim for each of its words.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        requiredScopes:
                          type: array
                          description: Requires all of these scopes in scope or scp. Other tokens get 403.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        resourceMetadata:
                          type: object
                          description: Publishes OAuth resource metadata (RFC 9728) and names it in the challenge.
                          required:
                            - configMapRef
                          properties:
                            configMapRef:
                              type: object
                              description: An immutable ConfigMap in the policy's namespace. It has a JSON object of up to 8 KiB.
                              required:
                                - name
                              properties:
                                name:
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                key:
                                  type: string
                                  description: The default is metadata.json.
                                  minLength: 1
                                  maxLength: 253
                            path:
                              type: string
                              description: The default is /.well-known/oauth-protected-resource.
                              maxLength: 256
                        secretRef:
                          type: object
                          description: An immutable Secret in the policy's namespace. It has the entry pubkey.pem or jwks.json.
                          required:
                            - name
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                        tokenCookie:
                          type: string
                          description: Cookie that may carry the token instead of the header.
                        tokenHeader:
                          type: string
                          description: Header with the token, instead of Authorization. The prefix Bearer is optional there.
                    oidc:
                      type: object
                      description: Login with OpenID Connect.
                      required:
                        - secretRef
                      properties:
                        allowedDomains:
                          type: array
                          description: Admits users with a verified email address in these domains. Subdomains are not included.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        allowedEmails:
                          type: array
                          description: Logged-in users get 403 unless their verified address is one of these, or is in an allowed domain.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        allowedGroups:
                          type: array
                          description: Admits only logged-in users in one of these groups. Others get 403.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            maxLength: 256
                            pattern: ^\S(.*\S)?$
                        claimValues:
                          type: array
                          description: Logged-in users get 403 unless each claim has one of its values. The Secret must extract these claims.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: object
                            required:
                              - claim
                              - value
                            properties:
                              claim:
                                type: string
                              value:
                                type: string
                        secretRef:
                          type: object
                          description: An immutable Secret in the policy's namespace, with issuer, client-id, client-secret and cookie-secret.
                          required:
                            - name
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
                    satisfy:
                      type: string
                      description: Whether this policy's allow list and methods must all pass, which is the default, or just one.
                      enum:
                        - all
                        - any
                backend:
                  type: object
                  description: How HAProxy uses the pods. A more specific policy replaces each of these fields as a whole.
                  minProperties: 1
                  properties:
                    abortOnClose:
                      type: boolean
                      description: Drops a queued request when its client leaves.
                    affinity:
                      type: object
                      description: Keeps a client on one pod with a cookie. The rule's own sessionPersistence takes precedence.
                      properties:
                        cookieName:
                          type: string
                          description: The default is INGRESSCOOKIE.
                        domain:
                          type: string
                          description: Domain for which browsers send the affinity cookie.
                        dynamic:
                          type: boolean
                          description: Names the pod by a hash in the affinity cookie. If false, the value is the pod's name. The default is true.
                        keywords:
                          type: array
                          description: Replaces HAProxy's cookie keywords indirect, nocache and httponly.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        maxAgeSeconds:
                          type: integer
                          description: Seconds for which browsers keep the affinity cookie.
                          minimum: 1
                          maximum: 999999999
                        path:
                          type: string
                          description: Path below which browsers send the affinity cookie. The default is the path of the rule.
                        preserve:
                          type: boolean
                          description: Keeps a cookie that the application sets itself.
                        sameSite:
                          type: string
                          description: Whether browsers send the affinity cookie with requests from other sites. None implies Secure.
                          enum:
                            - None
                            - Lax
                            - Strict
                        secure:
                          type: boolean
                          description: Makes browsers send the affinity cookie only over HTTPS.
                        strategy:
                          type: string
                          description: Whether HAProxy adds the cookie, which is the default, or changes the application's.
                          enum:
                            - insert
                            - rewrite
                            - prefix
                    agentCheck:
                      type: object
                      description: HAProxy agent checks.
                      required:
                        - port
                      properties:
                        address:
                          type: string
                          description: IPv4 address of the agent. The default is the pod's.
                        interval:
                          type: string
                          description: Time between agent checks. The default is 2s.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        port:
                          type: integer
                          description: Asks a program on this port for the pod's state and weight, with HAProxy's agent checks.
                          minimum: 1
                          maximum: 65535
                        send:
                          type: string
                          description: Text that HAProxy sends at the start of each agent check.
                    bandwidth:
                      type: object
                      description: Limits for each request.
                      minProperties: 1
                      properties:
                        download:
                          type: string
                          description: Bytes per second for a response, such as 1m.
                          pattern: ^[1-9][0-9]{0,7}[kmg]?$
                        downloadThreshold:
                          type: string
                          description: Responses up to this Content-Length are not slowed down.
                          pattern: ^[1-9][0-9]{0,7}[kmg]?$
                        upload:
                          type: string
                          description: Limits each request body to this many bytes per second.
                          pattern: ^[1-9][0-9]{0,7}[kmg]?$
                    compression:
                      type: object
                      description: Response compression.
                      required:
                        - enabled
                      properties:
                        algorithm:
                          type: string
                          description: Algorithm that compresses responses. The default is gzip.
                          enum:
                            - gzip
                            - deflate
                        enabled:
                          type: boolean
                          description: Compresses responses for clients that accept it.
                        types:
                          type: array
                          description: The default is the common text types.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                    connectionHeader:
                      type: string
                      description: Connection header sent to pods.
                      enum:
                        - close
                        - keep-alive
                        - upgrade
                    hashKey:
                      type: string
                      description: Balances by a consistent hash of text such as $cookie_user, in place of loadBalancing.
                    healthCheck:
                      type: object
                      description: Active health checks.
                      minProperties: 1
                      properties:
                        address:
                          type: string
                          description: IPv4 address to check instead of the pod's.
                        enabled:
                          type: boolean
                          description: Any other field turns the checks on.
                        fall:
                          type: integer
                          description: Health checks that must fail in a row before a pod gets no more requests. The default is 3.
                          minimum: 1
                          maximum: 999999
                        interval:
                          type: string
                          description: Time between two health checks of a pod. The default is 2s.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        path:
                          type: string
                          description: Checks pods with an HTTP request for this path, instead of only connecting.
                        port:
                          type: integer
                          description: Sends health checks to this port, without TLS.
                          minimum: 1
                          maximum: 65535
                        rise:
                          type: integer
                          description: Health checks that must pass in a row before a pod gets requests again. The default is 2.
                          minimum: 1
                          maximum: 999999
                    initialWeight:
                      type: integer
                      description: Weight of each pod, which agent checks scale.
                      minimum: 0
                      maximum: 256
                    loadBalancing:
                      type: string
                      description: An algorithm such as roundrobin, leastconn, source or hdr(NAME).
                    maxConnections:
                      type: integer
                      description: Concurrent requests per pod from each HAProxy. Further requests wait.
                      minimum: 1
                      maximum: 999999999
                    maxQueue:
                      type: integer
                      description: Limits the requests that wait for one pod.
                      minimum: 1
                      maximum: 999999999
                    maxTotalConnections:
                      type: integer
                      description: Concurrent requests per pod, divided among the HAProxy pods, in place of maxConnections.
                      minimum: 1
                      maximum: 999999999
                    protocol:
                      type: string
                      description: Replaces the Service's appProtocol. The -ssl forms do not verify pods. A BackendTLSPolicy overrides it.
                      enum:
                        - h1
                        - h2
                        - h1-ssl
                        - h2-ssl
                    proxyProtocol:
                      type: string
                      description: Sends pods the client's address in a PROXY protocol header of this version.
                      enum:
                        - v1
                        - v2
                        - v2-ssl
                        - v2-ssl-cn
                    requestBuffering:
                      type: boolean
                      description: Waits for the first 24 KiB of a body of known length before connecting to a pod.
                    retry:
                      type: object
                      description: The rule's own retry replaces attempts and conditions.
                      minProperties: 1
                      properties:
                        attempts:
                          type: integer
                          description: How often HAProxy tries a failed request again. The default is 3.
                          minimum: 0
                          maximum: 256
                        conditions:
                          type: array
                          description: HAProxy's retry-on conditions, such as conn-failure or "503".
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                        methods:
                          type: array
                          description: Methods that may be sent twice, besides GET, HEAD and OPTIONS. Request buffering then defaults to on.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                    serviceUpstream:
                      type: boolean
                      description: Sends requests to the Service's cluster IP, if it has one, not to its pods.
                    slowStart:
                      type: string
                      description: Time in which a pod that becomes ready ramps up to its full share of requests.
                      pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    standalone:
                      type: boolean
                      description: Gives each rule a backend of its own, so that rules share no connection limit.
                    tcp:
                      type: object
                      description: For TCPRoutes and TLSRoutes, which take no other field of backend. Each field is inherited on its own.
                      minProperties: 1
                      properties:
                        loadBalancing:
                          type: string
                          description: Chooses the pod for a connection. The default is roundrobin.
                          enum:
                            - roundrobin
                            - leastconn
                            - random
                            - source
                        proxyProtocol:
                          type: string
                          description: Sends a PROXY header with the client's address to pods.
                          enum:
                            - none
                            - v1
                            - v2
                        timeouts:
                          type: object
                          description: Limits how long HAProxy waits.
                          minProperties: 1
                          properties:
                            connect:
                              type: string
                              description: Time to connect to a pod.
                              pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                            tunnel:
                              type: string
                              description: Time that a connection may be idle.
                              pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    timeouts:
                      type: object
                      description: The rule's own timeouts take precedence.
                      minProperties: 1
                      properties:
                        check:
                          type: string
                          description: Time to wait for a health check response.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        client:
                          type: string
                          description: Time that a client may pause a download, if that exceeds the default and the route's server timeout. The default is timeouts.client.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        connect:
                          type: string
                          description: How long HAProxy waits for a connection to a pod. The default is timeouts.connect.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        queue:
                          type: string
                          description: How long a request waits for a pod that is at its connection limit. The default is timeouts.queue.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        server:
                          type: string
                          description: How long a pod may be silent. If its response has not started by then, the client gets 504. The default is timeouts.server.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        tunnel:
                          type: string
                          description: Closes a WebSocket after this idle time. The default is timeouts.tunnel.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    tls:
                      type: object
                      description: What is offered to pods that use TLS. A BackendTLSPolicy turns TLS on and verifies them.
                      minProperties: 1
                      properties:
                        cipherSuites:
                          type: string
                          description: TLS 1.3 cipher suites offered to pods.
                        ciphers:
                          type: string
                          description: Ciphers offered to pods up to TLS 1.2. A list of only TLS 1.3 suites requires TLS 1.3.
                        versions:
                          type: array
                          description: The lowest and highest version, such as TLSv1.2.
                          minItems: 1
                          maxItems: 4
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
                    websocketProtocol:
                      type: string
                      description: Protocol for WebSockets to pods that use HTTP/2. The default is h1.
                      enum:
                        - h1
                        - h2
                cache:
                  type: object
                  description: Serves GET and HEAD requests of HTTPRoutes from the shared cache, separately for each rule and consumer.
                  properties:
                    enabled:
                      type: boolean
                      description: Serves GET and HEAD requests from the shared cache.
                    excludedContentTypes:
                      type: array
                      description: Media types that are not stored.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    excludedPaths:
                      type: array
                      description: Path prefixes that bypass the cache.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    maxObjectSizeBytes:
                      type: integer
                      description: Stores only responses up to this size. The most is a quarter of a shard. The default is a sixteenth of a shard.
                      minimum: 1
                      maximum: 999999999
                    negativeTTLSeconds:
                      type: integer
                      description: Time to store 404 and 410. The default is 0.
                      minimum: 0
                      maximum: 999999999
                    revalidateSeconds:
                      type: integer
                      description: Seconds to keep an expired entry for a conditional request.
                      minimum: 0
                      maximum: 999999999
                    staleIfErrorSeconds:
                      type: integer
                      description: Time to serve an expired entry in place of a 5xx response. The default follows the response.
                      minimum: 0
                      maximum: 999999999
                    staleWhileRevalidateSeconds:
                      type: integer
                      description: Time to serve an expired entry while it is refreshed. The default follows the response.
                      minimum: 0
                      maximum: 999999999
                    stripSetCookie:
                      type: boolean
                      description: Removes the application's Set-Cookie from responses that can then be stored.
                    ttlSeconds:
                      type: integer
                      description: Time to store status 200. The default follows the response.
                      minimum: 1
                      maximum: 999999999
                    varyHeaders:
                      type: array
                      description: Request headers that are part of the key. X-Haptic-* headers are reserved.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    version:
                      type: string
                      description: A label for the route's cached responses. Changing it drops them.
                errorPages:
                  type: object
                  description: Replaces error responses.
                  minProperties: 1
                  properties:
                    service:
                      type: object
                      description: A Service in the policy's namespace. It provides the pages, and serves requests while a backend has no ready pod.
                      required:
                        - name
                      properties:
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                        port:
                          type: integer
                          description: The default is the first.
                          minimum: 1
                          maximum: 65535
                    statusCodes:
                      type: array
                      description: The responses to replace. Without a Service, they get a plain page.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: integer
                        minimum: 400
                        maximum: 599
                fixedResponse:
                  type: object
                  description: Responds after the access checks, without contacting a pod.
                  properties:
                    body:
                      type: string
                      description: The default is a standard page.
                      minLength: 1
                      maxLength: 6000
                    contentType:
                      type: string
                      description: Content-Type of the fixed response. The default is text/plain.
                    statusCode:
                      type: integer
                      description: Status of the fixed response. The default is 503.
                      minimum: 200
                      maximum: 599
                forwardedFor:
                  type: string
                  description: How X-Forwarded-For is set. All but add keep what the client sent. The default is add.
                  enum:
                    - add
                    - update
                    - ignore
                    - ifmissing
                hsts:
                  type: object
                  description: Sends Strict-Transport-Security on HTTPS listeners.
                  properties:
                    includeSubdomains:
                      type: boolean
                      description: Extends HSTS to all subdomains of the host. The default is hsts.includeSubdomains.
                    maxAgeSeconds:
                      type: integer
                      description: The default is extraContext.hsts.maxAge.
                      minimum: 0
                      maximum: 999999999
                    preload:
                      type: boolean
                      description: Adds preload to the HSTS header, which browsers' built-in HSTS lists require. The default is hsts.preload.
                rateLimit:
                  type: object
                  description: Each client has one budget for all rules that use the policy.
                  minProperties: 1
                  properties:
                    algorithm:
                      type: string
                      description: How a shared limit counts. The default is token-bucket.
                      enum:
                        - token-bucket
                        - gcra
                    burst:
                      type: integer
                      description: Requests that a shared limit admits at once. The default is requests.
                      minimum: 1
                      maximum: 999999999
                    concurrentRequests:
                      type: integer
                      description: Concurrent requests per client and HAProxy pod.
                      minimum: 1
                      maximum: 999999999
                    exempt:
                      type: array
                      description: Addresses or CIDRs without limits.
                      minItems: 1
                      maxItems: 128
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    key:
                      type: string
                      description: Identifies a client. Use ip, which is the default, consumer, or text such as $http_x_tenant.
                      maxLength: 256
                    maxClients:
                      type: integer
                      description: Clients that a pod tracks for the namespace. The default is 102400.
                      minimum: 102400
                      maximum: 1048576
                    period:
                      type: string
                      description: The default is 1s.
                      pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    requests:
                      type: integer
                      description: Limits each client to this many requests per period.
                      minimum: 1
                      maximum: 999999999
                    statusCode:
                      type: integer
                      description: Status that a client gets when it exceeds a limit. The default is 429.
                      minimum: 200
                      maximum: 599
                request:
                  type: object
                  description: What a request must look like.
                  minProperties: 1
                  properties:
                    allowedMethods:
                      type: array
                      description: Admits only these HTTP methods. Others get 405.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    contentTypes:
                      type: array
                      description: Admits only request bodies of these media types. Others get 415.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    maxBodySize:
                      type: string
                      description: Such as 10m. A larger request body gets 413.
                      pattern: ^[1-9][0-9]{0,7}[kmg]?$
                    requiredHeaders:
                      type: array
                      description: Requests without these headers get 400. An identity header counts only if authentication has set it.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                requestID:
                  type: object
                  description: Sends a random ID to pods.
                  properties:
                    acceptInbound:
                      type: boolean
                      description: Keeps a request ID that the client sent, instead of generating one.
                    header:
                      type: string
                      description: The default is X-Request-ID.
                responseRewrites:
                  type: object
                  description: Changes headers of the pod's response.
                  minProperties: 1
                  properties:
                    cookieDomain:
                      type: object
                      description: Replaces the Domain of cookies.
                      required:
                        - from
                        - to
                      properties:
                        from:
                          type: string
                          minLength: 1
                          maxLength: 1024
                        to:
                          type: string
                          minLength: 1
                          maxLength: 1024
                    cookiePath:
                      type: object
                      description: Replaces the start of the Path of cookies.
                      required:
                        - from
                        - to
                      properties:
                        from:
                          type: string
                          minLength: 1
                          maxLength: 1024
                        to:
                          type: string
                          minLength: 1
                          maxLength: 1024
                    location:
                      type: object
                      description: Replaces the start of the Location header.
                      required:
                        - from
                        - to
                      properties:
                        from:
                          type: string
                          description: Rewrites the redirects of pods whose Location header starts with this text.
                          minLength: 1
                          maxLength: 1024
                        to:
                          type: string
                          description: Text that replaces the matched start of the Location header.
                          minLength: 1
                          maxLength: 1024
                rewrites:
                  type: array
                  description: Rewrites the path with regular expressions.
                  minItems: 1
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - pattern
                      - replacement
                    properties:
                      pattern:
                        type: string
                        pattern: ^\S+$
                        maxLength: 1024
                      replacement:
                        type: string
                        description: The new path. $1 to $9 are the groups of the pattern.
                        pattern: ^\S+$
                        maxLength: 1024
                sourceAddress:
                  type: object
                  description: Rejected clients get 403.
                  minProperties: 1
                  properties:
                    allow:
                      type: array
                      description: The only addresses or CIDRs that are admitted.
                      minItems: 1
                      maxItems: 128
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    configMapRef:
                      type: object
                      description: An immutable ConfigMap in the policy's namespace. It has the lists allow and deny as YAML, in place of these fields.
                      required:
                        - name
                      properties:
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                        key:
                          type: string
                          description: The default is source-address.yaml.
                          minLength: 1
                          maxLength: 253
                    deny:
                      type: array
                      description: Addresses or CIDRs that are rejected, even if allowed.
                      minItems: 1
                      maxItems: 128
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    lists:
                      type: array
                      description: Applies the operator's [client lists](../guides/client-lists.md) of these names. satisfy does not affect them.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                targetRefs:
                  type: array
                  description: Gateways, ListenerSets and routes in the policy's namespace. A parent's policy covers all its routes.
                  minItems: 1
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - group
                      - kind
                      - name
                    properties:
                      group:
                        type: string
                        enum:
                          - gateway.networking.k8s.io
                      kind:
                        type: string
                        enum:
                          - Gateway
                          - ListenerSet
                          - HTTPRoute
                          - GRPCRoute
                          - TLSRoute
                          - TCPRoute
                      name:
                        type: string
                        minLength: 1
                        maxLength: 253
                      sectionName:
                        type: string
                        description: Limits the policy to the listener or rule with this name.
                        minLength: 1
                        maxLength: 253
                upstreamAuthorization:
                  type: object
                  description: Not supported. A policy with this field of Go HAPTIC is invalid.
                  x-kubernetes-preserve-unknown-fields: true
                waf:
                  type: object
                  description: Sends requests to the SPOP agent of the spoa-hub library.
                  required:
                    - policy
                  properties:
                    policy:
                      type: string
                      description: A policy of the catalog, or else of extraContext.spoaHub.policies.
                      minLength: 1
                      maxLength: 63
                    catalogRef:
                      type: object
                      description: An immutable ConfigMap in the policy's namespace. It maps policy names to rules for the agent.
                      required:
                        - name
                      properties:
                        name:
                          type: string
                          minLength: 1
                          maxLength: 253
                        key:
                          type: string
                          description: The default is policies.yaml.
                          minLength: 1
                          maxLength: 253
                    mode:
                      type: string
                      description: The default is deny. detect only logs the result.
                      enum:
                        - deny
                        - detect
            status:
              type: object
              properties:
                ancestors:
                  type: array
                  description: One entry for each target, and for each Gateway whose routes name the policy.
                  items:
                    type: object
                    required:
                      - ancestorRef
                      - controllerName
                    properties:
                      ancestorRef:
                        type: object
                        required:
                          - name
                        properties:
                          group:
                            type: string
                          kind:
                            type: string
                          namespace:
                            type: string
                          name:
                            type: string
                          sectionName:
                            type: string
                      controllerName:
                        type: string
                      conditions:
                        type: array
                        items:
                          type: object
                          required:
                            - type
                            - status
                          properties:
                            type:
                              type: string
                            status:
                              type: string
                            reason:
                              type: string
                            message:
                              type: string
                            observedGeneration:
                              type: integer
                              format: int64
                            lastTransitionTime:
                              type: string
                              format: date-time
