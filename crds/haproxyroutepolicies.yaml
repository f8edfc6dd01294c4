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
          description: Guards and traffic settings for Gateway API routes.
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
              description: Guards and traffic settings.
              minProperties: 1
              properties:
                targetRefs:
                  type: array
                  description: Gateways in the policy's namespace. The policy applies to all their routes.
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
                      name:
                        type: string
                        minLength: 1
                        maxLength: 253
                      sectionName:
                        type: string
                        description: Limits the policy to this listener.
                        minLength: 1
                        maxLength: 253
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
                    deny:
                      type: array
                      description: Addresses or CIDRs that are rejected, even if allowed.
                      minItems: 1
                      maxItems: 128
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                authentication:
                  type: object
                  description: Every method must pass. Otherwise the client gets 401.
                  minProperties: 1
                  properties:
                    basic:
                      type: object
                      description: Basic authentication.
                      required:
                        - secretRef
                      properties:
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
                        realm:
                          type: string
                          description: Realm of the challenge.
                    apiKey:
                      type: object
                      description: API keys.
                      required:
                        - secretRef
                      properties:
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
                        header:
                          type: string
                          description: The default is X-API-Key.
                        consumerHeader:
                          type: string
                          description: Sends the consumer's name to pods in place of the client's header.
                    jwt:
                      type: object
                      description: Bearer tokens.
                      required:
                        - secretRef
                      properties:
                        secretRef:
                          type: object
                          description: An immutable Secret in the policy's namespace. Its entry pubkey.pem has up to eight public keys.
                          required:
                            - name
                          properties:
                            name:
                              type: string
                              minLength: 1
                              maxLength: 253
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
                        issuer:
                          type: string
                          description: Required iss.
                        audience:
                          type: string
                          description: Required in aud.
                        requiredClaims:
                          type: array
                          description: Claims that must be present.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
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
                rateLimit:
                  type: object
                  description: Requests per client address. Further requests get 429.
                  required:
                    - requests
                  properties:
                    requests:
                      type: integer
                      description: Requests per period.
                      minimum: 1
                      maximum: 999999999
                    period:
                      type: string
                      description: The default is 1s.
                      pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    burst:
                      type: integer
                      description: Requests that a shared limit admits at once. The default is requests.
                      minimum: 1
                      maximum: 999999999
                    algorithm:
                      type: string
                      description: How a shared limit counts. The default is token-bucket.
                      enum:
                        - token-bucket
                        - gcra
                    key:
                      type: string
                      description: Identifies a client. The default is ip.
                      enum:
                        - ip
                        - consumer
                request:
                  type: object
                  description: What a request must look like.
                  minProperties: 1
                  properties:
                    allowedMethods:
                      type: array
                      description: Other methods get 405.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    requiredHeaders:
                      type: array
                      description: Requests without these headers get 400.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    contentTypes:
                      type: array
                      description: Bodies of other types get 415.
                      minItems: 1
                      maxItems: 32
                      items:
                        type: string
                        minLength: 1
                        maxLength: 256
                    maxBodySize:
                      type: string
                      description: Such as 10m. A larger Content-Length gets 413.
                      pattern: ^[1-9][0-9]{0,7}[kmg]?$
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
                backend:
                  type: object
                  description: How HAProxy uses the pods. A more specific policy replaces each of these fields as a whole.
                  minProperties: 1
                  properties:
                    loadBalancing:
                      type: string
                      description: An algorithm such as roundrobin, leastconn, source or hdr(NAME).
                    maxConnections:
                      type: integer
                      description: Concurrent requests per pod from each HAProxy. Further requests wait.
                      minimum: 1
                      maximum: 999999999
                    proxyProtocol:
                      type: string
                      description: Sends a PROXY header to pods.
                      enum:
                        - v1
                        - v2
                    timeouts:
                      type: object
                      description: The rule's own timeouts take precedence.
                      minProperties: 1
                      properties:
                        server:
                          type: string
                          description: Time that a pod may be silent.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                        queue:
                          type: string
                          description: Time to wait for a free connection.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    healthCheck:
                      type: object
                      description: Active health checks.
                      minProperties: 1
                      properties:
                        path:
                          type: string
                          description: Checks over HTTP instead of TCP.
                        port:
                          type: integer
                          description: Port to check, without TLS.
                          minimum: 1
                          maximum: 65535
                        interval:
                          type: string
                          description: Time between checks.
                          pattern: ^[1-9][0-9]{0,8}(ms|s|m|h|d)$
                    compression:
                      type: object
                      description: Response compression.
                      required:
                        - enabled
                      properties:
                        enabled:
                          type: boolean
                        algorithm:
                          type: string
                          description: The default is gzip.
                          enum:
                            - gzip
                            - deflate
                        types:
                          type: array
                          description: The default is the common text types.
                          minItems: 1
                          maxItems: 32
                          items:
                            type: string
                            minLength: 1
                            maxLength: 256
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
