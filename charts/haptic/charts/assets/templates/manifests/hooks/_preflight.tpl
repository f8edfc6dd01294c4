{{- define "haptic.manifests.hooks.preflight" -}}
{{- include "haptic.init" . }}
{{- $haproxy := .Values.haproxy }}
{{- $env := include "haptic.checkEnv" . }}
{{- /* On a first install, the objects behind volumes and variables may be part of this release and not exist yet.
`helm template` reports every render as an install. */}}
{{- $mayWait := and .Release.IsInstall (or $haproxy.extraVolumes (contains "KeyRef" $env)) (include "haptic.seesCluster" .) }}
{{- if and .Values.preRolloutValidation.enabled .haptic.objects (not $mayWait) }}
{{- $name := printf "%s-preflight" (include "haptic.fullname" .) }}
{{- $sources := list }}
{{- $args := list "preflight" (print "--namespace=" .Release.Namespace) }}
{{- /* Copies of the objects would nearly double the stored release, so the Job reads that release where it can. */}}
{{- with include "haptic.releaseSecret" . }}
{{- $sources = list (dict "secret" (dict "name" . "optional" $.Release.IsInstall)) }}
{{- $args = append $args "--stored-release=/etc/haptic/release/release" }}
{{- if $.Release.IsInstall }}{{ $args = append $args "--skip-if-missing" }}{{ end }}
{{- else }}
{{- range $index, $object := include "haptic.preflightObjects" . | fromJsonArray }}
{{- $file := print .metadata.name ".json" }}
{{- $sources = append $sources (dict "configMap" (dict "name" (printf "%s-%d" $name $index))) }}
{{- $args = append $args (print "--rendered=/etc/haptic/release/" $file) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "haptic.hookMetadata" (list $ (printf "%s-%d" $name $index) "preflight" -30 (include "haptic.largeObjectAnnotations" (list $ "ServerSideApply=true") | fromYaml)) | nindent 2 }}
data:
  {{ $file }}: |
    {{ toRawJson $object }}
{{- end }}
{{- end }}
{{- $account := ternary $name (include "haptic.serviceAccount" .) .Values.controller.serviceAccount.create }}
{{- if eq $account $name }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "haptic.hookMetadata" (list . $name "preflight" -30) | nindent 2 }}
{{- end }}
{{- /* Discovery and schemas need no role. Libraries that the release does not bring are read from the cluster. */}}
{{- if and .Values.rbac.create (gt (len (default list .haptic.spec.libraryRefs)) (len .haptic.libraries)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "haptic.hookMetadata" (list . $name "preflight" -30) | nindent 2 }}
rules:
  - {apiGroups: [haproxy-haptic.org], resources: [haproxytemplatelibraries], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "haptic.hookMetadata" (list . $name "preflight" -25) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ .Release.Namespace }}}
{{- end }}
---
{{ include "haptic.hookJob" (dict
  "root" . "component" "preflight" "weight" -20 "values" .Values.preRolloutValidation "account" $account "args" $args
  "env" (fromYamlArray $env)
  "mounts" (append (default list $haproxy.extraVolumeMounts) (dict "name" "haptic-release" "mountPath" "/etc/haptic/release"))
  "volumes" (append (default list $haproxy.extraVolumes) (dict "name" "haptic-release" "projected" (dict "sources" $sources)))) }}
{{- if .haptic.trial }}{{ include "haptic.manifests.hooks.trial" (list . (without (rest $args) "--skip-if-missing") $sources) }}{{ end }}
{{- end }}
{{ end -}}
