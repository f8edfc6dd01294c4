{{/* An oversized object would fail an upgrade halfway. */}}
{{- define "haptic.checkSizes" -}}
{{- $limits := .Values.sizeLimits -}}
{{- range .haptic.objects -}}
  {{- $size := len (toRawJson .) -}}
  {{- if and $limits.object (gt $size (int $limits.object)) -}}
    {{- fail (printf "%s %s has %d bytes, more than sizeLimits.object (%d). Move templates or tests into your own HAProxyTemplateLibrary and list it in libraryRefs." .kind .metadata.name $size (int $limits.object)) -}}
  {{- end -}}
{{- end -}}
{{- $estimate := include "haptic.releaseSize" . | int -}}
{{- if and $limits.release (gt $estimate (int $limits.release)) -}}
  {{- $copies := ternary " Or disable preRolloutValidation: it needs a second copy of your templates, because Helm does not store this release in a Secret of its namespace." "" (not (empty (include "haptic.storesCopies" .))) -}}
  {{- fail (printf "The release needs about %d bytes, more than sizeLimits.release (%d). Disable unused libraries or their tests, or keep large templates in a HAProxyTemplateLibrary outside the release.%s" $estimate (int $limits.release) $copies) -}}
{{- end -}}
{{- end -}}

{{/*
Helm stores the chart (without its subcharts), the values, the manifest and the hooks in one Secret, gzipped and in base64. Templates cannot
compress, so the size is estimated. test/cluster/chart/size.test.ts compares the result with real releases.
*/}}
{{- define "haptic.releaseSize" -}}
{{- /* The chart's templates, default values and schema, and the workloads of all features. */ -}}
{{- $size := 42000 -}}
{{- if .haptic.trial }}{{ $size = add $size 3000 }}{{ end -}}
{{- range .Files }}{{ $size = addf $size (mulf (len .) 0.33) }}{{ end -}}
{{- $objects := .haptic.objects -}}
{{- if include "haptic.storesCopies" . }}{{ $objects = concat $objects (include "haptic.preflightObjects" . | fromJsonArray) }}{{ end -}}
{{- range $objects -}}
  {{- if eq .kind "HAProxyTemplateLibrary" -}}
    {{- $size = addf $size (mulf (len (toRawJson .)) 0.327) -}}
  {{- else -}}
    {{- $size = addf $size (include "haptic.storedSize" .) -}}
  {{- end -}}
{{- end -}}
{{- addf $size (include "haptic.storedSize" .Values) (include "haptic.storedSize" .Values.extraObjects) | int -}}
{{- end -}}

{{/* The stored size of a user's data. Keys, hashes and addresses compress far less than templates do. */}}
{{- define "haptic.storedSize" -}}
{{- $text := toRawJson . -}}
{{- $withoutKeys := regexReplaceAll "[A-Za-z0-9+/]{40,}" $text "" -}}
{{- $prose := regexReplaceAll "[0-9a-f.:/-]{7,}" $withoutKeys "" -}}
{{- addf (mulf (len $prose) 0.35) (mulf (sub (len $withoutKeys) (len $prose)) 0.7) (mulf (sub (len $text) (len $withoutKeys)) 1.05) | int -}}
{{- end -}}

{{/* "true" if the stored release holds the preflight Job's copies of the configuration. `helm template` stores nothing. */}}
{{- define "haptic.storesCopies" -}}
{{- if and .Values.preRolloutValidation.enabled (include "haptic.seesCluster" .) (not (include "haptic.releaseSecret" .)) }}true{{ end -}}
{{- end -}}
