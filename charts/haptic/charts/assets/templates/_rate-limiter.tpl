{{/* The checked values of rateLimit.shared. With --reuse-values from an older chart, they lack their defaults. */}}
{{- define "haptic.rateLimitValues" -}}
{{- $defaults := (.Subcharts.assets.Files.Get "defaults.yaml" | fromYaml).rateLimit.shared -}}
{{- $values := mustMergeOverwrite $defaults (deepCopy .Values.rateLimit.shared) -}}
{{- $store := $values.managedStore -}}
{{- if $values.externalStore.urls -}}
  {{- if not (regexMatch "^(redis|valkey)s?://([^:@/]+@)?[^@/?]+(/[0-9]*)?$" (first $values.externalStore.urls)) -}}
    {{- fail "rateLimit.shared.externalStore.urls needs the form redis://[USER@]HOST[:PORT][/DB]. Put a password in rateLimit.shared.existingSecret." -}}
  {{- end -}}
  {{- $port := regexFind ":[0-9]+(/|$)" (first $values.externalStore.urls) | trimAll ":/" | default "6379" | atoi -}}
  {{- if or (lt $port 1) (gt $port 65535) -}}
    {{- fail (printf "rateLimit.shared.externalStore.urls has the port %d. Use one from 1 to 65535." $port) -}}
  {{- end -}}
{{- else if not $store.enabled -}}
  {{- fail "rateLimit.shared has no store. Set externalStore.urls or managedStore.enabled." -}}
{{- else if ge (int $store.sentinel.quorum) (int $store.replicas) -}}
  {{- fail "rateLimit.shared.managedStore.sentinel.quorum must be below replicas, or the loss of a pod causes no failover." -}}
{{- else if eq (int $store.port) (int $store.sentinel.port) -}}
  {{- fail "rateLimit.shared.managedStore.port is also sentinel.port, and both listen in one pod. Change one." -}}
{{- end -}}
{{- $ca := $values.externalStore.ca -}}
{{- if and $ca.secretName $ca.configMapName -}}
  {{- fail "rateLimit.shared.externalStore.ca has two sources. Set secretName or configMapName." -}}
{{- else if and (or $ca.secretName $ca.configMapName) (not (regexMatch "^(redis|valkey)s:" (join "" $values.externalStore.urls))) -}}
  {{- fail "rateLimit.shared.externalStore.ca needs a store with TLS. Put a rediss:// URL in externalStore.urls." -}}
{{- end -}}
{{- toYaml $values -}}
{{- end -}}

{{/* A StatefulSet's name is limited to 52 characters. */}}
{{- define "haptic.valkeyName" -}}
{{ include "haptic.fullname" . | trunc 45 | trimSuffix "-" }}-valkey
{{- end -}}

{{/* The host names of the first three Valkey pods. Scaling up changes no other pod. */}}
{{- define "haptic.valkeyHosts" -}}
{{- $name := include "haptic.valkeyName" . -}}
{{- range until 3 }}{{ if . }} {{ end }}{{ $name }}-{{ . }}.{{ $name }}.{{ $.Release.Namespace }}.svc{{ end -}}
{{- end -}}

{{/* The volume with the external store's CA, if there is one. */}}
{{- define "haptic.storeCAVolume" -}}
{{- if ((.Values.rateLimit).shared).enabled -}}
{{- $ca := (include "haptic.rateLimitValues" . | fromYaml).externalStore.ca -}}
{{- $items := list (dict "key" $ca.key "path" "ca.crt") | toJson -}}
{{- with $ca.secretName }}{name: store-ca, secret: {secretName: {{ quote . }}, items: {{ $items }}}}{{ end -}}
{{- with $ca.configMapName }}{name: store-ca, configMap: {name: {{ quote . }}, items: {{ $items }}}}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The args, env and volumeMounts with which a sidecar reaches the store, if there is one. */}}
{{- define "haptic.storeClient" -}}
{{- $args := list }}{{ $env := list }}{{ $mounts := list -}}
{{- if ((.Values.rateLimit).shared).enabled -}}
  {{- $values := include "haptic.rateLimitValues" . | fromYaml -}}
  {{- $secret := $values.existingSecret -}}
  {{- if include "haptic.storeCAVolume" . -}}
    {{- $args = list "--store-ca-file=/etc/haptic/store-ca/ca.crt" -}}
    {{- $mounts = list (dict "name" "store-ca" "mountPath" "/etc/haptic/store-ca" "readOnly" true) -}}
  {{- end -}}
  {{- range $values.externalStore.urls -}}
    {{- $args = append $args (print "--store=" .) -}}
  {{- else -}}
    {{- $secret = $secret | default (include "haptic.valkeyName" .) -}}
    {{- range include "haptic.valkeyHosts" . | splitList " " -}}
      {{- $args = append $args (printf "--sentinel=%s:%d" . (int $values.managedStore.sentinel.port)) -}}
    {{- end -}}
  {{- end -}}
  {{- with $secret -}}
    {{- $env = list (dict "name" "HAPTIC_STORE_PASSWORD" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" "password"))) -}}
  {{- end -}}
{{- end -}}
{{- dict "args" $args "env" $env "volumeMounts" $mounts | toJson -}}
{{- end -}}

{{/* A native sidecar, so that it outlives HAProxy. It has no probe: a store outage must not take pods out of service. */}}
{{- define "haptic.rateLimiter" -}}
{{- if ((.Values.rateLimit).shared).enabled -}}
{{- $values := include "haptic.rateLimitValues" . | fromYaml -}}
{{- $store := include "haptic.storeClient" . | fromJson -}}
- name: rate-limiter
  restartPolicy: Always
  image: {{ include "haptic.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  args:
    - rate-limiter
    - --timeout={{ int $values.timeoutMs }}ms
    {{- range $store.args }}
    - {{ quote . }}
    {{- end }}
  {{- with $store.env }}
  env: {{ toJson . }}
  {{- end }}
  resources: {{ toJson $values.resources }}
  securityContext: {{ toJson .Values.haproxy.securityContext }}
  volumeMounts:
    - {name: tree, mountPath: /etc/haproxy}
    {{- range $store.volumeMounts }}
    - {{ toJson . }}
    {{- end }}
{{- end -}}
{{- end -}}
