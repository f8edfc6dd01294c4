{{- /* See charts/assets/templates/manifests/_trial.tpl. */ -}}
{{- include "haptic.manifests.trial" . -}}
