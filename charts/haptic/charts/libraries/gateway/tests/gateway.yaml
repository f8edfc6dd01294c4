requires: [gatewayClasses, gateways, referenceGrants]
_settings: &settings
  gatewayClass: {controllerName: haproxy-haptic.org/test}
  gateway: {podPorts: {first: 20000, last: 29999}, service: {enabled: true}}
_classes: &classes
  - {kind: GatewayClass, metadata: {name: haptic-test}, spec: {controllerName: haproxy-haptic.org/test}}
_gateways: &gateways
  - kind: Gateway
    metadata: {namespace: haptic-test, name: edge}
    spec:
      gatewayClassName: haptic-test
      listeners:
        - {name: http, protocol: HTTP, port: 80}
        - {name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: absent}]}}
        - {name: tls, protocol: TLS, port: 8443, tls: {mode: Passthrough}}
        - {name: tcp, protocol: TCP, port: 53}
        - {name: udp, protocol: UDP, port: 53}
_services: &services
  - metadata: {namespace: haptic-test, name: web}
    spec: {ports: [{name: http, port: 80}]}

validationTests:
  gateway-http-routes:
    description: Rules become map entries, and invalid listeners and references affect only themselves
    requires: [httpRoutes]
    extraContext: *settings
    fixtures:
      gatewayClasses: *classes
      gateways: *gateways
      services: *services
      httpRoutes:
        - kind: HTTPRoute
          metadata: {namespace: haptic-test, name: shop}
          spec:
            parentRefs: [{name: edge}]
            hostnames: [shop.test]
            rules:
              - matches: [{path: {value: /cart}}, {method: PUT}]
                filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-note, value: "%[src] #"}]}}]
                backendRefs: [{name: web, port: 80}]
              - matches: [{path: {value: /foreign}}]
                backendRefs: [{namespace: haptic-test-other, name: web, port: 80}]
    assertions:
      - type: haproxy_valid
      - {type: contains, target: "map:gateway-paths.map", pattern: '/cart/ BACKEND:haptic-test_web_80:.*x-note,%25%5bsrc%5d%20%23'}
      - {type: contains, target: "map:gateway-paths.map", pattern: "/foreign/ BACKEND:internal_error:"}
      - {type: contains, target: "map:candidate-entries.map", pattern: "if_method,PUT.:BACKEND:haptic-test_web_80"}
      - {type: contains, target: "status:haptic-test/shop:deployed", pattern: RefNotPermitted}
      - {type: contains, target: "status:haptic-test/edge:deployed", pattern: InvalidCertificateRef}
      - {type: contains, target: "status:haptic-test/edge:deployed", pattern: UnsupportedProtocol}

  gateway-tls-routes:
    description: A TLSRoute attaches to the TLS listener and is selected by SNI
    requires: [tlsRoutes]
    extraContext: *settings
    fixtures:
      gatewayClasses: *classes
      gateways: *gateways
      services: *services
      tlsRoutes:
        - kind: TLSRoute
          metadata: {namespace: haptic-test, name: vault}
          spec: {parentRefs: [{name: edge}], hostnames: ["*.vault.test"], rules: [{backendRefs: [{name: web, port: 80}]}]}
    assertions:
      - type: haproxy_valid
      - {type: contains, target: "map:gateway-wildcards.map", pattern: '\.vault\.test\|\w+ BACKEND:haptic-test_web_80_\w+:tlsroute/haptic-test/vault'}

  gateway-invalid-backend-tls:
    description: A BackendTLSPolicy without a valid CA never falls back to plain text
    requires: [grpcRoutes, backendTLSPolicies]
    extraContext: *settings
    fixtures:
      gatewayClasses: *classes
      gateways: *gateways
      services: *services
      grpcRoutes:
        - kind: GRPCRoute
          metadata: {namespace: haptic-test, name: cart}
          spec:
            parentRefs: [{name: edge}]
            rules: [{matches: [{method: {service: shop.Cart, method: Get}}], backendRefs: [{name: web, port: 80}]}]
      backendTLSPolicies:
        - kind: BackendTLSPolicy
          metadata: {namespace: haptic-test, name: verify}
          spec:
            targetRefs: [{group: "", kind: Service, name: web}]
            validation: {hostname: web.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: absent}]}
    assertions:
      - {type: contains, target: "map:gateway-paths.map", pattern: "/shop.Cart/Get BACKEND:service_unavailable:"}
      - {type: contains, target: "status:haptic-test/verify:deployed", pattern: NoValidCACertificate}
