{{- include "haptic.init" . }}
{{- $full := include "haptic.fullname" . }}
{{- $values := .Values.haproxy }}
apiVersion: v1
kind: Service
metadata:
  {{- include "haptic.metadata" (list . $full "loadbalancer" $values.service) | nindent 2 }}
spec:
  {{- range $key, $value := omit $values.service "annotations" "labels" "http" "https" "extraPorts" }}
  {{- with $value }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "haptic.selector" (list . "loadbalancer") | nindent 4 }}
  ports:
    {{- range $name := list "http" "https" }}
    {{- $port := get $values.service $name }}
    {{- if $port.enabled }}
    - {name: {{ $name }}, port: {{ $port.port }}, targetPort: {{ $name }}{{ with $port.nodePort }}, nodePort: {{ . }}{{ end }}}
    {{- end }}
    {{- end }}
    {{- if and (.haptic.context.http3).enabled $values.service.https.enabled }}
    - {name: http3, protocol: UDP, port: {{ $values.service.https.port }}, targetPort: http3{{ with $values.service.https.nodePort }}, nodePort: {{ . }}{{ end }}}
    {{- end }}
    {{- range $name, $port := include "haptic.proxyPorts" . | fromYaml }}
    {{- /* A user may already publish the port. */}}
    {{- $isPublished := false }}
    {{- range $values.service.extraPorts }}{{ $isPublished = or $isPublished (eq (int .port) (int $port)) }}{{ end }}
    {{- if not $isPublished }}
    - {name: {{ $name }}, port: {{ $port }}}
    {{- end }}
    {{- end }}
    {{- with $values.service.extraPorts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
