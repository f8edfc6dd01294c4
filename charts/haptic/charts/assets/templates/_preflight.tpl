{{/*
The objects for a preflight Job that cannot read the stored release, as JSON. Where Helm stores the hooks, a bundled library is
only a reference to the image's files, which src/cli/preflight/bundled-references.ts resolves.
*/}}
{{- define "haptic.preflightObjects" -}}
{{- $usesImage := and (include "haptic.seesCluster" .) (not .Values.preRolloutValidation.copyLibraries) -}}
{{- $objects := list -}}
{{- range $object := .haptic.objects -}}
  {{- with and $usesImage (get $.haptic.bundled .metadata.name) -}}
    {{- $object = set (omit $object "spec") "spec" (dict "revision" $object.spec.revision "bundled" .) -}}
  {{- end -}}
  {{- $objects = append $objects $object -}}
{{- end -}}
{{- range .Values.extraObjects -}}
  {{- range regexSplit "(?m)^---$" (include "haptic.extraObject" (list $ .)) -1 -}}
    {{- $object := fromYaml . -}}
    {{- if eq (toString $object.kind) "HAProxyTemplateLibrary" }}{{ $objects = append $objects $object }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- toRawJson $objects -}}
{{- end -}}

{{/* (list REFERENCE SPEC VALUES PATH): adds the paths that nulls in VALUES remove from SPEC to REFERENCE.omit. */}}
{{- define "haptic.recordNulls" -}}
{{- $reference := first . -}}
{{- $spec := index . 1 -}}
{{- range $key, $value := index . 2 -}}
  {{- if and (kindIs "invalid" $value) (hasKey $spec $key) -}}
    {{- $_ := set $reference "omit" (append $reference.omit (append (last $) $key)) -}}
  {{- else if and (kindIs "map" $value) (kindIs "map" (get $spec $key)) -}}
    {{- include "haptic.recordNulls" (list $reference (get $spec $key) $value (append (last $) $key)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
