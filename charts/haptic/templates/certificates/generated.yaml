{{- /* An upgrade keeps certificates that still fit the values. `helm template` cannot look them up and always generates new ones. */}}
{{- include "haptic.init" . }}
{{- $namespace := .Release.Namespace }}
{{- if and .Values.config.create .Values.defaultCertificate.create }}
{{- $name := include "haptic.defaultCertificate" . }}
{{- $names := .Values.defaultCertificate.dnsNames }}
{{- $days := int .Values.defaultCertificate.validityDays }}
{{- $stored := lookup "v1" "Secret" $namespace $name }}
{{- $data := $stored.data }}
{{- /* Unless issuer and subject have the same common name, someone put a real certificate here. Never replace that. */}}
{{- $commonNames := regexFindAll "(?s)U\\x04\\x03..[\\w.*-]+" (include "haptic.der" $stored) 2 }}
{{- $selfSigned := and (eq (len $commonNames) 2) (eq (first $commonNames) (last $commonNames)) }}
{{- if or (not $data) (and $selfSigned (not (include "haptic.certificateFits" (list $stored $names $days)))) }}
  {{- $issued := genSelfSignedCert (first $names) nil $names $days }}
  {{- $data = dict "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) }}
{{- end }}
{{ include "haptic.certificateSecret" (list . $name "configuration" $names $data) }}
{{- end }}

{{- if eq .Values.tls.source "helm" }}
{{- $days := int .Values.tls.validityDays }}
{{- $secrets := dict (include "haptic.controllerSecret" .) (include "haptic.controllerTlsName" .) (include "haptic.agentSecret" .) (include "haptic.agentTlsName" .) }}
{{- $data := dict }}
{{- range $secret, $name := $secrets }}
  {{- $stored := lookup "v1" "Secret" $namespace $secret }}
  {{- if include "haptic.certificateFits" (list $stored (list $name) $days) }}{{ $_ := set $data $secret $stored.data }}{{ end }}
{{- end }}
{{- /* The CA's key is not stored, so both are reissued together. */}}
{{- if lt (len $data) 2 }}
  {{- $ca := genCAWithKey (include "haptic.caName" .) $days (genPrivateKey "ecdsa") }}
  {{- range $secret, $name := $secrets }}
    {{- $issued := genSignedCertWithKey $name nil (list $name) $days $ca (genPrivateKey "ecdsa") }}
    {{- $_ := set $data $secret (dict "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) "ca.crt" (b64enc $ca.Cert)) }}
  {{- end }}
{{- end }}
{{- range $secret, $name := $secrets }}
---
{{ include "haptic.certificateSecret" (list $ $secret "transport" (list $name) (get $data $secret)) }}
{{- end }}
{{- end }}
