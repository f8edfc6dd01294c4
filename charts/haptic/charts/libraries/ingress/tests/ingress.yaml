validationTests:
  ingress-routing:
    description: The oldest Ingress gets the route, its endpoints and an address, and problems become Events
    extraContext: {classlessIngresses: serve, statusAddresses: [192.0.2.1]}
    fixtures:
      ingresses:
        - metadata: {namespace: haptic-test, name: older, creationTimestamp: "2025-01-01T00:00:00Z"}
          spec:
            rules:
              - host: shop.test
                http:
                  paths:
                    - {path: /cart, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
        - metadata: {namespace: haptic-test, name: newer, creationTimestamp: "2025-02-01T00:00:00Z"}
          spec:
            tls: [{secretName: absent}]
            rules:
              - host: shop.test
                http:
                  paths:
                    - {path: /cart/, pathType: Prefix, backend: {service: {name: absent, port: {number: 80}}}}
      services:
        - metadata: {namespace: haptic-test, name: web}
          spec: {ports: [{name: http, port: 80, appProtocol: kubernetes.io/h2c}]}
      endpointSlices:
        - metadata: {namespace: haptic-test, name: web-1, labels: {kubernetes.io/service-name: web}}
          addressType: IPv4
          ports: [{name: http, port: 8080}]
          endpoints:
            - {addresses: [192.0.2.10], targetRef: {name: ready}}
            - {addresses: [192.0.2.11], targetRef: {name: starting}, conditions: {ready: false}}
    assertions:
      - type: haproxy_valid
      - {type: contains, target: "map:path-prefix.map", pattern: "shop.test/cart/ BACKEND:haptic-test_web_80"}
      - {type: contains, pattern: "server ready 192.0.2.10:8080"}
      - {type: not_contains, pattern: "server ready .*disabled"}
      - {type: contains, pattern: "server starting .*disabled"}
      - {type: contains, target: "status:haptic-test/older:deployed", pattern: 192.0.2.1}
      - {type: contains, target: events, pattern: "RouteConflict .* haptic-test/newer"}
      - {type: contains, target: events, pattern: "ServiceNotFound .* haptic-test/newer"}
      - {type: contains, target: events, pattern: "CertificateNotFound .* haptic-test/newer"}
