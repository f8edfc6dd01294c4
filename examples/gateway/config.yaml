# haptic dev has no load balancer, so HAProxy binds the listeners' own ports.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: gateway
  namespace: default
spec:
  templatingSettings:
    extraContext:
      gatewayClass: {enabled: false}
      gateway:
        service: {enabled: false}
        podPorts: {first: 1024, last: 32767}
---
# Declared here, so that the first configuration already serves the Gateway.
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: haptic
spec:
  controllerName: haproxy-haptic.org/controller
