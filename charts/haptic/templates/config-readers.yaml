{{- /* See charts/assets/templates/manifests/_config-readers.tpl. */ -}}
{{- include "haptic.manifests.config-readers" . -}}
