{{- define "haptic.manifests.trial" -}}
{{- include "haptic.init" . }}
{{- if .haptic.trial }}
# Describes this release to the trial of the next upgrade.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "haptic.metadata" (list . (print (include "haptic.configName" .) "-trial") "trial") | nindent 2 }}
data:
  release: {{ include "haptic.trialSummary" . | quote }}
{{- end }}
{{ end -}}
