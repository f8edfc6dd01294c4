{{/* Adds the enabled entries of charts/libraries/libraries.yaml to .haptic. The controller merges them. */}}
{{- define "haptic.addLibraries" -}}
{{- $catalog := (.Subcharts.libraries.Files.Get "libraries.yaml" | fromYaml).libraries -}}
{{- $switches := default dict .Values.controller.templateLibraries -}}
{{- if (.Values.sharedAddress).namespaces -}}
  {{- $switches = mustMergeOverwrite (dict "sharedAddress" (dict "enabled" true)) $switches -}}
{{- end -}}
{{- $known := list -}}
{{- $requiredBy := dict -}}
{{- $enabled := list -}}
{{- /* Requirements stand earlier in the catalog, so one backward pass finds them all. */ -}}
{{- range $library := reverse $catalog -}}
  {{- $known = prepend $known .valuesKey -}}
  {{- $dependents := get $requiredBy .name | default list -}}
  {{- if dig .valuesKey "enabled" (or .enabled $dependents) $switches -}}
    {{- $enabled = prepend $enabled . -}}
    {{- if dig .valuesKey "enabled" .enabled $switches }}{{ $dependents = append $dependents .valuesKey }}{{ end -}}
    {{- range .requires }}{{ $_ := set $requiredBy . (concat (get $requiredBy . | default list) $dependents | uniq) }}{{ end -}}
  {{- else if $dependents -}}
    {{- fail (printf "controller.templateLibraries.%s is disabled, but another library requires it. Disable %s too, or enable it." .valuesKey (join ", " $dependents)) -}}
  {{- end -}}
{{- end -}}
{{- range keys $switches -}}
  {{- if not (has . $known) -}}
    {{- fail (printf "controller.templateLibraries.%s is not a bundled library. Use one of: %s." . (join ", " $known)) -}}
  {{- end -}}
{{- end -}}
{{- $_ := set .haptic "fileOrder" (.Subcharts.assets.Files.Get "library-order.generated.yaml" | fromYamlArray) -}}
{{- range $enabled }}{{ include "haptic.addLibrary" (list $ . (dig .valuesKey "tests" true $switches)) }}{{ end -}}
{{- end -}}

