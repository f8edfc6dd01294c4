apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: edge
  namespace: default
spec:
  gatewayClassName: haptic
  listeners:
    - {name: http, protocol: HTTP, port: 8000}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
  namespace: default
spec:
  parentRefs: [{name: edge}]
  hostnames: [shop.localhost]
  rules:
    # One request in ten goes to the canary.
    - backendRefs:
        - {name: stable, port: 80, weight: 9}
        - {name: canary, port: 80, weight: 1}
    # So does every request that asks for it.
    - matches:
        - headers: [{name: X-Canary, value: always}]
      filters:
        - type: ResponseHeaderModifier
          responseHeaderModifier:
            set: [{name: X-Release, value: canary}]
      backendRefs:
        - {name: canary, port: 80}
    - matches:
        - path: {type: PathPrefix, value: /basket}
      filters:
        - type: RequestRedirect
          requestRedirect:
            path: {type: ReplacePrefixMatch, replacePrefixMatch: /cart}
