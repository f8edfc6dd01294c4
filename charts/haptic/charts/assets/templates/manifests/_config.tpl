{{- define "haptic.manifests.config" -}}
{{- include "haptic.init" . }}
{{- range .haptic.objects }}
---
{{- if eq .kind "HAProxyTemplateLibrary" }}
{{ include "haptic.libraryManifest" (list . (get $.haptic.snippets .metadata.name)) }}
{{- else }}
{{ toYaml . }}
{{- end }}
{{- /* Helm trims each document, which would cut the last line break of a trailing block scalar. */}}
# end of {{ .metadata.name }}
{{- end }}
{{- if .Values.ingressClass.create }}
{{- $annotations := ternary (dict "ingressclass.kubernetes.io/is-default-class" "true") dict .Values.ingressClass.default }}
{{- if .Values.rbac.configReaderGroups }}
{{- /* The readers cannot list namespaces, so `haptic` finds the release here. */}}
{{- $_ := set $annotations "haproxy-haptic.org/release-namespace" .Release.Namespace }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  {{- include "haptic.clusterMetadata" (list . .Values.ingressClass.name "configuration" (dict "annotations" $annotations)) | nindent 2 }}
spec:
  controller: {{ .Values.ingressClass.controller }}
{{- end }}
{{ end -}}
