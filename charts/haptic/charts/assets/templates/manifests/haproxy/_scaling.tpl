{{- define "haptic.manifests.haproxy.scaling" -}}
{{- include "haptic.init" . }}
{{- $full := include "haptic.fullname" . }}
{{- $values := .Values.haproxy }}
{{- $scales := $values.autoscaling }}
{{- if $scales.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-haproxy" $full) "loadbalancer") | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $full }}-haproxy}
  minReplicas: {{ $scales.minReplicas }}
  maxReplicas: {{ $scales.maxReplicas }}
  metrics:
    {{- if not (kindIs "invalid" $scales.targetCPUUtilization) }}
    # The agent's CPU says nothing about traffic.
    - type: ContainerResource
      containerResource:
        name: cpu
        container: haproxy
        target: {type: Utilization, averageUtilization: {{ $scales.targetCPUUtilization }}}
    {{- end }}
    {{- with $scales.metrics }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $scales.behavior }}
  behavior:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- $budgeted := gt (int (ternary $scales.minReplicas $values.replicas $scales.enabled)) 1 }}
{{- if eq $values.kind "DaemonSet" }}
  {{- /* Without a scale subresource, Kubernetes can compute neither maxUnavailable nor a percentage. */}}
  {{- $budgeted = regexMatch "^[0-9]+$" (toString $values.podDisruptionBudget.minAvailable) }}
{{- end }}
{{- if and $values.podDisruptionBudget.enabled $budgeted }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-haproxy" $full) "loadbalancer") | nindent 2 }}
spec:
  {{- if kindIs "invalid" $values.podDisruptionBudget.minAvailable }}
  maxUnavailable: {{ $values.podDisruptionBudget.maxUnavailable }}
  {{- else }}
  minAvailable: {{ $values.podDisruptionBudget.minAvailable }}
  {{- end }}
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "haptic.selector" (list . "loadbalancer") | nindent 6 }}
    {{- if .haptic.trial }}
    matchExpressions: [{key: haproxy-haptic.org/trial, operator: DoesNotExist}]
    {{- end }}
{{- end }}
{{ end -}}
