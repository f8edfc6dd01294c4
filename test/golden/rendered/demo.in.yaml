# Rendered with examples/demo: its endpoints, and a route with a guard and a filter.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: web, namespace: default, labels: {kubernetes.io/service-name: web}}
addressType: IPv4
ports: [{name: http, port: 8080}]
endpoints: [{addresses: [10.0.0.1], targetRef: {kind: Pod, name: web-0}}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: api, namespace: default, labels: {kubernetes.io/service-name: api}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: [10.0.0.2], targetRef: {kind: Pod, name: api-0}}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: admin
  namespace: default
  annotations:
    haproxy-haptic.org/allowlist-source-range: 192.0.2.0/24
    haproxy-haptic.org/response-set-header: X-Team admin
spec:
  ingressClassName: haptic
  rules:
    - host: demo.localhost
      http:
        paths: [{path: /admin, pathType: Prefix, backend: {service: {name: web, port: {name: http}}}}]
