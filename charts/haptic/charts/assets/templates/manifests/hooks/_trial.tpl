{{/* (list . KIND NAMESPACE NAME RULES HOOK): a role of the trial's Job, and its binding. NAMESPACE is "" for a ClusterRole. */}}
{{- define "haptic.trialRole" -}}
{{- $root := first . -}}
{{- $kind := index . 1 -}}
{{- $name := index . 3 -}}
{{- $metadata := omit (include "haptic.hookMetadata" (list $root $name "trial" -19 (last .)) | fromYaml) "namespace" -}}
{{- with index . 2 }}{{ $_ := set $metadata "namespace" . }}{{ end -}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $metadata }}
rules: {{ toJson (index . 4) }}
{{- $_ := set $metadata.annotations "helm.sh/hook-weight" "-18" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "haptic.fullname" $root }}-trial, namespace: {{ $root.Release.Namespace }}}
{{- end -}}

{{/* What the trial's controller reads in the release's namespace, and all that the Job writes. */}}
{{- define "haptic.trialRules" -}}
- apiGroups: [haproxy-haptic.org]
  resources: [haproxytemplateconfigs, haproxytemplatelibraries, haproxycfgs, haproxymapfiles, haproxygeneralfiles, haproxycrtlistfiles]
  verbs: [get, list, watch]
- {apiGroups: [""], resources: [secrets], verbs: [get, list]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch, create, delete]}
- {apiGroups: [""], resources: [events], verbs: [create]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "haptic.configName" . }}-trial], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "haptic.configName" . }}-trial-result], verbs: [get, create, patch]}
# Some clusters require `delete` to set an owner.
- {apiGroups: [batch], resources: [jobs], resourceNames: [{{ include "haptic.fullname" . }}-trial], verbs: [patch, delete]}
{{- end -}}

