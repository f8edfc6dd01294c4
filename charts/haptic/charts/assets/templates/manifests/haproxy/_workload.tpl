{{- define "haptic.manifests.haproxy.workload" -}}
{{- include "haptic.init" . }}
{{- $full := include "haptic.fullname" . }}
{{- $values := .Values.haproxy }}
{{- $agent := $values.agent }}
{{- /* The image has copies of both programs with the file capability. */}}
{{- $netBind := include "haptic.bindsLowPorts" . | empty | ternary "" "/usr/local/libexec/net-bind/" }}
{{- $security := deepCopy ($values.securityContext | default dict) }}
{{- if $netBind }}
{{- $_ := mustMergeOverwrite $security (dict "capabilities" (dict "add" (append (($security.capabilities).add | default list) "NET_BIND_SERVICE" | uniq))) }}
{{- end }}
{{- $replicas := include "haptic.replicas" (list . $values.kind (printf "%s-haproxy" $full) $values.replicas $values.autoscaling) }}
{{- $annotations := include "haptic.replicasAnnotations" (list $replicas $values.autoscaling) | fromYaml | merge (deepCopy ($values.annotations | default dict)) }}
apiVersion: apps/v1
kind: {{ $values.kind }}
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-haproxy" $full) "loadbalancer" (dict "annotations" $annotations)) | nindent 2 }}
spec:
  {{- if eq $values.kind "Deployment" }}
  {{- with $replicas }}
  replicas: {{ . }}
  {{- end }}
  strategy:
    {{- toYaml (default (dict "rollingUpdate" (dict "maxSurge" 1 "maxUnavailable" 0)) $values.updateStrategy) | nindent 4 }}
  {{- else }}
  updateStrategy:
    {{- toYaml (default (dict "rollingUpdate" (dict "maxUnavailable" 1)) $values.updateStrategy) | nindent 4 }}
  {{- end }}
  minReadySeconds: {{ $values.minReadySeconds }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  selector:
    matchLabels:
      {{- include "haptic.selector" (list . "loadbalancer") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "haptic.podLabels" (list . "loadbalancer") | nindent 8 }}
        {{- with include "haptic.cacheOriginLabel" . }}{{ nindent 8 . }}{{ end }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: haproxy
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      # Neither HAProxy nor the agent uses the Kubernetes API.
      automountServiceAccountToken: false
      {{- with $values.serviceAccountName }}
      serviceAccountName: {{ . }}
      {{- end }}
      enableServiceLinks: false
      # The agent measures the memory of old workers to rate-limit reloads.
      shareProcessNamespace: true
      terminationGracePeriodSeconds: {{ $values.gracePeriodSeconds }}
      {{- include "haptic.podSettings" (list . $values) | nindent 6 }}
      {{- include "haptic.topologySpread" (list . $values "loadbalancer" $values.kind) | nindent 6 }}
      initContainers:
        {{- with $values.initContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        # A native sidecar: it starts before HAProxy and stops after it.
        - name: agent
          restartPolicy: Always
          image: {{ include "haptic.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - agent
            - --listen=:{{ $agent.port }}
            - --tls-client-name={{ include "haptic.controllerTlsName" . }}
            - --metrics-listen=:{{ $agent.metricsPort }}
            {{- /* The controller sends minDeploymentInterval with each apply, unless it equals the CRD's default. */}}
            - --reload-interval-min={{ eq (dig "dataplane" "minDeploymentInterval" "" .haptic.spec) "2s" | ternary "2s" $agent.reloadInterval }}
            - --reload-interval-max={{ $agent.reloadIntervalMax }}
            - --old-workers-memory={{ $agent.oldWorkersMemory }}
            - --allow-preload
            - --drain-quiet-period={{ $values.drain.quietPeriod }}
            - --drain-max-wait={{ $values.drain.maxWait }}
            {{- range $values.drain.ignoreFrontends }}
            - --drain-ignore-frontend={{ . }}
            {{- end }}
            {{- with $agent.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: LOG_LEVEL
              value: {{ $agent.logLevel }}
          ports:
            - {name: agent, containerPort: {{ $agent.port }}}
            - {name: agent-metrics, containerPort: {{ $agent.metricsPort }}}
          {{- include "haptic.probe" (list $agent "startupProbe" `{httpGet: {scheme: HTTPS, path: /healthz, port: agent}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 60}`) | nindent 10 }}
          {{- include "haptic.probe" (list $agent "livenessProbe" `{httpGet: {scheme: HTTPS, path: /healthz, port: agent}, periodSeconds: 10, timeoutSeconds: 10}`) | nindent 10 }}
          {{- include "haptic.probe" (list $agent "readinessProbe" `{httpGet: {scheme: HTTPS, path: /readyz, port: agent}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 5}`) | nindent 10 }}
          resources:
            {{- toYaml $agent.resources | nindent 12 }}
          securityContext:
            {{- toYaml $values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: tree, mountPath: /etc/haproxy}
            - {name: tls, mountPath: /etc/haptic/agent-tls, readOnly: true}
            - {name: agent-tmp, mountPath: /tmp}
        {{- if .haptic.telemetry }}{{ include "haptic.telemetryContainer" . | nindent 8 }}{{ end }}
        {{- with include "haptic.rateLimiter" . }}{{ nindent 8 . }}{{ end }}
        {{- if .haptic.signIn }}{{ include "haptic.signInContainer" . | nindent 8 }}{{ end }}
        {{- with include "haptic.spoaAgent" (list . "initContainers") }}{{ nindent 8 . }}{{ end }}
      containers:
        - name: haproxy
          image: {{ include "haptic.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          # `prepare` validates the current files or restores the last good ones. SIGUSR1, the image's stop signal,
          # is a graceful stop. IPv6 is bound only if the pod has such an address: the kernel may lack it.
          # HAProxy drops log lines while stdout is full, so perl grows that pipe to 1 MiB (F_SETPIPE_SZ).
          # The haproxy in libexec is a launcher that keeps the listening sockets after a failed reload.
          command: [{{ $netBind | default "/bin/" }}sh, -c]
          args:
            - >-
              trap 'exit 0' TERM USR1;
              case "$POD_IPS" in *:*) export HAPTIC_BIND_ADDRESS="${HAPTIC_BIND_ADDRESS:-[::]}";; esac;
              case "$POD_IPS" in *.*) ;; *:*) export HAPTIC_RESOLVE_PREFER="${HAPTIC_RESOLVE_PREFER:-ipv6}";; esac;
              perl -e 'fcntl(STDOUT, 1031, 1048576)' 2>/dev/null;
              config=$(haptic agent prepare) &&
              exec {{ $netBind | default "/usr/local/libexec/" }}haproxy
              -C /etc/haproxy -W -db -S /etc/haproxy/haproxy-master.sock,level,admin -f "$config"
          env:
            - name: POD_IPS
              valueFrom: {fieldRef: {fieldPath: status.podIPs}}
            {{- if has "zone-aware-routing" .haptic.libraries }}
            # Without the label, which Kubernetes sets from 1.35, HAProxy looks up the zone of its node.
            - name: HAPTIC_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: HAPTIC_NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            {{- end }}
            {{- with include "haptic.cacheValues" . | fromYaml }}{{ include "haptic.cacheToken" . | nindent 12 }}{{ end }}
            {{- with $values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: http, containerPort: {{ $values.ports.http }}{{ with $values.hostPorts.http }}, hostPort: {{ . }}{{ end }}}
            - {name: https, containerPort: {{ $values.ports.https }}{{ with $values.hostPorts.https }}, hostPort: {{ . }}{{ end }}}
            {{- if (.haptic.context.http3).enabled }}
            - {name: http3, protocol: UDP, containerPort: {{ $values.ports.https }}{{ with $values.hostPorts.https }}, hostPort: {{ . }}{{ end }}}
            {{- end }}
            {{- with $values.ports.offload }}
            - {name: offload, containerPort: {{ . }}}
            {{- end }}
            - {name: status, containerPort: {{ $values.ports.status }}}
          {{- include "haptic.lifecycle" (list $values.lifecycle (list "haptic" "agent" "drain")) | nindent 10 }}
          # The bootstrap configuration does not bind this port.
          {{- include "haptic.probe" (list $values "readinessProbe" `{httpGet: {path: /ready, port: status}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3}`) | nindent 10 }}
          resources:
            {{- toYaml $values.resources | nindent 12 }}
          securityContext:
            {{- toYaml $security | nindent 12 }}
          volumeMounts:
            - {name: tree, mountPath: /etc/haproxy}
            - {name: tmp, mountPath: /tmp}
            {{- with $values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with include "haptic.spoaAgent" (list . "containers") }}{{ nindent 8 . }}{{ end }}
        {{- with $values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: tree
          emptyDir: {medium: Memory, sizeLimit: {{ $values.tree.sizeLimit }}}
        - name: tls
          secret: {secretName: {{ include "haptic.agentSecret" . }}, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
        - name: agent-tmp
          emptyDir: {}
        {{- with include "haptic.storeCAVolume" . }}
        - {{ . }}
        {{- end }}
        {{- with .haptic.signIn.caConfigMap }}
        - {name: sign-in-ca, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- with $values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{ end -}}
