{{- define "haptic.manifests.cache.varnish" -}}
{{- include "haptic.init" . }}
{{- with $values := include "haptic.cacheValues" . | fromYaml }}
{{- $varnish := $values.varnish }}
{{- $name := $values.name }}
{{- $metadata := include "haptic.metadata" (list $ $name "cache") }}
{{- $selector := include "haptic.selector" (list $ "cache") | fromYaml | toJson }}
{{- $haproxy := include "haptic.selector" (list $ "loadbalancer") | fromYaml | toJson }}
{{- $kind := eq $varnish.workload "statefulset" | ternary "StatefulSet" "Deployment" }}
{{- $files := ($.Subcharts.assets.Files.Glob "varnish/*").AsConfig }}
{{- if not $varnish.existingSecret }}
apiVersion: v1
kind: Secret
metadata:
  {{- $metadata | nindent 2 }}
data:
  token: {{ ((lookup "v1" "Secret" $.Release.Namespace $name).data).token | default (randAlphaNum 40 | b64enc) | quote }}
---
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
data:
  {{- $files | nindent 2 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- $metadata | nindent 2 }}
spec:
  clusterIP: None
  selector: {{ $selector }}
  ports: [{name: http, port: 6081}]
---
apiVersion: v1
kind: Service
metadata:
  {{- include "haptic.metadata" (list $ $varnish.originServiceName "cache") | nindent 2 }}
spec:
  selector: {{ merge (fromJson $haproxy) (include "haptic.cacheOriginLabel" $ | fromYaml) | toJson }}
  ports: [{name: origin, port: {{ int $varnish.loopbackPort }}}]
---
{{- $replicas := include "haptic.replicas" (list $ $kind $name $varnish.replicas $varnish.autoscaling) }}
{{- $annotations := include "haptic.replicasAnnotations" (list $replicas $varnish.autoscaling) | fromYaml }}
apiVersion: apps/v1
kind: {{ $kind }}
metadata:
  {{- include "haptic.metadata" (list $ $name "cache" (dict "annotations" $annotations)) | nindent 2 }}
spec:
  {{- if eq $kind "StatefulSet" }}
  serviceName: {{ $name }}
  podManagementPolicy: Parallel
  {{- end }}
  {{- with $replicas }}
  replicas: {{ . }}
  {{- end }}
  selector: {matchLabels: {{ $selector }}}
  template:
    metadata:
      labels:
        {{- merge (include "haptic.podLabels" (list $ "cache") | fromYaml) (default dict $varnish.podLabels) | toYaml | nindent 8 }}
      annotations:
        checksum/config: {{ sha256sum $files | quote }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "haptic.podSettings" (list $ (dict "podSecurityContext" $.Values.controller.podSecurityContext "podSpec" $varnish.podSpec)) | nindent 6 }}
      {{- if not $varnish.podSpec.topologySpreadConstraints }}
      {{- include "haptic.topologySpread" (list $ dict "cache" $kind) | nindent 6 }}
      {{- end }}
      containers:
        - name: varnish
          image: {{ quote $varnish.image }}
          workingDir: /work
          command: [/bin/sh, /etc/haptic-cache/start.sh]
          env:
            {{- include "haptic.cacheToken" $values | nindent 12 }}
            - {name: LISTEN, value: ":6081"}
            - {name: ORIGIN_HOST, value: "{{ $varnish.originServiceName }}.{{ $.Release.Namespace }}.svc"}
            - {name: ORIGIN_PORT, value: "{{ int $varnish.loopbackPort }}"}
            - {name: MALLOC, value: {{ quote $varnish.malloc }}}
            - {name: TMPDIR, value: /work}
          ports:
            - {name: http, containerPort: 6081}
          readinessProbe:
            tcpSocket: {port: http}
            periodSeconds: 2
          # Running responses finish while HAProxy takes the shard out of use.
          lifecycle:
            preStop:
              exec: {command: [sleep, "20"]}
          resources: {{ toJson $varnish.resources }}
          securityContext: {{ toJson $.Values.controller.securityContext }}
          volumeMounts:
            - {name: config, mountPath: /etc/haptic-cache, readOnly: true}
            - {name: work, mountPath: /work}
      volumes:
        - name: config
          configMap: {name: {{ $name }}}
        - name: work
          emptyDir: {medium: Memory}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- $metadata | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {{ $selector }}}
{{- if $varnish.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- $metadata | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: {{ $kind }}, name: {{ $name }}}
  minReplicas: {{ int $varnish.autoscaling.minReplicas }}
  maxReplicas: {{ int $varnish.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ int $varnish.autoscaling.targetCPUUtilization }}}
{{- end }}
{{- if $.Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- $metadata | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ $selector }}}
  policyTypes: [Ingress]
  ingress:
    - from: [{podSelector: {matchLabels: {{ $haproxy }}}}]
      ports: [{port: 6081}]
{{- end }}
{{- end }}
{{ end -}}