{{/* (list . FLAGS SOURCES): the Job after preflight. It reads the release as that Job does, from these sources of a projected volume. */}}
{{- define "haptic.manifests.hooks.trial" -}}
{{- $root := first . }}
{{- $controller := $root.Values.controller }}
{{- $haproxy := $root.Values.haproxy }}
{{- $namespace := $root.Release.Namespace }}
{{- $name := print (include "haptic.fullname" $root) "-trial" }}
{{- $beforeUpgrade := dict "helm.sh/hook" "pre-upgrade" }}
{{- /* An interrupted Helm leaves its hooks behind. As hooks of the uninstall too, they are removed then. */}}
{{- $isHelm := include "haptic.seesCluster" $root }}
{{- $hook := ternary $beforeUpgrade (dict "helm.sh/hook" "pre-upgrade,post-delete") (empty $isHelm) }}
{{- /* The time to start, to compare and to drain, and a reserve. */}}
{{- $limit := add 300 (include "haptic.seconds" $root.haptic.trial.duration | float64 | ceil) $haproxy.gracePeriodSeconds 60 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "haptic.hookMetadata" (list $root $name "trial" -19 $hook) | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "haptic.hookMetadata" (list $root (print $name "-plan") "trial" -19 $hook) | nindent 2 }}
data:
  trial-plan: {{ include "haptic.trialPlan" (list $root $limit) | quote }}
{{ include "haptic.trialRole" (list $root "Role" $namespace $name (include "haptic.trialRules" $root | fromYamlArray) $hook) }}
{{- $reads := concat $root.haptic.rules (default list $root.Values.rbac.extraRules) }}
{{- $reads = append $reads (dict "apiGroups" (list "apiextensions.k8s.io") "resources" (list "customresourcedefinitions") "verbs" (list "*")) }}
{{- with $root.haptic.roles }}
{{- $reads = append $reads (dict "apiGroups" (list "") "resources" (list "namespaces") "resourceNames" (keys . | sortAlpha) "verbs" (list "get")) }}
{{- end }}
{{ include "haptic.trialRole" (list $root "ClusterRole" "" (print $namespace "-" $name) (include "haptic.readingRules" $reads | fromJsonArray) $hook) }}
{{- /* These namespaces may be gone at the uninstall. */}}
{{- range $watched, $rules := $root.haptic.roles }}
{{ include "haptic.trialRole" (list $root "Role" $watched (print $namespace "-" $name "-watch") (include "haptic.readingRules" $rules | fromJsonArray) $beforeUpgrade) }}
{{- end }}
{{- $args := concat (list "trial" "--plan=/etc/haptic/release/trial-plan") (index . 1) (list "--agent-tls-dir=/etc/haptic/controller-tls/..data" (print "--agent-tls-name=" (include "haptic.agentTlsName" $root))) }}
{{- if $isHelm }}{{ $args = append $args (print "--job=" $name) }}{{ end }}
{{- with ($controller.httpFetch).allow }}{{ $args = append $args (print "--http-fetch-allow=" (join "," .)) }}{{ end }}
{{- $env := concat (include "haptic.checkEnv" $root | fromYamlArray) (deepCopy (default list $controller.extraEnv)) }}
{{- range $variable, $field := dict "POD_NAME" "name" "POD_NAMESPACE" "namespace" "POD_UID" "uid" }}
{{- $env = prepend $env (dict "name" $variable "valueFrom" (dict "fieldRef" (dict "fieldPath" (print "metadata." $field)))) }}
{{- end }}
{{- $mounts := concat (default list $haproxy.extraVolumeMounts) (default list $controller.extraVolumeMounts) }}
{{- if not (contains `"/dev/shm"` (toJson $mounts)) }}{{ $mounts = append $mounts (dict "name" "check-files" "mountPath" "/dev/shm") }}{{ end }}
{{- range $volume, $path := dict "haptic-release" "/etc/haptic/release" "tls" "/etc/haptic/controller-tls" "validators" "/var/run/haptic-validators" }}
{{- $mounts = append $mounts (dict "name" $volume "mountPath" $path) }}
{{- end }}
{{- $volumes := concat (default list $haproxy.extraVolumes) (default list $controller.extraVolumes) (list
  (dict "name" "tls" "secret" (dict "secretName" (include "haptic.controllerSecret" $root) "defaultMode" 288))
  (dict "name" "check-files" "emptyDir" (dict "medium" "Memory"))
  (dict "name" "validators" "emptyDir" dict)) | deepCopy }}
{{- /* Argo CD runs the Job before a first installation too. It must start without the release's objects, to skip the trial. */}}
{{- range $volumes }}{{ with or .secret .configMap }}{{ $_ := set . "optional" true }}{{ end }}{{ end }}
{{- range $env }}{{ with or (.valueFrom).secretKeyRef (.valueFrom).configMapKeyRef }}{{ $_ := set . "optional" true }}{{ end }}{{ end }}
{{- $sources := append (last .) (dict "configMap" (dict "name" (print $name "-plan"))) }}
{{- /* The validators run beside the Job's controller, and end with it. */}}
{{- $containers := deepCopy (default list $controller.initContainers) }}
{{- if $root.haptic.spec.validators }}
{{- range concat (include "haptic.spoaValidator" $root | fromYamlArray) (default list $controller.sidecars) }}
{{- $containers = append $containers (set (deepCopy .) "restartPolicy" "Always") }}
{{- end }}
{{- end }}
---
{{ include "haptic.hookJob" (dict
  "root" $root "component" "trial" "weight" -17 "annotations" $beforeUpgrade "account" $name "args" $args "env" $env "mounts" $mounts
  "values" (dict "backoffLimit" 0 "activeDeadlineSeconds" $limit "resources" $controller.resources)
  "podSpec" (dict "terminationGracePeriodSeconds" (add $haproxy.gracePeriodSeconds 20) "initContainers" $containers)
  "volumes" (append $volumes (dict "name" "haptic-release" "projected" (dict "sources" $sources)))) }}
{{- end -}}
