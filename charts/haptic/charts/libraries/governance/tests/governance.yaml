validationTests:
  governance-audit:
    description: An Ingress that breaks a rule is still served
    extraContext:
      classlessIngresses: serve
      governance: {rules: {haptic-test: {enabled: true, resource: ingresses, satisfiedBy: tls}}}
    fixtures:
      services:
        - {metadata: {namespace: haptic-test, name: web}, spec: {ports: [{port: 80}]}}
      ingresses:
        - metadata: {namespace: haptic-test, name: plain}
          spec:
            rules:
              - host: plain.test
                http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
    assertions:
      - {type: contains, target: "map:path-prefix.map", pattern: "plain.test/ BACKEND:haptic-test_"}
      - {type: contains, target: events, pattern: "GovernanceViolation.*spec.tls must be set"}
