{{- range .Values.extraObjects }}
---
{{ include "haptic.extraObject" (list $ .) }}
{{- end }}
