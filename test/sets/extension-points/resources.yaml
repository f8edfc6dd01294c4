apiVersion: example.org/v1
kind: App
metadata:
  namespace: a
  name: one
  annotations:
    example.org/balance: hash path
    example.org/timeout-server: 5m
    example.org/timeout-queue: "5 minutes; quit"
    example.org/retries: "9"
    example.org/request-headers: "X-A: 1\nbad header: 2\nX-B: say \"hi\""
    example.org/cors: "On"
    example.org/weight: "20"
    example.org/proxy-protocol: v2
spec: {hosts: [www.one.example, one.example], port: 8443}
---
apiVersion: example.org/v1
kind: App
metadata: {namespace: a, name: "off", annotations: {example.org/disabled: "yes"}}
spec: {hosts: [off.example]}
---
apiVersion: example.org/v1
kind: App
metadata: {namespace: b, name: plain, annotations: {example.org/check: "false", example.org/weight: "999"}}
---
apiVersion: example.org/v1
kind: App
metadata:
  namespace: b
  name: rich
  labels: {zone: east}
  annotations:
    example.org/users: "anna:$5$salt$Gcm6FsVtF/Qa77ZKD.iwsJlCVPY0XSMgLJL0Hnww/c1, eve:plain"
    example.org/allow: "10.0.0.0/8, 192.168.1.0/24, nowhere"
    example.org/sticky: "yes"
    example.org/strip-prefix: /v1
    example.org/check-path: /health
    example.org/check-status: "204"
    example.org/secure-cookies: "on"
    example.org/spare: 127.0.0.9:8081
    example.org/tcp-port: "25432"
    example.org/protocol: h2
    example.org/limit: "50"
    example.org/root: /start
spec: {hosts: [Rich.example, www.rich.example], port: 8444, note: "line\nbackend evil"}
---
apiVersion: example.org/v1
kind: App
metadata:
  namespace: c
  name: late
  labels: {zone: east}
  annotations: {example.org/tcp-port: "25432", example.org/protocol: gopher, example.org/limit: many}
spec: {hosts: [late.example, one.example]}
