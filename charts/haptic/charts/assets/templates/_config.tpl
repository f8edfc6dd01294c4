{{/*
Every template starts with this. It computes .haptic once:
  objects    the HAProxyTemplateLibraries and the HAProxyTemplateConfig
  libraries  names of the enabled libraries
  bundled    by object name, how the preflight Job rebuilds a library from its image
  snippets   by object name, a library's snippet names in the order of its manifest
  fileOrder  the libraries' files, with similar ones together
  spec       the HAProxyTemplateConfig's spec
  context    the effective extraContext
  rules      ClusterRole rules that follow from the above
  roles      Role rules by namespace, for resources that are not watched everywhere
  webhook    webhook rules; empty if there is no webhook
  telemetry  the values of the telemetry sidecar; empty if it is off
  signIn     the same for the sign-in sidecar
  trial      the values of `trial`; empty if it is off
  services   the values of HAProxy's Services
*/}}
{{- define "haptic.init" -}}
{{- if not .haptic -}}
  {{- $_ := set . "haptic" (dict "objects" list "libraries" list "bundled" dict "snippets" dict "spec" dict "context" dict "rules" list "webhook" list) -}}
  {{- include "haptic.fillDefaults" . -}}
  {{- include "haptic.moveWebhookPort" . -}}
  {{- include "haptic.initTelemetry" . -}}
  {{- include "haptic.initSignIn" . -}}
  {{- include "haptic.initTrial" . -}}
  {{- include "haptic.initServices" . -}}
  {{- include "haptic.checks" . -}}
  {{- $_ := set .haptic "controllerRevision" (include "haptic.controllerRevision" .) -}}
  {{- if .Values.config.create -}}
    {{- include "haptic.buildConfig" . -}}
    {{- include "haptic.checkSignIn" . -}}
    {{- include "haptic.checkOffload" . -}}
    {{- include "haptic.checkSizes" . -}}
    {{- include "haptic.checkClasses" . -}}
  {{- end -}}
  {{- $webhook := .Values.controller.webhook -}}
  {{- $_ := set .haptic "webhook" (ternary (concat .haptic.webhook (default list $webhook.extraRules)) list $webhook.enabled) -}}
{{- end -}}
{{- end -}}

{{/* The webhook's default port yields to the health and metrics ports. Its Service finds it by name. */}}
{{- define "haptic.moveWebhookPort" -}}
{{- $controller := .Values.controller -}}
{{- if eq (int $controller.webhook.port) 9443 -}}
  {{- $free := without (list 9443 9444 9445) (int $controller.healthPort) (int $controller.metricsPort) -}}
  {{- $_ := set $controller.webhook "port" (first $free) -}}
{{- end -}}
{{- end -}}

