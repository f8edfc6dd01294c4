{{/*
(list OBJECT SNIPPET_NAMES): a bundled library as YAML that compresses better than that of toYaml. Each level is indented by one
space, data is in flow style, and the snippets follow SNIPPET_NAMES. Templates stay block scalars, so that diffs and errors show their lines.
*/}}
{{- define "haptic.libraryManifest" -}}
{{- $spec := (first .).spec -}}
{{ omit (first .) "spec" | toYaml }}
spec:
{{- omit $spec "templatingSettings" "validationTests" "templateSnippets" | toYaml | nindent 1 }}
{{- range $field := list "validationTests" "templatingSettings" }}
{{- if hasKey $spec $field }}
 {{ $field }}: {{ include "haptic.flowYaml" (get $spec $field) }}
{{- end }}
{{- end }}
{{- if hasKey $spec "templateSnippets" }}
 templateSnippets:{{ if not $spec.templateSnippets }} {}{{ end }}
{{- range $name := last . }}
{{- if hasKey $spec.templateSnippets $name }}
  {{ quote $name }}:{{ include "haptic.snippetManifest" (get $spec.templateSnippets $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* A text needs toYaml if it lacks a final line break, or has trailing spaces or other characters than printable ASCII. */}}
{{- define "haptic.snippetManifest" -}}
{{- $text := default "" .template -}}
{{- if and (hasSuffix "\n" $text) (not (contains " \n" $text)) (not (regexMatch "[^\n -~]" $text)) }}
{{- range $field, $value := omit . "template" }}
   {{ $field }}: {{ include "haptic.flowYaml" $value }}
{{- end }}
   template: |1+{{ regexReplaceAll "\n(.)" (print "\n" (trimSuffix "\n" $text)) "\n    ${1}" }}
{{- else }}
{{- toYaml . | nindent 3 }}
{{- end }}
{{- end -}}

{{/*
JSON without the quotes around words, which Helm would escape. In JSON, an unescaped quote before a letter always opens a string.
The words that YAML reads as booleans or null get single quotes.
*/}}
{{- define "haptic.flowYaml" -}}
{{- $text := regexReplaceAll `([{,])"([A-Za-z][\w.-]*)":` (toRawJson .) `${1}"${2}": ` -}}
{{- $text = regexReplaceAll `([^\\])"((?i)y|n|yes|no|on|off|true|false|null)"` $text `${1}'${2}'` -}}
{{- regexReplaceAll `([^\\])"([A-Za-z][\w.-]*)"` $text `${1}${2}` -}}
{{- end -}}

{{/* (list . SNIPPET_NAMES_BY_FILE): the names as JSON, with those of similar files together. Files that the generated order lacks come last. */}}
{{- define "haptic.snippetOrder" -}}
{{- $byFile := last . -}}
{{- $names := list -}}
{{- range (first .).haptic.fileOrder -}}
  {{- with get $byFile . }}{{ $names = concat $names . }}{{ end -}}
  {{- $_ := unset $byFile . -}}
{{- end -}}
{{- range $byFile }}{{ $names = concat $names . }}{{ end -}}
{{- uniq $names | toJson -}}
{{- end -}}
