validationTests:
  zone-aware-routing-hints:
    description: The hints of a Service with trafficDistribution reach HAProxy
    requires: [ingresses]
    extraContext: {classlessIngresses: serve}
    fixtures:
      services:
        - metadata: {namespace: haptic-test, name: web}
          spec: {ports: [{port: 80}], trafficDistribution: PreferClose}
      endpointSlices:
        - metadata: {namespace: haptic-test, name: web-1, labels: {kubernetes.io/service-name: web}}
          addressType: IPv4
          ports: [{name: "", port: 8080}]
          endpoints: [{addresses: [192.0.2.1], hints: {forZones: [{name: a}]}}]
      ingresses:
        - metadata: {namespace: haptic-test, name: web}
          spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
    assertions:
      - {type: haproxy_valid}
      - {type: contains, target: "map:haptic-server-hints.map", pattern: "/192.0.2.1_8080 zone:a"}
