# The smallest useful configuration: each Service is served at NAME.NAMESPACE.localhost.
# It uses plain `server` lines, so every change reloads HAProxy.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: minimal
  namespace: default
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: loadbalancer
  watchedResources:
    services:
      apiVersion: v1
      resources: services
      indexBy: [metadata.namespace, metadata.name]
    slices:
      apiVersion: discovery.k8s.io/v1
      resources: endpointslices
      indexBy: [metadata.namespace, metadata.labels.kubernetes\.io/service-name]
  haproxyConfig:
    template: |
      defaults
          mode http
          timeout connect 1s
          timeout client 30s
          timeout server 30s

      frontend http
          bind "${HAPTIC_BIND_ADDRESS-*}:8080"
          use_backend %[req.hdr(host),host_only]

      {% for _, service := range resources.services.List() %}
      backend {{ service.metadata.name }}.{{ service.metadata.namespace }}.localhost
          {% for i, slice := range resources.slices.Fetch(service.metadata.namespace, service.metadata.name) %}
          {% for j, endpoint := range slice.endpoints %}
          {% if endpoint.conditions.ready && len(slice.ports) > 0 %}
          server pod-{{ i }}-{{ j }} {{ endpoint.addresses[0] }}:{{ slice.ports[0].port }}
          {% end %}
          {% end %}
          {% end %}
      {% end %}
