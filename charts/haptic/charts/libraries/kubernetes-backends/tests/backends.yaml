validationTests:
  kubernetes-backends-udp-service:
    description: A Service without a TCP port gets no backend
    fixtures:
      services:
        - metadata: {namespace: haptic-test, name: udp}
          spec: {ports: [{port: 80, protocol: UDP}]}
    assertions:
      - {type: not_contains, pattern: "backend haptic-test_udp"}
