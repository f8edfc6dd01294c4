{{- define "haptic.manifests.hooks.crds" -}}
{{- include "haptic.init" . }}
{{- if and .Values.crds.upgradeJob.enabled .Values.rbac.create }}
{{- $name := printf "%s-crds" (include "haptic.fullname" .) }}
{{- $role := printf "%s-%s" .Release.Namespace $name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "haptic.hookMetadata" (list . $name "crds" -15) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- omit (include "haptic.hookMetadata" (list . $role "crds" -15) | fromYaml) "namespace" | toYaml | nindent 2 }}
rules:
  # Server-side apply names the object, so even create can be limited to HAPTIC's CRDs.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get, create, patch]
    resourceNames:
      {{- range $path, $_ := .Files.Glob "crds/*.yaml" }}
      - {{ base $path | trimSuffix ".yaml" }}.haproxy-haptic.org
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- omit (include "haptic.hookMetadata" (list . $role "crds" -12) | fromYaml) "namespace" | toYaml | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
{{ include "haptic.hookJob" (dict "root" . "component" "crds" "weight" -10 "values" .Values.crds.upgradeJob "account" $name "args" (list "apply-crds")) }}
{{- end }}
{{ end -}}
