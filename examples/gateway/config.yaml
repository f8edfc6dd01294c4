# haptic dev has no load balancer, so HAProxy binds the listeners' own ports.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: gateway
  namespace: default
spec:
  templatingSettings:
    extraContext:
      gateway:
        service: {enabled: false}
        podPorts: {first: 1024, last: 32767}
