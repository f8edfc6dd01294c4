# Two Deployments, their Services, and an Ingress for http://demo.localhost and https://demo.localhost.
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: haptic
spec:
  controller: haproxy-haptic.org/ingress
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: default
spec:
  replicas: 2
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: web
          image: registry.k8s.io/e2e-test-images/agnhost:2.53
          args: [netexec, --http-port=8080]
          ports: [{name: http, containerPort: 8080}]
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: default
spec:
  selector: {app: web}
  ports:
    - {name: http, port: 80, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: default
spec:
  replicas: 1
  selector:
    matchLabels: {app: api}
  template:
    metadata:
      labels: {app: api}
    spec:
      containers:
        - name: api
          image: registry.k8s.io/e2e-test-images/agnhost:2.53
          args: [netexec, --http-port=8080]
          ports: [{name: http, containerPort: 8080}]
---
apiVersion: v1
kind: Service
metadata:
  name: api
  namespace: default
spec:
  selector: {app: api}
  ports:
    - {port: 8080, targetPort: 8080}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: demo
  namespace: default
spec:
  ingressClassName: haptic
  tls:
    - hosts: [demo.localhost]
      secretName: demo-tls
  rules:
    - host: demo.localhost
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: web, port: {name: http}}
          - path: /api
            pathType: Prefix
            backend:
              service: {name: api, port: {number: 8080}}
---
# This private key is public. Use it only for the demo.
apiVersion: v1
kind: Secret
metadata:
  name: default-certificate
  namespace: default
type: kubernetes.io/tls
data:
  tls.crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJwakNDQVV1Z0F3SUJBZ0lVWDF3NjFaWFpaMktoeFhlWTUyYmd4dUFrMHVBd0NnWUlLb1pJemowRUF3SXcKR2pFWU1CWUdBMVVFQXd3UFpHVm1ZWFZzZEM1cGJuWmhiR2xrTUI0WERUSTJNVEV6TURBMk1UUXpNbG9YRFRRMgpNVEV5TlRBMk1UUXpNbG93R2pFWU1CWUdBMVVFQXd3UFpHVm1ZWFZzZEM1cGJuWmhiR2xrTUZrd0V3WUhLb1pJCnpqMENBUVlJS29aSXpqMERBUWNEUWdBRUdPTmJ4RXpraHUrOGxoK2EvNDlXQjFuNDhjR3FDcUJtLzIwM2taWlUKR0RPRUg2a3Z2QVRZb3JxMWIvQlRFby9wUE96c0FoL3NSUGdxb2JqSUlpUnlRS052TUcwd0hRWURWUjBPQkJZRQpGQ3NxWFZTSjlJY3ozQzVKMUZJY0phMXZ3NUtXTUI4R0ExVWRJd1FZTUJhQUZDc3FYVlNKOUljejNDNUoxRkljCkphMXZ3NUtXTUE4R0ExVWRFd0VCL3dRRk1BTUJBZjh3R2dZRFZSMFJCQk13RVlJUFpHVm1ZWFZzZEM1cGJuWmgKYkdsa01Bb0dDQ3FHU000OUJBTUNBMGtBTUVZQ0lRRDlESkRxdzBsYmJMNVZOMXEyQUMxWWpscE8yYXFTdnhiUApKeS9TY05Zc0xRSWhBSVNzclZsRDZqTnlLMlZGOWdEZk42aEZQMXlobldKNFc4Q2pkUlFWK3VTSQotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==
  tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1JR0hBZ0VBTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEJHMHdhd0lCQVFRZ3Mzd0QzbURMRFVWNVp2VWQKWjBRNUtjUk9MK3NGOVJQZ01laVMvOVl6cVFLaFJBTkNBQVFZNDF2RVRPU0c3N3lXSDVyL2oxWUhXZmp4d2FvSwpvR2IvYlRlUmxsUVlNNFFmcVMrOEJOaWl1clZ2OEZNU2orazg3T3dDSCt4RStDcWh1TWdpSkhKQQotLS0tLUVORCBQUklWQVRFIEtFWS0tLS0tCg==
---
# This private key is public. Use it only for the demo.
apiVersion: v1
kind: Secret
metadata:
  name: demo-tls
  namespace: default
type: kubernetes.io/tls
data:
  tls.crt: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJvakNDQVVpZ0F3SUJBZ0lVRzZlZU9hSEc1QlladGRLLzNuZUpwSFlSNXFVd0NnWUlLb1pJemowRUF3SXcKR1RFWE1CVUdBMVVFQXd3T1pHVnRieTVzYjJOaGJHaHZjM1F3SGhjTk1qWXhNVE13TURZeE5ETXlXaGNOTkRZeApNVEkxTURZeE5ETXlXakFaTVJjd0ZRWURWUVFEREE1a1pXMXZMbXh2WTJGc2FHOXpkREJaTUJNR0J5cUdTTTQ5CkFnRUdDQ3FHU000OUF3RUhBMElBQklrTkJRQUN1QXQ4elA4czhkdE9jV1FEZ1ZBMVMwamRJVzBkTGZNOGpweUkKT21pM2xOelEwK1ErVWRvYlU1MXNEYzkxNngveGM4dU13Q29HdlVrUHJveWpiakJzTUIwR0ExVWREZ1FXQkJSVgpwWktsa2dwMnRuemNjSlFDTlpJdU1obkJMREFmQmdOVkhTTUVHREFXZ0JSVnBaS2xrZ3AydG56Y2NKUUNOWkl1Ck1obkJMREFQQmdOVkhSTUJBZjhFQlRBREFRSC9NQmtHQTFVZEVRUVNNQkNDRG1SbGJXOHViRzlqWVd4b2IzTjAKTUFvR0NDcUdTTTQ5QkFNQ0EwZ0FNRVVDSVFDWlNaTEszQmphVmlKQStHaCtLNzdGZnQxSWZtQngwMFF2d1JmOAo1MzlsUFFJZ08yOW1McHlUR2pYTTJnZ1dRWWNUR1ZkbHNUSmRLNE9oRFYwdGxGckZpcUE9Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
  tls.key: LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0tCk1JR0hBZ0VBTUJNR0J5cUdTTTQ5QWdFR0NDcUdTTTQ5QXdFSEJHMHdhd0lCQVFRZ1FzcjFRUTZXdjd4azF4ZFgKRlpBK3kwK0RQV0x6cCtubGdaVEJRNFE5VjB5aFJBTkNBQVNKRFFVQUFyZ0xmTXovTFBIYlRuRmtBNEZRTlV0SQozU0Z0SFMzelBJNmNpRHBvdDVUYzBOUGtQbEhhRzFPZGJBM1BkZXNmOFhQTGpNQXFCcjFKRDY2TQotLS0tLUVORCBQUklWQVRFIEtFWS0tLS0tCg==
