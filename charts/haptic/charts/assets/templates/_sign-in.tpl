{{/* Sets .haptic.signIn. After `helm upgrade --reuse-values`, the values may lack the defaults. */}}
{{- define "haptic.initSignIn" -}}
{{- $values := dict -}}
{{- if (.Values.signIn).enabled -}}
  {{- $values = deepCopy .Values.signIn -}}
  {{- if not $values.metricsPort }}{{ $values = merge $values (.Subcharts.assets.Files.Get "defaults.yaml" | fromYaml).signIn }}{{ end -}}
{{- end -}}
{{- $_ := set .haptic "signIn" $values -}}
{{- end -}}

{{/* Without the sidecar, nobody could sign in. */}}
{{- define "haptic.checkSignIn" -}}
{{- $settings := default dict .haptic.context.ssoAuth -}}
{{- if and $settings.enabled (not .haptic.signIn) -}}
  {{- fail "controller.config.templatingSettings.extraContext.ssoAuth.enabled does not add the login sidecar. Set signIn.enabled instead." -}}
{{- else if and .haptic.signIn (not $settings.allowedIssuers) (not .haptic.context.identityProviders) -}}
  {{- fail "signIn.allowedIssuers is empty, so no route could use OIDC login. List the issuer URLs of your providers, or declare controller.config.templatingSettings.extraContext.identityProviders." -}}
{{- end -}}
{{- end -}}

{{/* A native sidecar, so that it outlives HAProxy. It has no probes, because sessions work without it. */}}
{{- define "haptic.signInContainer" -}}
{{- $values := .haptic.signIn -}}
{{- $store := include "haptic.storeClient" . | fromJson -}}
- name: sign-in
  restartPolicy: Always
  image: {{ include "haptic.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  args: [sign-in, --metrics-port={{ int $values.metricsPort }}{{ range $store.args }}, {{ quote . }}{{ end }}]
  {{- $env := default list $values.extraEnv }}
  {{- if $values.caConfigMap }}
  {{- $env = prepend $env (dict "name" "NODE_EXTRA_CA_CERTS" "value" "/etc/haptic/sign-in-ca/ca.crt") }}
  {{- end }}
  {{- range $store.env }}{{ $env = append $env . }}{{ end }}
  env: {{ toJson $env }}
  ports:
    - {name: sign-in-metrics, containerPort: {{ int $values.metricsPort }}}
  resources: {{ toJson $values.resources }}
  securityContext: {{ toJson .Values.haproxy.securityContext }}
  volumeMounts:
    - {name: tree, mountPath: /etc/haproxy}
    {{- range $store.volumeMounts }}
    - {{ toJson . }}
    {{- end }}
    {{- if $values.caConfigMap }}
    - {name: sign-in-ca, mountPath: /etc/haptic/sign-in-ca, readOnly: true}
    {{- end }}
{{- end -}}
