{{- include "haptic.init" . }}
{{- if ((.Values.rateLimit).shared).enabled }}
{{- $values := include "haptic.rateLimitValues" . | fromYaml }}
{{- if not $values.externalStore.urls }}
{{- $store := $values.managedStore }}
{{- $name := include "haptic.valkeyName" . }}
{{- $metadata := include "haptic.metadata" (list . $name "rate-limit-store") }}
{{- $selector := include "haptic.selector" (list . "rate-limit-store") | fromYaml | toJson }}
{{- $ports := dict "server" (int $store.port) "sentinel" (int $store.sentinel.port) }}
{{- if not $values.existingSecret }}
apiVersion: v1
kind: Secret
metadata:
  {{- $metadata | nindent 2 }}
data:
  password: {{ ((lookup "v1" "Secret" .Release.Namespace $name).data).password | default (randAlphaNum 40 | b64enc) | quote }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  {{- $metadata | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $selector }}
  ports:
    {{- range $role, $port := $ports }}
    - {name: {{ $role }}, port: {{ $port }}}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $metadata | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ int $store.replicas }}
  podManagementPolicy: Parallel
  # A rollout waits until the Sentinels know the new pod.
  minReadySeconds: 15
  selector: {matchLabels: {{ $selector }}}
  template:
    metadata:
      labels:
        {{- include "haptic.labels" (list . "rate-limit-store") | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "haptic.podSettings" (list . (dict "podSecurityContext" .Values.controller.podSecurityContext "podSpec" $store.podSpec)) | nindent 6 }}
      {{- if not $store.podSpec.topologySpreadConstraints }}
      {{- include "haptic.topologySpread" (list . dict "rate-limit-store") | nindent 6 }}
      {{- end }}
      containers:
        {{- range $role, $port := $ports }}
        - name: {{ $role }}
          image: {{ quote $store.image }}
          workingDir: /data
          command: [/bin/sh, -c, {{ $.Files.Get "files/start-valkey.sh" | toJson }}, start-valkey, {{ $role }}]
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: PASSWORD
              valueFrom: {secretKeyRef: {name: {{ $values.existingSecret | default $name | quote }}, key: password}}
            - {name: HOST, value: "$(POD).{{ $name }}.{{ $.Release.Namespace }}.svc"}
            - {name: PEERS, value: {{ include "haptic.valkeyHosts" $ | quote }}}
            - {name: PORT, value: "{{ $ports.server }}"}
            - {name: SENTINEL_PORT, value: "{{ $ports.sentinel }}"}
            - {name: QUORUM, value: "{{ int $store.sentinel.quorum }}"}
            - {name: MAX_MEMORY, value: {{ quote $store.maxMemory }}}
          ports:
            - {name: {{ $role }}, containerPort: {{ $port }}}
          readinessProbe:
            tcpSocket: {port: {{ $role }}}
            periodSeconds: 5
          {{- if eq $role "server" }}
          resources: {{ toJson $store.resources }}
          {{- else }}
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}
          {{- end }}
          securityContext: {{ toJson $.Values.controller.securityContext }}
          volumeMounts:
            - {name: data, mountPath: /data}
        {{- end }}
      volumes:
        - name: data
          emptyDir: {medium: Memory}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- $metadata | nindent 2 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $selector }}}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- $metadata | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ $selector }}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {{ $selector }}}
        - podSelector: {matchLabels: {{ include "haptic.selector" (list . "loadbalancer") | fromYaml | toJson }}}
      ports: [{port: {{ $ports.server }}}, {port: {{ $ports.sentinel }}}]
{{- end }}
{{- end }}
{{- end }}
