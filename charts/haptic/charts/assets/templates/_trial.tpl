{{/* Sets .haptic.trial to the values of `trial` if it is on. With --reuse-values from an older chart, they lack their defaults. */}}
{{- define "haptic.initTrial" -}}
{{- if (.Values.trial).enabled -}}
  {{- if not (and .Values.preRolloutValidation.enabled .Values.config.create .Values.rbac.create) -}}
    {{- fail "trial.enabled needs preRolloutValidation.enabled, config.create and rbac.create. Enable them, or set trial.enabled=false." -}}
  {{- end -}}
  {{- $defaults := (.Subcharts.assets.Files.Get "defaults.yaml" | fromYaml).trial -}}
  {{- $_ := set .haptic "trial" (mustMergeOverwrite $defaults .Values.trial) -}}
  {{- if lt (include "haptic.seconds" .haptic.trial.duration | float64) 1.0 -}}
    {{- fail (printf "trial.duration is %s, but must be at least 1s. To skip a trial, set trial.enabled=false." .haptic.trial.duration) -}}
  {{- end -}}
  {{- /* The status 0 stands for an unfinished response. */ -}}
  {{- range $index, $answer := .haptic.trial.expect -}}
    {{- if not (regexMatch "^(0|[0-9]{3})$" (int $answer.status | toString)) -}}
      {{- fail (printf "trial.expect[%d].status is %d, which no answer has. Use an HTTP status, such as 403." $index (int $answer.status)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* The label by which Varnish's origin Service leaves out a trial pod, whose responses must not be stored. */}}
{{- define "haptic.cacheOriginLabel" -}}
{{- if and .haptic.trial ((.Values.cache).varnish).enabled }}haproxy-haptic.org/cache-origin: "true"{{ end -}}
{{- end -}}

{{- define "haptic.haproxyPodTemplate" -}}
{{- (include "haptic.manifests.haproxy.workload" . | fromYaml).spec.template | toJson -}}
{{- end -}}

{{/* A ReleaseSummary of src/toolkit/trial/plan.ts, as JSON. Releases of different versions compare the keys of `needs`, so keep them. */}}
{{- define "haptic.trialSummary" -}}
{{- $context := .haptic.context -}}
{{- $haproxy := .Values.haproxy -}}
{{- /* The Services would send connections to a port that the trial pod does not bind, and no count would show it. */ -}}
{{- $ports := list $haproxy.ports $haproxy.agent.port $context.ports (include "haptic.proxyPorts" .) ($context.proxyProtocol).enabled
  ($context.http3).enabled ($context.gateway).podPorts ($context.traefik).entryPoints (has "gateway" .haptic.libraries) (has "ssl" .haptic.libraries) -}}
{{- $needs := dict
  "the pods' ports" $ports
  "the agents' certificates" (list (include "haptic.controllerSecret" .) (include "haptic.agentSecret" .) (include "haptic.controllerTlsName" .) (include "haptic.agentTlsName" .))
  "the default certificate's Secret" $context.defaultCertificate -}}
{{- if ((.Values.cache).varnish).enabled }}{{ $_ := set $needs "the shared cache" ($context.sharedCache).service }}{{ end -}}
{{- if include "haptic.hasManagedStore" . -}}
  {{- $store := (include "haptic.rateLimitValues" . | fromYaml).managedStore -}}
  {{- $_ := set $needs "the store of shared rate limits" (list $store.port $store.sentinel.port) -}}
{{- end -}}
{{- range $name, $value := $needs }}{{ $_ := set $needs $name (toJson $value | sha256sum | trunc 8) }}{{ end -}}
{{- $inputs := list .haptic.spec .haptic.controllerRevision .Values.extraObjects (include "haptic.haproxyPodTemplate" .) -}}
{{- dict "digest" (toJson $inputs | sha256sum | trunc 16) "needs" $needs | toJson -}}
{{- end -}}

{{/* (list . LIMIT_SECONDS): a TrialPlan of src/toolkit/trial/plan.ts, as JSON. */}}
{{- define "haptic.trialPlan" -}}
{{- $root := first . -}}
{{- $trial := $root.haptic.trial -}}
{{- $haproxy := $root.Values.haproxy -}}
{{- $pod := include "haptic.haproxyPodTemplate" $root | fromJson -}}
{{- range keys (include "haptic.cacheOriginLabel" $root | fromYaml) }}{{ $_ := unset $pod.metadata.labels . }}{{ end -}}
{{- /* Without its Job, the agent stops HAProxy, and the pod ends. If that fails too, the kubelet ends it. */ -}}
{{- $_ := merge $pod.spec (dict "restartPolicy" "Never" "activeDeadlineSeconds" (last .)) -}}
{{- $obstacle := "" -}}
{{- range concat $pod.spec.initContainers $pod.spec.containers -}}
  {{- if eq .name "agent" }}{{ $_ := set . "args" (append .args "--controller-timeout=30s") }}{{ end -}}
  {{- range .ports }}{{ if or .hostPort $pod.spec.hostNetwork }}{{ $obstacle = "its pods use their nodes' ports" }}{{ end }}{{ end -}}
{{- end -}}
{{- if eq $haproxy.kind "DaemonSet" }}{{ $obstacle = "its pods belong to a DaemonSet" }}{{ end -}}
{{- /* Reads go past the shared cache. Writes still purge it, or the other pods would serve outdated entries. */ -}}
{{- $snippets := dict -}}
{{- if (($root.Values.cache).varnish).enabled -}}
  {{- $_ := set $snippets "frontend-filters-994-trial" (dict "template" "    http-request unset-var(txn.cache_step) if METH_GET\n") -}}
{{- end -}}
{{- merge (pick $trial "minRequests" "whenInconclusive" "expect" "attempt") (dict
  "release" (include "haptic.trialSummary" $root | fromJson) "pod" $pod "obstacle" $obstacle "snippets" $snippets
  "durationSeconds" (include "haptic.seconds" $trial.duration | float64) "gracePeriodSeconds" $haproxy.gracePeriodSeconds) | toJson -}}
{{- end -}}

{{/* The rules of a role without their write verbs, as JSON. */}}
{{- define "haptic.readingRules" -}}
{{- $rules := list -}}
{{- range $rule := . -}}
  {{- $verbs := list -}}
  {{- range list "get" "list" "watch" }}{{ if or (has . $rule.verbs) (has "*" $rule.verbs) }}{{ $verbs = append $verbs . }}{{ end }}{{ end -}}
  {{- if $verbs }}{{ $rules = append $rules (set (omit $rule "verbs") "verbs" $verbs) }}{{ end -}}
{{- end -}}
{{- uniq $rules | toJson -}}
{{- end -}}
