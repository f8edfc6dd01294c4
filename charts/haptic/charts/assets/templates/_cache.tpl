{{/* The checked values of `cache`, or nothing if it is off. With --reuse-values from an older chart, they lack their defaults. */}}
{{- define "haptic.cacheValues" -}}
{{- if ((.Values.cache).varnish).enabled -}}
{{- $values := mustMergeOverwrite (.Subcharts.assets.Files.Get "defaults.yaml" | fromYaml).cache (deepCopy .Values.cache) -}}
{{- $varnish := $values.varnish -}}
{{- $haproxy := .Values.haproxy -}}
{{- range concat (values $haproxy.ports) (list $haproxy.agent.port $haproxy.agent.metricsPort) -}}
  {{- if eq (int .) (int $varnish.loopbackPort) -}}
    {{- fail "cache.varnish.loopbackPort is already a port of the HAProxy pods. Use a free one." -}}
  {{- end -}}
{{- end -}}
{{- if gt (int $varnish.autoscaling.minReplicas) (int $varnish.autoscaling.maxReplicas) -}}
  {{- fail "cache.varnish.autoscaling.minReplicas is above maxReplicas. Lower it." -}}
{{- end -}}
{{- $name := printf "%s-cache" (include "haptic.fullname" .) -}}
{{- $_ := set $values "name" $name -}}
{{- $_ := set $varnish "originServiceName" ($varnish.originServiceName | default (print $name "-origin")) -}}
{{- toYaml $values -}}
{{- end -}}
{{- end -}}

{{/* The credential that HAProxy and Varnish require of each other. Takes the result of haptic.cacheValues. */}}
{{- define "haptic.cacheToken" -}}
- name: HAPTIC_CACHE_TOKEN
  valueFrom: {secretKeyRef: {name: {{ .varnish.existingSecret | default .name | quote }}, key: token}}
{{- end -}}
