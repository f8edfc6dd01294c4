{{/*
Users may put their own certificate into the default Secret, and a rollback restores whatever a manifest holds. So a hook creates and renews
the Secret, outside the manifest (ADR 0042). Returns, as YAML:
  inManifest  true if this revision's manifest holds the Secret nevertheless
  issues      true if the chart generates a certificate
*/}}
{{- define "haptic.defaultCertificatePlan" -}}
{{- $values := .Values.defaultCertificate -}}
{{- if and .Values.config.create $values.create (not ($values.certManager).enabled) -}}
{{- $stored := lookup "v1" "Secret" .Release.Namespace (include "haptic.defaultCertificate" .) -}}
{{- /* Unless issuer and subject have the same common name, someone put a real certificate here. Never replace that. */ -}}
{{- $commonNames := regexFindAll "(?s)U\\x04\\x03..[\\w.*-]+" (include "haptic.der" $stored) 2 -}}
{{- $selfSigned := and (eq (len $commonNames) 2) (eq (first $commonNames) (last $commonNames)) -}}
{{- $generated := and $selfSigned (eq (dig "metadata" "labels" "app.kubernetes.io/instance" "" $stored) .Release.Name) -}}
{{- /*
Older charts have the Secret in their manifest. Helm would delete it without the keep policy, and Helm 3 cannot roll back to a manifest with
an existing object that the current one lacks. So it leaves the manifest only when it has that policy and a user's certificate.
*/ -}}
{{- $controllers := lookup "apps/v1" "Deployment" .Release.Namespace (print (include "haptic.fullname" .) "-controller") -}}
{{- $wasInManifest := and .Release.IsUpgrade $stored $controllers (not (dig "metadata" "annotations" "haproxy-haptic.org/default-certificate" "" $controllers)) -}}
{{- $isKept := eq (dig "metadata" "annotations" "helm.sh/resource-policy" "" $stored) "keep" -}}
inManifest: {{ or (and $wasInManifest (or $generated (not $isKept))) (not (include "haptic.seesCluster" .)) }}
issues: {{ or (not $stored.data) (and $generated (not (include "haptic.certificateFits" (list $stored $values.dnsNames (int $values.validityDays))))) }}
{{- end -}}
{{- end -}}

{{/* The annotations of the controllers' Deployment that tell the next upgrade that this manifest lacks the Secret. */}}
{{- define "haptic.defaultCertificateAnnotations" -}}
{{- if and (include "haptic.seesCluster" .) (not (include "haptic.defaultCertificatePlan" . | fromYaml).inManifest) -}}
haproxy-haptic.org/default-certificate: outside-manifest
{{- end -}}
{{- end -}}
