templatingSettings:
  extraContext:
    routeFeatures:
      protocols:
        title: Protocols and TLS to pods
        doc: Chooses how HAProxy talks to pods.
        kinds: [Ingress]
    annotationSettings:
      proxy-protocol:
        feature: protocols
        values:
          "no": ""
          v1: send-proxy
          v2: send-proxy-v2
          v2-ssl: send-proxy-v2-ssl
          v2-ssl-cn: send-proxy-v2-ssl-cn
        field: backend.proxyProtocol
        doc: Sends a PROXY header to pods.
      backend-protocol:
        feature: protocols
        values: {h1: h1, http: h1, h2: h2, grpc: h2, h1-ssl: h1-ssl, https: h1-ssl, h2-ssl: h2-ssl, grpcs: h2-ssl}
        security: true
        doc: Protocol spoken to pods.
      websocket-protocol:
        feature: protocols
        values: [h1, h2]
        field: backend.websocketProtocol
        doc: Protocol for WebSockets to pods that use HTTP/2. The default is h1.
      backend-tls: {feature: protocols, type: bool, security: true, doc: Uses TLS to pods.}
      backend-ca-secret:
        feature: protocols
        type: reference
        security: true
        defaults: {backend-tls: true, backend-verify: true}
        doc: Secret whose `ca.crt` and optional `ca.crl` verify pods.
      backend-crt-secret:
        feature: protocols
        type: reference
        security: true
        defaults: {backend-tls: true}
        doc: TLS Secret that is presented to pods.
      backend-verify:
        feature: protocols
        type: bool
        security: true
        needs: backend-ca-secret
        doc: Verifies the pod's certificate.
      backend-verify-host:
        feature: protocols
        type: host
        security: true
        needs: backend-ca-secret
        doc: Name that the certificate must have. A name sent as SNI takes its place.
      backend-sni:
        feature: protocols
        type: host
        security: true
        doc: "SNI name, or `host` or `sni` to repeat the client's."
      backend-ciphers:
        feature: protocols
        type: ciphers
        security: true
        field: backend.tls.ciphers
        doc: Ciphers offered to pods up to TLS 1.2.
      backend-ciphersuites:
        feature: protocols
        type: ciphers
        security: true
        field: backend.tls.cipherSuites
        doc: TLS 1.3 cipher suites offered to pods.
      backend-ssl-protocols:
        feature: protocols
        type: tls-versions
        security: true
        field: backend.tls.versions
        doc: The lowest and highest TLS version offered to pods.

_policySchema:
  backend.proxyProtocol: {enum: [v1, v2, v2-ssl, v2-ssl-cn]}
  backend.tls:
    description: What is offered to pods that use TLS. A BackendTLSPolicy turns TLS on and verifies them.
    minProperties: 1
  backend.tls.versions: {description: "The lowest and highest version, such as TLSv1.2.", maxItems: 4}
