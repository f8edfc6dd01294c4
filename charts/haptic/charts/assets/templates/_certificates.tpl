{{/* The first certificate of a Secret, in DER. Helm has no X.509 parser, but names and dates are plain text in DER. */}}
{{- define "haptic.der" -}}
{{- dig "data" "tls.crt" "" . | b64dec | regexFind "-\\s[A-Za-z0-9+/=\\s]+" | trimPrefix "-" | nospace | b64dec -}}
{{- end -}}

{{/* (list SECRET NAMES DAYS): "true" if the certificate has these names and this lifetime, and a third of it is left. */}}
{{- define "haptic.certificateFits" -}}
{{- $der := include "haptic.der" (first .) -}}
{{- $names := index . 1 -}}
{{- $lifetime := mul (last .) 86400 -}}
{{- $times := list -}}
{{- range regexFindAll "[0-9]{12,14}Z" $der 2 -}}
  {{- $times = append $times (toDate "20060102150405Z07" (print "20" . | trunc -15) | unixEpoch) -}}
{{- end -}}
{{- $recorded := dig "metadata" "annotations" "haproxy-haptic.org/dns-names" (join "," $names) (first .) -}}
{{- $fits := and (eq (len $times) 2) (eq $recorded (join "," $names)) -}}
{{- range $names -}}
  {{- /* A name is preceded by its length, which is one ASCII byte up to 127. */ -}}
  {{- $fits = and $fits (contains (ternary (printf "%c%s" (len .) .) . (lt (len .) 128)) $der) -}}
{{- end -}}
{{- if and $fits (eq (div (sub (last $times) (first $times)) 86400) (int64 (last .))) -}}
  {{- if gt (sub (last $times) (now | unixEpoch)) (div $lifetime 3) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* (list . NAME COMPONENT NAMES DATA [ANNOTATIONS]) */}}
{{- define "haptic.certificateSecret" -}}
{{- $annotations := merge (dict "haproxy-haptic.org/dns-names" (join "," (index . 3))) (ternary (last .) dict (eq (len .) 6)) -}}
apiVersion: v1
kind: Secret
metadata:
  {{- include "haptic.metadata" (append (slice . 0 3) (dict "annotations" $annotations)) | nindent 2 }}
type: kubernetes.io/tls
data:
  {{- pick (index . 4) "ca.crt" "tls.crt" "tls.key" | toYaml | nindent 2 }}
{{- end -}}

{{/* helm, certManager or existing, like tls.source; empty without a webhook. */}}
{{- define "haptic.webhookCertificateSource" -}}
{{- $webhook := .Values.controller.webhook -}}
{{- $managed := ($webhook.certManager).enabled -}}
{{- if kindIs "invalid" $managed }}{{ $managed = eq .Values.tls.source "certManager" }}{{ end -}}
{{- if .haptic.webhook -}}
  {{- if $webhook.caBundle }}existing{{ else if $managed }}certManager{{ else }}helm{{ end -}}
{{- end -}}
{{- end -}}
