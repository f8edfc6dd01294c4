# A demo application behind an Ingress and a Gateway. See docs/guides/local-cluster.md.
extraObjects:
  # It runs on the Node.js of HAPTIC's image, so the cluster pulls nothing else.
  - |
    apiVersion: apps/v1
    kind: Deployment
    metadata: {name: demo}
    spec:
      selector: {matchLabels: {app: demo}}
      template:
        metadata: {labels: {app: demo}}
        spec:
          automountServiceAccountToken: false
          imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
          terminationGracePeriodSeconds: 1
          containers:
            - name: demo
              image: {{ include "haptic.image" . }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              # The image's stop signal would start the inspector.
              command: [node, --disable-sigusr1, -e]
              args: ['http.createServer((_, response) => response.end("Hello from the demo\n")).listen(8080)']
              readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
              securityContext:
                runAsNonRoot: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
    ---
    apiVersion: v1
    kind: Service
    metadata: {name: demo}
    spec:
      selector: {app: demo}
      ports: [{port: 80, targetPort: 8080}]
  - |
    apiVersion: networking.k8s.io/v1
    kind: Ingress
    metadata: {name: demo}
    spec:
      ingressClassName: haptic
      rules:
        - host: demo.localhost
          http:
            paths:
              - {path: /, pathType: Prefix, backend: {service: {name: demo, port: {number: 80}}}}
  - |
    {{- if .Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1/Gateway" }}
    apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: demo}
    spec:
      gatewayClassName: haptic
      listeners:
        - {name: http, protocol: HTTP, port: 80}
    ---
    apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: demo}
    spec:
      parentRefs: [{name: demo}]
      hostnames: [gateway.localhost]
      rules:
        - backendRefs: [{name: demo, port: 80}]
    {{- end }}
