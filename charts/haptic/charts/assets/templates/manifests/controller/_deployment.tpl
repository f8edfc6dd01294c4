{{- define "haptic.manifests.controller.deployment" -}}
{{- include "haptic.init" . }}
{{- $full := include "haptic.fullname" . }}
{{- $values := .Values.controller }}
{{- $mounts := concat (default list .Values.haproxy.extraVolumeMounts) (default list $values.extraVolumeMounts) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-controller" $full) "controller" (dict "annotations" (include "haptic.defaultCertificateAnnotations" . | fromYaml | merge (deepCopy ($values.annotations | default dict))))) | nindent 2 }}
spec:
  replicas: {{ $values.replicas }}
  # A new follower is ready before an old replica stops, so one can always lead.
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  selector:
    matchLabels:
      {{- include "haptic.selector" (list . "controller") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "haptic.podLabels" (list . "controller") | nindent 8 }}
        {{- with $values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: controller
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "haptic.serviceAccount" . }}
      terminationGracePeriodSeconds: {{ $values.terminationGracePeriodSeconds }}
      {{- include "haptic.podSettings" (list . $values) | nindent 6 }}
      {{- include "haptic.topologySpread" (list . $values "controller" "Deployment") | nindent 6 }}
      {{- with $values.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: controller
          image: {{ include "haptic.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - run
            - --crd-name={{ include "haptic.configName" . }}
            - --agent-tls-dir=/etc/haptic/controller-tls/..data
            - --agent-tls-name={{ include "haptic.agentTlsName" . }}
            # Probes are open to the network; /debug and /live only to loopback clients.
            - --debug-port={{ $values.healthPort }}
            - --debug-address=
            - --metrics-port={{ $values.metricsPort }}
            {{- if .haptic.webhook }}
            - --webhook-cert-dir=/etc/webhook/certs
            - --webhook-port={{ $values.webhook.port }}
            - --webhook-failure-policy={{ $values.webhook.failurePolicy }}
            - --webhook-resource-admission-timeout={{ sub $values.webhook.timeoutSeconds 1 }}s
            {{- if $values.webhook.clientCASecret }}
            - --webhook-client-ca=/etc/webhook/certs/client-ca.crt
            {{- end }}
            {{- end }}
            {{- with $values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: CONTROLLER_REVISION
              value: {{ quote .haptic.controllerRevision }}
            - name: LOG_LEVEL
              value: {{ $values.logLevel }}
            {{- /* The Lease is released after 5 s of preStop, the drain and up to 15 s of publishing. */}}
            {{- $hasTimeToDrain := ge (int $values.terminationGracePeriodSeconds) 25 }}
            {{- /* Validator sidecars may have stopped by then, so the controller would deny edits and deploy nothing. */}}
            {{- if and .haptic.webhook $hasTimeToDrain (not .haptic.spec.validators) }}
            - name: WEBHOOK_DRAIN_MAX_WAIT
              value: 3s
            {{- end }}
            {{- with ($values.httpFetch).allow }}
            - name: HTTP_FETCH_ALLOW
              value: {{ join "," . | quote }}
            {{- end }}
            {{- if $mounts }}
            {{- /* A test's result can depend on a mounted file, which the record of passed tests does not cover. */}}
            - name: ALWAYS_RUN_TESTS
              value: "true"
            {{- end }}
            {{- include "haptic.checkEnv" . | indent 12 }}
            {{- with $values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: health, containerPort: {{ $values.healthPort }}}
            - {name: metrics, containerPort: {{ $values.metricsPort }}}
            {{- if .haptic.webhook }}
            - {name: webhook, containerPort: {{ $values.webhook.port }}}
            {{- end }}
          {{- /* The API server keeps sending admission requests until the endpoint is removed. */}}
          {{- include "haptic.lifecycle" (list $values.lifecycle (empty .haptic.webhook | ternary list (list "sleep" "5"))) | nindent 10 }}
          {{- include "haptic.probe" (list $values "startupProbe" `{httpGet: {path: /livez, port: health}, periodSeconds: 1, failureThreshold: 120}`) | nindent 10 }}
          {{- include "haptic.probe" (list $values "livenessProbe" `{httpGet: {path: /livez, port: health}, periodSeconds: 10, timeoutSeconds: 5}`) | nindent 10 }}
          {{- include "haptic.probe" (list $values "readinessProbe" `{httpGet: {path: /readyz, port: health}, periodSeconds: 2, timeoutSeconds: 5}`) | nindent 10 }}
          resources:
            {{- toYaml $values.resources | nindent 12 }}
          securityContext:
            {{- toYaml $values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: tls, mountPath: /etc/haptic/controller-tls, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if not (contains `"/dev/shm"` (toJson $mounts)) }}
            - {name: check-files, mountPath: /dev/shm}
            {{- end }}
            - {name: validators, mountPath: /var/run/haptic-validators}
            {{- if .haptic.webhook }}
            - {name: webhook-tls, mountPath: /etc/webhook/certs, readOnly: true}
            {{- end }}
            {{- with $mounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with include "haptic.spoaValidator" . }}{{ nindent 8 . }}{{ end }}
        {{- with $values.sidecars }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: tls
          secret: {secretName: {{ include "haptic.controllerSecret" . }}, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
        # `haproxy -c` reads a copy of all files from here. The runtime's own 64 MiB is too small for 10,000 certificates.
        - name: check-files
          emptyDir: {medium: Memory}
        - name: validators
          emptyDir: {}
        {{- if .haptic.webhook }}
        - name: webhook-tls
          projected:
            defaultMode: 0440
            sources:
              - secret: {name: {{ include "haptic.webhookSecret" . }}}
              {{- with $values.webhook.clientCASecret }}
              - secret: {name: {{ . }}, items: [{key: ca.crt, path: client-ca.crt}]}
              {{- end }}
        {{- end }}
        {{- with concat (default list .Values.haproxy.extraVolumes) (default list $values.extraVolumes) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- $lease := dig "controller" "leaderElection" "leaseName" "" .haptic.spec }}
{{- if and $lease $values.lease.create }}
---
# Part of the release so that uninstalling removes it. The leader writes its spec.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  {{- include "haptic.metadata" (list . $lease "controller") | nindent 2 }}
{{- end }}
{{- if and $values.podDisruptionBudget.enabled (gt (int $values.replicas) 1) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "haptic.metadata" (list . (printf "%s-controller" $full) "controller") | nindent 2 }}
spec:
  minAvailable: {{ $values.podDisruptionBudget.minAvailable }}
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "haptic.selector" (list . "controller") | nindent 6 }}
{{- end }}
{{ end -}}
