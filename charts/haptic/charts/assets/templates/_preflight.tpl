{{/*
The objects for a preflight Job that cannot read the stored release, as JSON. Where Helm stores the hooks, a bundled library is
only a reference to the image's files, which src/cli/preflight/bundled-references.ts resolves.

The Job tests exactly what Helm will apply, also from a forked chart, so the image needs no Helm and the Job no
permission. It mounts the release's Secret, which Helm writes before it runs a hook, and whose format is the same in
Helm 3 and 4. Hook ConfigMaps carry copies of these objects where there is no such Secret: with `helm template`, and on
an upgrade whose previous revision is not in the release's namespace. A first install cannot tell where Helm stores it,
so its Job succeeds without checking if the Secret is missing.

On such an upgrade Helm stores the hooks too, so a bundled library is passed as its name, the checksum of its files and
the paths that the values remove. The Job rebuilds it from the image, and fails if the checksum differs.

Rejected alternatives:
- Always pass copies: the bundled libraries would be stored twice, which leaves too little room in the Secret.
- Always pass only the revisions and load the libraries from the image: a forked chart could not be checked.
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