{{/* `helm upgrade --reuse-values` keeps an older chart's defaults, which lack newer keys. */}}
{{- define "haptic.fillDefaults" -}}
{{- if not .Values.sizeLimits -}}
  {{- range $key, $default := .Subcharts.assets.Files.Get "defaults.yaml" | fromYaml -}}
    {{- if not (hasKey $.Values $key) -}}
      {{- $_ := set $.Values $key $default -}}
    {{- else if has $key (list "controller" "haproxy" "ingressClass" "monitoring") -}}
      {{- range $inner, $value := omit $default "resources" -}}
        {{- if not (hasKey (get $.Values $key) $inner) }}{{ $_ := set (get $.Values $key) $inner $value }}{{ end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* (list TARGET OVERLAY): removes the keys of TARGET that are null in OVERLAY. */}}
{{- define "haptic.removeNulls" -}}
{{- $target := first . -}}
{{- range $key, $value := last . -}}
  {{- if kindIs "invalid" $value -}}
    {{- $_ := unset $target $key -}}
  {{- else if and (kindIs "map" $value) (kindIs "map" (get $target $key)) -}}
    {{- include "haptic.removeNulls" (list (get $target $key) $value) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* A Kubernetes quantity in bytes. */}}
{{- define "haptic.bytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- mulf (trimSuffix $unit (toString .)) (get $units $unit) | int64 -}}
{{- end -}}

{{/* (list KEY SIZE RESOURCES): a warning if a size of Varnish or Valkey, such as 1g or 96mb, does not fit its container. */}}
{{- define "haptic.memoryWarning" -}}
{{- $size := index . 1 -}}
{{- $limit := ((last .).limits).memory -}}
{{- $room := include "haptic.bytes" ($limit | default 0) | int64 -}}
{{- $bytes := include "haptic.bytes" (print (upper $size | trimSuffix "B") "i") | int64 -}}
{{- if and $room (ge $bytes $room) }}

WARNING: {{ first . }} is {{ $size }}, but the container's memory limit is {{ $limit }}, so it is killed before it is full.
Set resources.limits.memory beside that value to twice the size, or lower the size.
{{- end -}}
{{- end -}}

{{/* HAProxy ignores a CPU quota. More than 64 threads would need thread groups. 0 leaves the choice to HAProxy. */}}
{{- define "haptic.threads" -}}
{{- $limit := dig "resources" "limits" "cpu" "" .Values.haproxy | default 0 | toString -}}
{{- $cores := divf (trimSuffix "m" $limit) (ternary 1000 1 (hasSuffix "m" $limit)) -}}
{{- $setting := dig "templatingSettings" "extraContext" "threads" 0 (.Values.controller.config | default dict) -}}
{{- $setting | int | default .Values.haproxy.threads | int | default (ceil $cores | int | min 64) -}}
{{- end -}}

{{- define "haptic.maxconn" -}}
{{- $bytes := include "haptic.bytes" (dig "resources" "limits" "memory" "" .Values.haproxy | default "1Gi") -}}
{{- /* A thread needs 2 MiB for its Lua state and free buffers, and as much in an old worker. */ -}}
{{- $threads := include "haptic.threads" . -}}
{{- $bytes = sub $bytes (mul $threads 4194304) -}}
{{- if and .Values.haproxy.threads (le $bytes 0) -}}
{{- fail (printf "haproxy.threads: %s threads of 4 MiB each leave no memory for connections. Lower it, or raise haproxy.resources.limits.memory." $threads) -}}
{{- end -}}
{{- /* A busy TLS connection needs two buffers and 32 KiB. The other half is for old workers and internal hops. */ -}}
{{- $buffer := dig "templatingSettings" "extraContext" "buffers" "size" 32768 (.Values.controller.config | default dict) -}}
{{- $each := mul 2 (add (mul 2 (int $buffer)) 32768) -}}
{{- /* The upper bound keeps HAProxy below the usual open-file limit of 524,288, with one internal hop. */ -}}
{{- .Values.haproxy.maxconn | int | default (divf $bytes $each | int | max 256 | min 100000) -}}
{{- end -}}

{{/* The idle clients that fit beside maxconn stalled downloads. A limit that the user has set stays exact. */}}
{{- define "haptic.spareConnections" -}}
{{- $context := dig "templatingSettings" "extraContext" dict (.Values.controller.config | default dict) -}}
{{- $limitsRequests := lt (($context.budgets).backendShare | int) 100 -}}
{{- if and $limitsRequests (not .Values.haproxy.maxconn) (not $context.maxconn) -}}
{{- $maxconn := include "haptic.maxconn" . -}}
{{- min (div (mul $maxconn 3) 5) (sub 100000 $maxconn) -}}
{{- end -}}
{{- end -}}

{{/* The part of the spec that follows from other values. */}}
{{- define "haptic.releaseSpec" -}}
{{- $haproxy := .Values.haproxy -}}
podSelector:
  matchLabels:
    {{- include "haptic.selector" (list . "loadbalancer") | nindent 4 }}
controller:
  leaderElection: {leaseName: {{ include "haptic.fullname" . | quote }}}
dataplane: {port: {{ int $haproxy.agent.port }}}
{{- if has "node-addresses" .haptic.libraries }}
watchedResources:
  loadBalancerPods: {namespaces: [{{ quote .Release.Namespace }}]}
{{- end }}
{{- if include "haptic.hasManagedStore" . }}
k8sResources:
  rate-limit-store: {{ include "haptic.valkeyResource" . }}
{{- end }}
templatingSettings:
  extraContext:
    controllerNamespace: {{ quote .Release.Namespace }}
    publishService: {{ (first .haptic.services).name | default (include "haptic.fullname" .) | quote }}
    defaultCertificate: {namespace: {{ quote .Release.Namespace }}, name: {{ include "haptic.defaultCertificate" . | quote }}}
    ingressController: {{ quote .Values.ingressClass.controller }}
    {{- if .haptic.libraries }}
    settingsPath: controller.config.templatingSettings.extraContext
    classCheck:
      enabled: {{ not .Values.ingressClass.shared }}
      ingressClass: {{ ternary .Values.ingressClass.name "" .Values.ingressClass.create | quote }}
    {{- end }}
    classlessIngresses: {{ .Values.ingressClass.classless }}
    maxconn: {{ include "haptic.maxconn" . }}
    {{- with and .haptic.libraries (include "haptic.spareConnections" . | int) }}
    spareConnections: {{ . }}
    {{- end }}
    {{- with include "haptic.threads" . | int }}
    threads: {{ . }}
    {{- end }}
    ports: {{ toJson $haproxy.ports }}
    {{- with .haptic.telemetry }}
    telemetry: {enabled: true, port: {{ int .port }}}
    {{- end }}
    {{- if ((.Values.rateLimit).shared).enabled }}
    sharedRateLimit: {{ pick (include "haptic.rateLimitValues" . | fromYaml) "enabled" "failClosed" "timeoutMs" | toJson }}
    {{- end }}
    {{- with .haptic.signIn }}
    ssoAuth: {{ pick . "enabled" "allowedIssuers" (ternary "" "cookieDomains" (empty .cookieDomains)) | toJson }}
    {{- end }}
    {{- with include "haptic.cacheValues" . | fromYaml }}
    sharedCache: {{ merge (dict "enabled" true "service" .name "originPort" .varnish.loopbackPort) .haproxy | toJson }}
    {{- end }}
    publicPorts:
      {{- include "haptic.publicPorts" . | indent 6 }}
    {{- if has "gateway" .haptic.libraries }}
    {{- $controller := .Values.ingressClass.controller }}
    {{- if eq $controller "haproxy-haptic.org/ingress" }}{{ $controller = "haproxy-haptic.org/controller" }}{{ end }}
    gatewayClass:
      enabled: {{ .Values.gatewayClass.enabled }}
      name: {{ .Values.gatewayClass.name | default .Values.ingressClass.name | quote }}
      controllerName: {{ .Values.gatewayClass.controllerName | default $controller | quote }}
    {{- if has "shared-address" .haptic.libraries }}
    {{- $class := .Values.gatewayClass.name | default .Values.ingressClass.name }}
    {{- $sharedClass := (.Values.sharedAddress).className | default (print $class "-shared") }}
    {{- if eq $class $sharedClass }}{{ fail "sharedAddress.className is the name of the release's other GatewayClass. Choose another." }}{{ end }}
    sharedAddress:
      className: {{ quote $sharedClass }}
      namespaces: {{ (.Values.sharedAddress).namespaces | default list | toJson }}
    {{- end }}
    {{- end }}
    {{- if has "kubernetes-backends" .haptic.libraries }}
    gateway:
      sidecarPorts:
        agent: {{ int $haproxy.agent.port }}
        agentMetrics: {{ int $haproxy.agent.metricsPort }}
        {{- with .haptic.telemetry }}
        telemetry: {{ int .port }}
        telemetryMetrics: {{ int .metricsPort }}
        {{- end }}
        {{- with .haptic.signIn }}
        signInMetrics: {{ int .metricsPort }}
        {{- end }}
    {{- end }}
{{- if and (has "ingress" .haptic.libraries) .haptic.spec.watchedResources.ingressClasses }}
{{- if or (ne .Values.ingressClass.name "haptic") (ne .Values.ingressClass.controller "haproxy-haptic.org/ingress") }}
validationTests:
  _global:
    assertions: []
    fixtures:
      ingressClasses:
        - metadata: {name: {{ quote .Values.ingressClass.name }}}
          spec: {controller: {{ quote .Values.ingressClass.controller }}}
{{- end }}
{{- end }}
{{- end -}}

{{/* The additional PROXY protocol ports by name, as YAML. The defaults are those of the snippet util-proxy-ports. */}}
{{- define "haptic.proxyPorts" -}}
{{- $settings := default dict .haptic.context.proxyProtocol -}}
{{- if and $settings.enabled (or $settings.httpPort $settings.httpsPort) -}}
http-proxy: {{ $settings.httpPort | default 8081 | int }}
https-proxy: {{ $settings.httpsPort | default 8444 | int }}
{{- end -}}
{{- end -}}

{{/* (list . KIND NAME SPEC) */}}
{{- define "haptic.addObject" -}}
{{- $root := first . -}}
{{- /* The bundled tests assert on the libraries' defaults. */ -}}
{{- $annotations := ternary (dict "haproxy-haptic.org/isolated-tests" "true") (dict "haproxy-haptic.org/controller-revision" $root.haptic.controllerRevision) (eq (index . 1) "HAProxyTemplateLibrary") -}}
{{- $option := "ServerSideApply=true" -}}
{{- if eq (index . 1) "HAProxyTemplateConfig" -}}
  {{- /* Under server-side apply, Argo CD cannot compare a field that the installed CRD lacks, and never syncs. Under Replace, it notices a removed field only by the checksum. */ -}}
  {{- $option = "Replace=true" -}}
  {{- $_ := set $annotations "checksum/spec" (last . | toJson | sha256sum | trunc 16) -}}
{{- end -}}
{{- $annotations = merge $annotations (include "haptic.largeObjectAnnotations" (list $root $option) | fromYaml) -}}
{{- $metadata := include "haptic.metadata" (list $root (index . 2) "configuration" (dict "annotations" $annotations)) | fromYaml -}}
{{- $object := dict "apiVersion" "haproxy-haptic.org/v1alpha1" "kind" (index . 1) "metadata" $metadata "spec" (last .) -}}
{{- $_ := set $root.haptic "objects" (append $root.haptic.objects $object) -}}
{{- end -}}

{{- define "haptic.buildConfig" -}}
{{- $spec := .haptic.spec -}}
{{- $own := .Values.controller.config | default dict -}}
{{- include "haptic.addLibraries" . -}}
{{- $references := concat (default list $spec.libraryRefs) (default list $own.libraryRefs) -}}
{{- $_ := mustMergeOverwrite $spec (include "haptic.releaseSpec" . | fromYaml) (deepCopy $own) -}}
{{- include "haptic.removeNulls" (list $spec $own) -}}
{{- with $references }}{{ $_ := set $spec "libraryRefs" . }}{{ end -}}
{{- $settings := default dict $spec.templatingSettings -}}
{{- $context := default dict $settings.extraContext -}}
{{- $_ := mustMergeOverwrite .haptic.context (deepCopy $context) -}}
{{- include "haptic.limitNamespaces" . -}}
{{- include "haptic.addWatchRules" . -}}
{{- include "haptic.addCleanupRules" . -}}
{{- include "haptic.splitRules" . -}}
{{- include "haptic.configureGatewayServices" . -}}
{{- include "haptic.configureSpoa" . -}}
{{- include "haptic.addObject" (list . "HAProxyTemplateConfig" (include "haptic.configName" .) $spec) -}}
{{- end -}}

{{/* RBAC and webhook rules of the watched resources. */}}
{{- define "haptic.addWatchRules" -}}
{{- $rules := .haptic.rules -}}
{{- $webhook := list -}}
{{- range $alias, $watched := .haptic.spec.watchedResources -}}
  {{- if not (and $watched.resources (or $watched.apiVersion $watched.apiVersions)) -}}
    {{- fail (printf "watchedResources.%s needs resources and apiVersion (or apiVersions). Add them, or enable the library that defines it." $alias) -}}
  {{- end -}}
  {{- range default (list $watched.apiVersion) $watched.apiVersions -}}
    {{- $groups := list (ternary (dir .) "" (contains "/" .)) -}}
    {{- $resources := list $watched.resources -}}
    {{- $rules = append $rules (dict "apiGroups" $groups "resources" $resources "verbs" (list "get" "list" "watch")) -}}
    {{- if $watched.statusPatch -}}
      {{- $rules = append $rules (dict "apiGroups" $groups "resources" (list (print $watched.resources "/status")) "verbs" (list "patch")) -}}
    {{- end -}}
    {{- if $watched.enableValidationWebhook -}}
      {{- $webhook = append $webhook (dict "apiGroups" $groups "apiVersions" (list (base .)) "resources" $resources "operations" (list "CREATE" "UPDATE") "scope" "*") -}}
    {{- end -}}
  {{- end -}}
  {{- /* Only the chart knows this key. */ -}}
  {{- $_ := unset $watched "statusPatch" -}}
{{- end -}}
{{- $_ := set .haptic "rules" (uniq $rules) -}}
{{- $_ := set .haptic "webhook" (uniq $webhook) -}}
{{- end -}}
