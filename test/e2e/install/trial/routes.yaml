# A slow application that answers with its pod's address, behind an open route, a guarded one and a Gateway.
apiVersion: apps/v1
kind: Deployment
metadata: {name: slow, namespace: default}
spec:
  replicas: 2
  selector: {matchLabels: {app: slow}}
  template:
    metadata: {labels: {app: slow, listed: "true"}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: slow
          image: localhost/haptic:test
          imagePullPolicy: Never
          command: [node, -e]
          args:
            - |
              const answer = (_, response) => setTimeout(() => response.end(require("os").hostname()), 400);
              require("http").createServer(answer).listen(8080).keepAliveTimeout = 120000;
          resources: {requests: {cpu: 10m}}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 2, timeoutSeconds: 20, failureThreshold: 10}
---
apiVersion: v1
kind: Service
metadata: {name: slow, namespace: default}
spec:
  selector: {app: slow, listed: "true"}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: slow, namespace: default}
spec:
  ingressClassName: haptic
  rules:
    - host: slow.example.com
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: slow, port: {name: http}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: staff
  namespace: default
  annotations: {haproxy-haptic.org/auth-secret: staff-users}
spec:
  ingressClassName: haptic
  rules:
    - host: staff.example.com
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: web, port: {name: http}}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: default}
spec:
  gatewayClassName: haptic
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web, namespace: default}
spec:
  parentRefs: [{name: edge}]
  rules: [{backendRefs: [{name: web, port: 80}]}]
