# One route for each feature, and the objects that the features need. The backend is that of ../web.yaml.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: cached
  annotations:
    haproxy-haptic.org/cache-enable: "true"
    haproxy-haptic.org/cache-ttl: "2"
spec:
  ingressClassName: haptic
  rules:
    - host: cached.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: limited
  annotations:
    haproxy-haptic.org/rate-limit-requests: "1000"
    haproxy-haptic.org/rate-limit-period: 1s
    haproxy-haptic.org/rate-limit-algorithm: gcra
spec:
  ingressClassName: haptic
  rules:
    - host: limited.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: scarce
  annotations:
    haproxy-haptic.org/rate-limit-requests: "3"
    haproxy-haptic.org/rate-limit-period: 24h
    haproxy-haptic.org/rate-limit-algorithm: gcra
    haproxy-haptic.org/rate-limit-key: $http_x_client
spec:
  ingressClassName: haptic
  rules:
    - host: scarce.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: inspected
  annotations:
    haproxy-haptic.org/waf-policy: default
spec:
  ingressClassName: haptic
  rules:
    - host: inspected.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: intranet
  annotations:
    haproxy-haptic.org/sso-auth: intranet
spec:
  ingressClassName: haptic
  rules:
    - host: intranet.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: edited
spec:
  ingressClassName: haptic
  rules:
    - host: edited.test
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: haptic
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
# A Gateway in the release's namespace gets another kind of Service.
metadata: {name: local, namespace: haptic-system}
spec:
  gatewayClassName: haptic
  listeners: [{name: http, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: local}
spec:
  parentRefs: [{name: local, namespace: haptic-system}]
  hostnames: [local.test]
  rules: [{backendRefs: [{name: web, port: 80}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: edge}
spec:
  parentRefs: [{name: edge}]
  hostnames: [edge.test]
  rules:
    - filters: [{type: ExtensionRef, extensionRef: {group: haproxy-haptic.org, kind: HAProxyRoutePolicy, name: read-only}}]
      backendRefs: [{name: web, port: 80}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: coraza, namespace: haptic-system}
data:
  config.yaml: |
    applications:
      - name: default
        directives: |
          SecRuleEngine On
          SecRule &ARGS:forbidden "@gt 0" "id:1,phase:1,deny"
---
apiVersion: v1
kind: Secret
metadata: {name: intranet}
stringData:
  issuer: http://provider.default.svc
  client-id: intranet
  client-secret: only-for-this-test
  cookie-secret: only-for-this-test-and-long-enough
---
# An identity provider that serves only its discovery document.
apiVersion: v1
kind: Pod
metadata: {name: provider, labels: {app: provider}}
spec:
  automountServiceAccountToken: false
  containers:
    - name: provider
      image: localhost/haptic:test
      resources: {requests: {cpu: 20m}}
      command: [node, -e]
      args:
        - |
          const issuer = "http://provider.default.svc";
          const metadata = { issuer, authorization_endpoint: issuer + "/authorize", token_endpoint: issuer + "/token", jwks_uri: issuer + "/keys" };
          require("http").createServer((request, response) => response.setHeader("content-type", "application/json").end(JSON.stringify(metadata))).listen(8080);
---
apiVersion: v1
kind: Service
metadata: {name: provider}
spec:
  selector: {app: provider}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: scanners}
data: {list: 198.51.100.0/24}
