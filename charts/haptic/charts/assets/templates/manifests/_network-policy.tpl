{{/* gateway.podPorts as a list of ranges, without the pod's private ports. No listener gets one of those. */}}
{{- define "haptic.listenerPortRanges" -}}
{{- $context := .haptic.context -}}
{{- with ($context.gateway).podPorts -}}
  {{- $private := append (values (default dict $context.gateway.sidecarPorts)) $.Values.haproxy.ports.status -}}
  {{- with include "haptic.cacheValues" $ | fromYaml }}{{ $private = append $private .varnish.loopbackPort }}{{ end -}}
  {{- $waf := toString ($context.spoaHub).address -}}
  {{- if hasPrefix "127." $waf }}{{ $private = append $private (splitList ":" $waf | last) }}{{ end -}}
  {{- $next := int .first -}}
  {{- $end := add1 .last -}}
  {{- /* Helm sorts only text, so the numbers get the same width. */ -}}
  {{- $gaps := list -}}
  {{- range append $private $end }}{{ $gaps = append $gaps (printf "%05d" (min . $end)) }}{{ end -}}
  {{- range sortAlpha $gaps -}}
    {{- $gap := atoi . -}}
    {{- if lt $next $gap }}
- {first: {{ $next }}, last: {{ sub $gap 1 }}}
    {{- end -}}
    {{- $next = max $next (add1 $gap) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "haptic.manifests.network-policy" -}}
{{- include "haptic.init" . }}
{{- $values := .Values.networkPolicy }}
{{- if $values.enabled }}
{{- $full := include "haptic.fullname" . }}
{{- $haproxy := .Values.haproxy }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-controller" $full) "controller") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "haptic.selector" (list . "controller") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from: {{ toJson $values.monitoringFrom }}
      ports: [{port: {{ .Values.controller.metricsPort }}}, {port: {{ .Values.controller.healthPort }}}]
    {{- if .haptic.webhook }}
    - from: {{ toJson $values.webhookFrom }}
      ports: [{port: {{ .Values.controller.webhook.port }}}]
    {{- end }}
    {{- with $values.controllerIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-haproxy" $full) "loadbalancer") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "haptic.selector" (list . "loadbalancer") | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "haptic.selector" (list . "controller") | nindent 14 }}
        {{- if .haptic.trial }}
        - podSelector: {matchLabels: {{ include "haptic.selector" (list . "trial") | fromYaml | toJson }}}
        {{- end }}
      ports: [{port: {{ $haproxy.agent.port }}}]
    - from: {{ toJson $values.monitoringFrom }}
      ports: [{port: {{ $haproxy.ports.status }}}, {port: {{ $haproxy.agent.metricsPort }}}{{ with .haptic.telemetry }}, {port: {{ .metricsPort }}}{{ end }}{{ with .haptic.signIn }}, {port: {{ .metricsPort }}}{{ end }}]
    - from: {{ toJson $values.trafficFrom }}
      ports:
        - {port: {{ $haproxy.ports.http }}}
        - {port: {{ $haproxy.ports.https }}}
        {{- with $haproxy.ports.offload }}
        - {port: {{ . }}}
        {{- end }}
        {{- if (.haptic.context.http3).enabled }}
        - {port: {{ $haproxy.ports.https }}, protocol: UDP}
        {{- end }}
        {{- range include "haptic.listenerPortRanges" . | fromYamlArray }}
        # Gateway listeners
        - {port: {{ .first }}, endPort: {{ .last }}}
        {{- if ($.haptic.context.http3).enabled }}
        - {port: {{ .first }}, endPort: {{ .last }}, protocol: UDP}
        {{- end }}
        {{- end }}
        {{- range include "haptic.proxyPorts" . | fromYaml }}
        - {port: {{ . }}}
        {{- end }}
        {{- range .haptic.services }}
        {{- range list .http .https }}
        {{- if and .enabled .targetPort (not (hasKey $haproxy.ports (toString .targetPort))) }}
        - {port: {{ .targetPort }}}
        {{- end }}
        {{- end }}
        {{- range .extraPorts }}
        - {port: {{ .targetPort | default .port }}, protocol: {{ .protocol | default "TCP" }}}
        {{- end }}
        {{- end }}
    {{- with include "haptic.cacheValues" . | fromYaml }}
    - from: [{podSelector: {matchLabels: {{ include "haptic.selector" (list $ "cache") | fromYaml | toJson }}}}]
      ports: [{port: {{ int .varnish.loopbackPort }}}]
    {{- end }}
    {{- with $values.haproxyIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{ end -}}
