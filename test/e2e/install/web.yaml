# A backend that runs the image under test. It responds to every request at once and shuts down gracefully.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: web
          image: localhost/haptic:test
          imagePullPolicy: Never
          command: [node, -e]
          args:
            - |
              const server = require("http").createServer((request, response) => response.end("hello\n")).listen(8080);
              server.keepAliveTimeout = 120000;
              process.on("SIGTERM", () => setTimeout(() => process.exit(), 3000));
          # Without a CPU request, starting controllers starve this pod on a busy machine.
          resources: {requests: {cpu: 100m}}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 20, failureThreshold: 10}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: default}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: default}
spec:
  ingressClassName: haptic
  rules:
    - host: web.example.com
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: web, port: {name: http}}}}
