objects:
  - template: gateway
    object:
      apiVersion: gateway.networking.k8s.io/v1
      kind: GatewayClass
      metadata:
        name: haptic
        annotations:
          haproxy-haptic.org/immutable-field: spec.controllerName
      spec:
        controllerName: haproxy-haptic.org/controller
events: []
