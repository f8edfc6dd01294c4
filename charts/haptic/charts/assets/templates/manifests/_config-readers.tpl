{{- define "haptic.manifests.config-readers" -}}
{{- include "haptic.init" . }}
{{- if and .Values.rbac.create .Values.rbac.configReaderGroups }}
{{- $name := printf "%s-config-readers" (include "haptic.fullname" .) }}
{{- $clusterName := printf "%s-%s" .Release.Namespace $name }}
{{- $subjects := list }}
{{- range .Values.rbac.configReaderGroups }}
{{- $subjects = append $subjects (dict "apiGroup" "rbac.authorization.k8s.io" "kind" "Group" "name" .) }}
{{- end }}
# What `haptic` needs to predict a tenant's routes. The published files stay closed, because they have all tenants' routes.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "haptic.metadata" (list . $name "configuration") | nindent 2 }}
rules:
  - apiGroups: [haproxy-haptic.org]
    resources: [haproxytemplateconfigs, haproxytemplatelibraries]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "haptic.metadata" (list . $name "configuration") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  {{- toYaml $subjects | nindent 2 }}
---
# The classes decide which routes the release serves, and the IngressClass names its namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "haptic.clusterMetadata" (list . $clusterName "configuration") | nindent 2 }}
rules:
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses]
    verbs: [get, list]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "haptic.clusterMetadata" (list . $clusterName "configuration") | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $clusterName }}}
subjects:
  {{- toYaml $subjects | nindent 2 }}
{{- end }}
{{ end -}}