{{/* (list . CATALOG_ENTRY WITH_TESTS). Reads the files as src/engine/config/bundled.ts does. */}}
{{- define "haptic.addLibrary" -}}
{{- $root := first . -}}
{{- $library := index . 1 -}}
{{- $state := $root.haptic -}}
{{- $spec := dict -}}
{{- $files := $root.Subcharts.libraries.Files -}}
{{- $checksums := "" -}}
{{- $omitted := list -}}
{{- $snippetsByFile := dict -}}
{{- range $path, $_ := $files.Glob (printf "%s/**.{lua,yaml}" $library.name) -}}
  {{- $checksums = print $checksums ($files.Get $path | sha256sum) -}}
  {{- /* Comments would fill Helm's release Secret. Their lines stay, so that positions in errors match the files. */ -}}
  {{- if hasSuffix ".lua" $path -}}
    {{- $script := regexReplaceAll "(?m)^ *--( .*)?$" ($files.Get $path) "" -}}
    {{- $_ := mustMergeOverwrite $spec (dict "templateSnippets" (dict (base $path) (dict "template" $script))) -}}
    {{- $_ := set $snippetsByFile $path (list (base $path)) -}}
  {{- else -}}
    {{- $fragment := $files.Get $path | fromYaml -}}
    {{- with $fragment.Error }}{{ fail (printf "%s: %s" $path .) }}{{ end -}}
    {{- range keys $fragment }}{{ if hasPrefix "_" . }}{{ $_ := unset $fragment . }}{{ end }}{{ end -}}
    {{- range $fragment.templateSnippets -}}
      {{- if .template }}{{ $_ := set . "template" (include "haptic.compactTemplate" .template) }}{{ end -}}
    {{- end -}}
    {{- if $fragment.requires -}}
      {{- range $entry := concat (values (default dict $fragment.templateSnippets)) (values (default dict $fragment.validationTests)) -}}
        {{- if or $entry.requires (not (hasKey $entry "requires")) -}}
          {{- $_ := set $entry "requires" (concat $fragment.requires (default list $entry.requires) | uniq) -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
    {{- with $fragment.templateSnippets }}{{ $_ := set $snippetsByFile $path (keys . | sortAlpha) }}{{ end -}}
    {{- $_ := mustMergeOverwrite $spec (omit $fragment "requires") -}}
  {{- end -}}
{{- end -}}
{{- include "haptic.removeDescriptions" (dig "templatingSettings" "extraContext" dict $spec) -}}
{{- $_ := mustMergeOverwrite $state.spec (pick $spec "watchedResources") -}}
{{- $_ := set $state.spec "watchedResourcesIgnoreFields" (concat (default list $state.spec.watchedResourcesIgnoreFields) (default list $spec.watchedResourcesIgnoreFields)) -}}
{{- $spec = omit $spec "watchedResources" "watchedResourcesIgnoreFields" -}}
{{- if not (last .) }}{{ $_ := unset $spec "validationTests" }}{{ $omitted = append $omitted (list "validationTests") }}{{ end -}}
{{- /* A library may extend an earlier one that is off, as annotations extend Gateway routes. Those parts are left out. */ -}}
{{- range $field, $entries := pick $spec "templateSnippets" "validationTests" -}}
  {{- range $name, $entry := $entries -}}
    {{- range $entry.requires }}{{ if not (hasKey $state.spec.watchedResources .) }}{{ $_ := unset $entries $name }}{{ end }}{{ end -}}
    {{- if not (hasKey $entries $name) }}{{ $omitted = append $omitted (list $field $name) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- $reference := dict "name" $library.name "checksum" (sha256sum $checksums) "omit" $omitted -}}
{{- include "haptic.recordNulls" (list $reference $spec $root.Values.controller.config list) -}}
{{- include "haptic.removeNulls" (list $spec $root.Values.controller.config) -}}
{{- $_ := mustMergeOverwrite $state.context (dig "templatingSettings" "extraContext" dict $spec | deepCopy) -}}
{{- $_ := set $spec "revision" (printf "%s-%s" $library.name (toJson $spec | sha256sum | trunc 16)) -}}
{{- $name := printf "%s-%s" (include "haptic.configName" $root) $library.name -}}
{{- $_ := set $state.spec "libraryRefs" (append (default list $state.spec.libraryRefs) (dict "name" $name "revision" $spec.revision)) -}}
{{- $_ := set $state.bundled $name $reference -}}
{{- $_ := set $state.snippets $name (include "haptic.snippetOrder" (list $root $snippetsByFile) | fromJsonArray) -}}
{{- $_ := set $state "libraries" (append $state.libraries $library.name) -}}
{{- $_ := set $state "rules" (concat $state.rules (default list $library.rbac)) -}}
{{- include "haptic.addObject" (list $root "HAProxyTemplateLibrary" $name $spec) -}}
{{- end -}}

{{/* A template without the text of its comments and the indentation of its code blocks. */}}
{{- define "haptic.compactTemplate" -}}
{{- $text := regexReplaceAll "(?m)^ *// .*$" . "" -}}
{{- $parts := regexReplaceAll "(?m)^( *)\\{# [^#\\n]* #\\}$" $text "${1}{##}" | splitList "{%%" -}}
{{- first $parts -}}
{{- range rest $parts -}}
  {{- $block := splitn "%%}" 2 . -}}
  {{- print "{%%" (regexReplaceAll "\n +" $block._0 "\n") "%%}" $block._1 -}}
{{- end -}}
{{- end -}}

{{/* Removes the texts of a library's extraContext that only the manual and the commands show. Those read the libraries' files. */}}
{{- define "haptic.removeDescriptions" -}}
{{- range pick . "annotationSettings" "routeFeatures" "routeSteps" -}}
  {{- range . }}{{ $_ := unset (unset . "doc") "defaultDoc" }}{{ end -}}
{{- end -}}
{{- range .annotationDialects -}}
  {{- range .annotations }}{{ if and . (eq (toString .status) "different") }}{{ $_ := unset . "note" }}{{ end }}{{ end -}}
{{- end -}}
{{- end -}}
