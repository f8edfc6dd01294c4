{{/* (list . NAME COMPONENT WEIGHT [ANNOTATIONS]) */}}
{{- define "haptic.hookMetadata" -}}
{{- $annotations := dict
  "helm.sh/hook" "pre-install,pre-upgrade"
  "helm.sh/hook-weight" (toString (index . 3))
  "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
  "helm.sh/hook-output-log-policy" "hook-failed" -}}
{{- if eq (len .) 5 }}{{ $annotations = merge dict (last .) $annotations }}{{ end -}}
{{- include "haptic.metadata" (append (slice . 0 3) (dict "annotations" $annotations)) -}}
{{- end -}}

{{/* A Job that runs the image where controllers may run. (dict root, component, weight, values, account, args, env, mounts, volumes, annotations, podSpec) */}}
{{- define "haptic.hookJob" -}}
{{- $root := .root -}}
{{- $controller := $root.Values.controller -}}
{{- /* Pod anti-affinity between controllers could leave no node for the Job. */ -}}
{{- $placement := set (omit $controller "affinity") "affinity" (pick (default dict $controller.affinity) "nodeAffinity") -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "haptic.hookMetadata" (list $root (printf "%s-%s" (include "haptic.fullname" $root) .component) .component .weight (default dict .annotations)) | nindent 2 }}
spec:
  backoffLimit: {{ .values.backoffLimit }}
  activeDeadlineSeconds: {{ .values.activeDeadlineSeconds }}
  # A failed Job is kept for its log.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      # A service mesh proxy would keep the Job from completing.
      labels:
        {{- merge (dict "sidecar.istio.io/inject" "false") (include "haptic.podLabels" (list $root .component) | fromYaml) (default dict $controller.podLabels) | toYaml | nindent 8 }}
      annotations: {linkerd.io/inject: disabled}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ .account }}
      {{- include "haptic.podSettings" (list $root $placement) | nindent 6 }}
      {{- with .podSpec }}{{ toYaml . | nindent 6 }}{{ end }}
      containers:
        - name: {{ .component }}
          image: {{ include "haptic.image" $root }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          args: {{ toJson .args }}
          env: {{ toJson (default list .env) }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .values.resources }}
          securityContext: {{ toJson $controller.securityContext }}
          volumeMounts: {{ append (default list .mounts) (dict "name" "tmp" "mountPath" "/tmp") | toJson }}
      volumes: {{ append (default list .volumes) (dict "name" "tmp" "emptyDir" dict) | toJson }}
{{- end -}}
