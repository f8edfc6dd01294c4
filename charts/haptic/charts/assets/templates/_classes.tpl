{{/* One line for each class of another release that names this release's controller, so that both would serve its routes. */}}
{{- define "haptic.sharedClasses" -}}
{{- /* An installer that creates no roles may lack the permission to list classes. */ -}}
{{- if and .Values.config.create .Values.rbac.create -}}
{{- $context := .haptic.context -}}
{{- if has "ingress" .haptic.libraries -}}
  {{- range (lookup "networking.k8s.io/v1" "IngressClass" "" "").items -}}
    {{- $labels := default dict .metadata.labels -}}
    {{- $annotations := default dict .metadata.annotations -}}
    {{- $name := get $annotations "meta.helm.sh/release-name" | default (get $labels "app.kubernetes.io/instance") -}}
    {{- $namespace := get $annotations "meta.helm.sh/release-namespace" | default $.Release.Namespace -}}
    {{- $isOfChart := and (hasKey $labels "helm.sh/chart") (eq (get $labels "app.kubernetes.io/component") "configuration") -}}
    {{- if and $isOfChart (eq .spec.controller $context.ingressController) (or (ne $name $.Release.Name) (ne $namespace $.Release.Namespace)) }}
IngressClass {{ .metadata.name }} of release {{ $name }} has the controller {{ .spec.controller }}. Set another ingressClass.controller.
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if and (has "gateway" .haptic.libraries) (.Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1/GatewayClass") -}}
  {{- range $class := (lookup "gateway.networking.k8s.io/v1" "GatewayClass" "" "").items -}}
    {{- $owner := dig "metadata" "labels" "haproxy-haptic.org/managed-by" "" . -}}
    {{- if and $owner ($.Capabilities.APIVersions.Has "haproxy-haptic.org/v1alpha1/HAProxyTemplateConfig") (eq .spec.controllerName $context.gatewayClass.controllerName) -}}
      {{- /* A GatewayClass outlives its release. */ -}}
      {{- range (lookup "haproxy-haptic.org/v1alpha1" "HAProxyTemplateConfig" "" "").items -}}
        {{- $isOurs := and (eq .metadata.namespace $.Release.Namespace) (or (eq .metadata.name (include "haptic.configName" $)) (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name)) -}}
        {{- if and (not $isOurs) (eq $owner (include "haptic.instanceName" .metadata)) }}
GatewayClass {{ $class.metadata.name }} of configuration {{ .metadata.namespace }}/{{ .metadata.name }} has the controller {{ $class.spec.controllerName }}. Set another gatewayClass.controllerName.
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* A configuration's value of the label haproxy-haptic.org/managed-by, from its metadata. The controller computes the same. */}}
{{- define "haptic.instanceName" -}}
{{- $full := printf "%s.%s" .namespace .name -}}
{{- ternary $full (printf "%s-%s" (trunc 50 $full) (sha256sum $full | trunc 12)) (le (len $full) 63) -}}
{{- end -}}

{{/* Rejects a new overlap. One that exists already must not block an upgrade, so NOTES.txt warns of it. */}}
{{- define "haptic.checkClasses" -}}
{{- if not .Values.ingressClass.shared -}}
{{- with $shared := include "haptic.sharedClasses" . -}}
  {{- $live := dig "spec" "templatingSettings" "extraContext" dict (lookup "haproxy-haptic.org/v1alpha1" "HAProxyTemplateConfig" $.Release.Namespace (include "haptic.configName" $)) -}}
  {{- $context := $.haptic.context -}}
  {{- $isNewForIngresses := and (contains "\nIngressClass " $shared) (ne (toString $live.ingressController) $context.ingressController) -}}
  {{- $isNewForGateways := and (contains "\nGatewayClass " $shared) (ne (toString ($live.gatewayClass).controllerName) $context.gatewayClass.controllerName) -}}
  {{- if or $isNewForIngresses $isNewForGateways -}}
    {{- fail (printf "This release and another would serve each other's routes.%s\nIf both are meant to serve them, set ingressClass.shared=true." $shared) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
