validationTests:
  kubernetes-backends-unused-service:
    description: A Service that no route uses gets no backend
    fixtures:
      services:
        - metadata: {namespace: haptic-test, name: unused}
          spec: {ports: [{port: 80}]}
    assertions:
      - {type: not_contains, pattern: "backend haptic-test_unused"}
