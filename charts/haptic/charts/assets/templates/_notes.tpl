{{- define "haptic.notes" -}}
{{- include "haptic.init" . -}}
{{- $full := include "haptic.fullname" . -}}
{{- $config := include "haptic.configName" . -}}
{{- $kubectl := print "kubectl -n " .Release.Namespace -}}
{{- $values := .Values.haproxy -}}
HAPTIC {{ .Chart.AppVersion }}: release {{ .Release.Name }} in namespace {{ .Release.Namespace }}.
{{- with .haptic.libraries }}
Template libraries: {{ join ", " . }}.
{{- end }}

Wait until it is ready:
  {{ $kubectl }} rollout status deployment/{{ $full }}-controller
  {{ $kubectl }} rollout status {{ lower $values.kind }}/{{ $full }}-haproxy
  {{ $kubectl }} wait haproxytemplateconfig/{{ $config }} --for=condition=Validated --timeout=60s

{{ $service := first .haptic.services -}}
{{ if not $service -}}
It has no Service. List the nodes that run HAProxy:
  {{ $kubectl }} get pods -o wide -l app.kubernetes.io/instance={{ .Release.Name }},app.kubernetes.io/component=loadbalancer
{{- else if eq $service.spec.type "LoadBalancer" -}}
Get its address:
  {{ $kubectl }} get service {{ $service.name }} -o jsonpath='{.status.loadBalancer.ingress[0]}'
On a cluster without a load balancer, such as kind, it gets none: set haproxy.service.type=ClusterIP.
{{- else if eq $service.spec.type "NodePort" -}}
Get its node ports:
  {{ $kubectl }} get service {{ $service.name }} -o jsonpath='{range .spec.ports[*]}{.name}{" "}{.nodePort}{"\n"}{end}'
{{- else -}}
Forward a local port to it:
  {{ $kubectl }} port-forward service/{{ $service.name }} 8080:{{ $service.http.port }}
{{- end }}
{{- if .Values.ingressClass.create }}

Set `ingressClassName: {{ .Values.ingressClass.name }}` on your Ingresses.
{{- end }}

Open the web UI:
  haptic live -n {{ .Release.Namespace }} --crd-name {{ $config }}

If a route is not served:
  {{ $kubectl }} get haproxytemplateconfig {{ $config }} -o wide
  kubectl get events -A --field-selector source=haptic
  {{ $kubectl }} logs deployment/{{ $full }}-controller
{{- if eq .Values.tls.source "existing" }}

Provide these Secrets, each with tls.crt, tls.key and ca.crt:
  {{ include "haptic.controllerSecret" . }} for the DNS name {{ include "haptic.controllerTlsName" . }}
  {{ include "haptic.agentSecret" . }} for the DNS name {{ include "haptic.agentTlsName" . }}
{{- end }}
{{- with (include "haptic.cacheValues" . | fromYaml).varnish }}
{{- include "haptic.memoryWarning" (list "cache.varnish.malloc" .malloc .resources) }}
{{- end }}
{{- if ((.Values.rateLimit).shared).enabled }}
{{- $shared := include "haptic.rateLimitValues" . | fromYaml }}
{{- if not $shared.externalStore.urls }}
{{- include "haptic.memoryWarning" (list "rateLimit.shared.managedStore.maxMemory" $shared.managedStore.maxMemory $shared.managedStore.resources) }}
{{- end }}
{{- end }}
{{- $preStop := ((($values.lifecycle).preStop).exec).command | default list | join " " }}
{{- if regexMatch "^sleep [0-9]+$" $preStop }}
{{- $needed := addf (trimPrefix "sleep " $preStop) (include "haptic.seconds" $values.drain.maxWait) }}
{{- if gt $needed (float64 $values.gracePeriodSeconds) }}

WARNING: A stopping HAProxy pod may be killed before it has drained. Its preStop sleep and haproxy.drain.maxWait take {{ $needed }} s.
Raise haproxy.gracePeriodSeconds above that.
{{- end }}
{{- end }}
{{- with and (not .Values.ingressClass.shared) (include "haptic.sharedClasses" .) }}

WARNING: This release and another serve each other's routes. See "A second release" in docs/guides/install.md.
{{- . }}
{{- end }}
{{- with (.haptic.context.gateway).service }}
{{- if and .enabled (not $service) (not (.spec).type) (eq (($values.service.spec).type | default $values.service.type) "LoadBalancer") }}

WARNING: haproxy.service is disabled, but each Gateway still gets a load balancer, which may be public.
To prevent that, set haproxy.service.type=ClusterIP or controller.config.templatingSettings.extraContext.gateway.service.enabled=false.
{{- end }}
{{- end }}
{{- if not .Values.config.create }}

Provide the HAProxyTemplateConfig {{ $config }} with this podSelector.matchLabels:
  {{ include "haptic.selector" (list . "loadbalancer") | fromYaml | toJson }}
{{- end }}
{{ end -}}
