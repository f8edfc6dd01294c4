{{- /* Helm names the first template that it renders in every error about values. That is the alphabetically last of the deepest paths. */ -}}
{{- include "haptic.init" . -}}
