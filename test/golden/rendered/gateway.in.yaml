# Rendered with examples/gateway: its endpoints.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: stable, namespace: default, labels: {kubernetes.io/service-name: stable}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: [10.0.0.1], targetRef: {kind: Pod, name: stable-0}}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: canary, namespace: default, labels: {kubernetes.io/service-name: canary}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: [10.0.0.2], targetRef: {kind: Pod, name: canary-0}}]
