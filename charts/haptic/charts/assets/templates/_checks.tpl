{{/* A duration of the schema's form (1m30s) in seconds. */}}
{{- define "haptic.seconds" -}}
{{- $units := dict "ms" 0.001 "s" 1.0 "m" 60.0 "h" 3600.0 -}}
{{- $sum := 0.0 -}}
{{- range regexFindAll "[0-9.]+(ms|s|m|h)" . -1 -}}
{{- $sum = addf $sum (mulf (regexFind "[0-9.]+" . | float64) (get $units (regexFind "[a-z]+" .))) -}}
{{- end -}}
{{- $sum -}}
{{- end -}}

{{/* Rejects combinations of values, which the schema cannot express. */}}
{{- define "haptic.checks" -}}
{{- $controller := .Values.controller -}}
{{- /* The schema still allows the key, because `helm upgrade --reuse-values` keeps the empty default of 0.7.0. */ -}}
{{- if .Values.config.spec -}}
{{- fail "config.spec is no longer supported. Move its content to controller.config, where snippets have other names: see \"Move from config.spec to controller.config\" in docs/guides/upgrade.md. Do that upgrade without --reuse-values, which keeps the key." -}}
{{- end -}}
{{- if and (or $controller.config $controller.templateLibraries) (not .Values.config.create) -}}
{{- fail "controller.config and controller.templateLibraries have no effect with config.create=false. Remove one or the other." -}}
{{- end -}}
{{- range $name, $switch := $controller.templateLibraries -}}
{{- if dig "podReadinessGate" "enabled" false (default dict $switch) -}}
{{- fail (printf "controller.templateLibraries.%s.podReadinessGate is not supported. Remove it and the readiness gate haproxy-haptic.org/load-balancer-ready of your pods, and set minReadySeconds on their Deployments." $name) -}}
{{- end -}}
{{- end -}}
{{- if and $controller.webhook.caBundle ($controller.webhook.certManager).enabled -}}
{{- fail "controller.webhook.caBundle and controller.webhook.certManager.enabled exclude each other. Remove one." -}}
{{- end -}}
{{- $haproxy := .Values.haproxy -}}
{{- $budget := $haproxy.podDisruptionBudget -}}
{{- if and $budget.enabled (kindIs "invalid" $budget.minAvailable) (kindIs "invalid" $budget.maxUnavailable) -}}
{{- fail "haproxy.podDisruptionBudget: minAvailable and maxUnavailable are both null: set one" -}}
{{- end -}}
{{- $scales := $haproxy.autoscaling -}}
{{- if $scales.enabled -}}
{{- if ne $haproxy.kind "Deployment" -}}
{{- fail (printf "haproxy.autoscaling is for a Deployment, and haproxy.kind is %s: choose one" $haproxy.kind) -}}
{{- end -}}
{{- if gt (int $scales.minReplicas) (int $scales.maxReplicas) -}}
{{- fail (printf "haproxy.autoscaling.minReplicas is %d and maxReplicas %d: lower the first or raise the second" (int $scales.minReplicas) (int $scales.maxReplicas)) -}}
{{- end -}}
{{- if and (kindIs "invalid" $scales.targetCPUUtilization) (not $scales.metrics) -}}
{{- fail "haproxy.autoscaling: targetCPUUtilization is null and metrics empty: set one" -}}
{{- end -}}
{{- end -}}
{{- $interval := $haproxy.agent.reloadInterval -}}
{{- if gt (include "haptic.seconds" $interval | float64) 60.0 -}}
{{- fail (printf "haproxy.agent.reloadInterval is %s: the agent takes 60s at most" $interval) -}}
{{- end -}}
{{- $wait := $haproxy.drain.maxWait -}}
{{- if gt (include "haptic.seconds" $wait | float64) (float64 $haproxy.gracePeriodSeconds) -}}
{{- fail (printf "haproxy.drain.maxWait is %s and haproxy.gracePeriodSeconds %d: the pod would be killed while it waits; raise the second or lower the first" $wait (int $haproxy.gracePeriodSeconds)) -}}
{{- end -}}
{{- $ports := dict "haproxy.ports.http" $haproxy.ports.http "haproxy.ports.https" $haproxy.ports.https "haproxy.ports.status" $haproxy.ports.status "haproxy.agent.port" $haproxy.agent.port "haproxy.agent.metricsPort" $haproxy.agent.metricsPort -}}
{{- with .haptic.telemetry -}}
{{- $_ := merge $ports (dict "haproxy.telemetry.port" .port "haproxy.telemetry.metricsPort" .metricsPort) -}}
{{- end -}}
{{- with $haproxy.ports.offload }}{{ $_ := set $ports "haproxy.ports.offload" . }}{{ end -}}
{{- with .haptic.signIn }}{{ $_ := set $ports "signIn.metricsPort" .metricsPort }}{{ end -}}
{{- include "haptic.checkPorts" $ports -}}
{{- include "haptic.checkPorts" (dict "controller.healthPort" $controller.healthPort "controller.metricsPort" $controller.metricsPort "controller.webhook.port" (ternary $controller.webhook.port 0 $controller.webhook.enabled)) -}}
{{- end -}}

{{/* The ports of one pod, by the name of their value. */}}
{{- define "haptic.checkPorts" -}}
{{- $names := dict -}}
{{- range $name, $port := . -}}
{{- $key := toString (int $port) -}}
{{- with get $names $key -}}
{{- fail (printf "%s and %s are both %s in the same pod. Choose another port." . $name $key) -}}
{{- end -}}
{{- $_ := set $names $key $name -}}
{{- end -}}
{{- end -}}
