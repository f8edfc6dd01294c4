{{/*
Users may put their own certificate into the default Secret, and a rollback restores whatever a manifest holds. So a hook creates and renews
the Secret, outside the manifest. Returns, as YAML:
  inManifest  true if this revision's manifest holds the Secret nevertheless
  issues      true if the chart generates a certificate

The Secret stays in the manifest, with Helm's `keep` policy, in two cases:

- `helm template` cannot look it up, and Argo CD would run the hook at every sync.
- The previous manifest has it. Helm deletes an object that leaves the manifest without that policy, and Helm 3 cannot
  roll back to a manifest with an existing object that the current one lacks. The Secret leaves once it has the policy
  and a user's certificate. An annotation on the controllers' Deployment records that.

Rejected alternatives:
- A second Secret for the generated certificate: Gateways and scripts refer to the first by name.
- A mutating webhook that keeps a user's certificate: rollbacks happen when controllers are down.
- Requiring `defaultCertificate.create=false`: nothing would protect those who forget it.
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
