validationTests:
  shared-address-hosts:
    description: A Gateway on the shared address serves the hosts that no Ingress has.
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    extraContext:
      sharedAddress: {className: haptic-test-shared, namespaces: [haptic-test]}
      publicPorts: {http: 80}
    fixtures:
      gateways:
        - kind: Gateway
          metadata: {namespace: haptic-test, name: edge}
          spec: {gatewayClassName: haptic-test-shared, listeners: [{name: http, protocol: HTTP, port: 80}]}
      httpRoutes:
        - kind: HTTPRoute
          metadata: {namespace: haptic-test, name: shop}
          spec: {parentRefs: [{name: edge}], hostnames: [shop.test]}
    assertions:
      - {type: haproxy_valid}
      - {type: contains, target: "map:shared-hosts.map", pattern: shop.test Gateway/haptic-test/edge}
