validationTests:
  traefik-ingress-routes:
    description: The rules of an IngressRoute become routes
    requires: [traefikIngressRoutes]
    extraContext: {traefik: {ingressClass: ""}}
    fixtures:
      services:
        - metadata: {namespace: haptic-test, name: web}
          spec: {ports: [{port: 80}]}
      traefikIngressRoutes:
        - metadata: {namespace: haptic-test, name: web}
          spec:
            routes:
              - {match: Host(`web.test`), services: [{name: web, port: 80}]}
              - {match: Host(`web.test`) && !Method(`GET`), services: [{name: web, port: 80, scheme: h2c}]}
    assertions:
      - {type: haproxy_valid}
      - {type: contains, target: "map:candidate-entries.map", pattern: ingressroute/haptic-test/web/}
