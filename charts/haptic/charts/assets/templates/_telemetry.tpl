{{/* Sets .haptic.telemetry. After `helm upgrade --reuse-values`, the values may lack the defaults. */}}
{{- define "haptic.initTelemetry" -}}
{{- $values := dict -}}
{{- if (.Values.haproxy.telemetry).enabled -}}
  {{- $values = deepCopy .Values.haproxy.telemetry -}}
  {{- if not $values.port }}{{ $values = merge $values (.Subcharts.assets.Files.Get "defaults.yaml" | fromYaml).haproxy.telemetry }}{{ end -}}
{{- end -}}
{{- $_ := set .haptic "telemetry" $values -}}
{{- end -}}

{{/* A native sidecar, so that it outlives HAProxy. It has no probes, because traffic must not wait for it. */}}
{{- define "haptic.telemetryContainer" -}}
{{- $values := .haptic.telemetry -}}
- name: telemetry
  restartPolicy: Always
  image: {{ include "haptic.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  args:
    - telemetry
    - --port={{ int $values.port }}
    - --metrics-port={{ int $values.metricsPort }}
    - --max-routes={{ int $values.maxRoutes }}
    {{- $tracing := default dict .haptic.context.tracing }}
    {{- if and $tracing.enabled ($tracing.otlp).endpoint }}
    {{- range $flag, $key := dict "otlp-endpoint" "endpoint" "service-name" "serviceName" "cluster-name" "clusterName" }}
    {{- with get $tracing.otlp $key }}
    - {{ printf "--%s=%v" $flag . | quote }}
    {{- end }}
    {{- end }}
    {{- end }}
  env:
    # Node allocates 64 KiB for each datagram. Below this threshold, that needs no system call.
    - {name: MALLOC_MMAP_THRESHOLD_, value: "262144"}
    {{- if and $tracing.enabled ($tracing.otlp).endpoint }}
    - {name: HAPTIC_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    - {name: HAPTIC_POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
    {{- end }}
    {{- with $values.extraEnv }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  ports:
    - {name: route-metrics, containerPort: {{ int $values.metricsPort }}}
  resources:
    {{- toYaml $values.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.haproxy.securityContext | nindent 4 }}
  volumeMounts:
    - {name: tree, mountPath: /etc/haproxy, readOnly: true}
{{- end -}}
