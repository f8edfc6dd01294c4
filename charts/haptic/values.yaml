# Every value is explained in docs/guides/install.md; values.schema.json knows all of them and refuses others.

nameOverride: ""
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}

# The one image: controller, agent and HAProxy run from it.
image:
  # Where you pushed it. Needed.
  repository: ""
  # "" = the chart's appVersion
  tag: ""
  # sha256:…; wins over the tag
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

controller:
  replicas: 2
  # debug, info, warn, error
  logLevel: info
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  healthPort: 8080
  metricsPort: 9090
  extraArgs: []
  extraEnv: []
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # Empty = spread over nodes where that is possible.
  topologySpreadConstraints: []
  priorityClassName: ""
  terminationGracePeriodSeconds: 30
  podDisruptionBudget:
    enabled: true
    minAvailable: 1
  serviceAccount:
    create: true
    name: ""
    annotations: {}

# HAPTIC's configuration: the HAProxyTemplateConfig that the controller runs.
config:
  # false = you bring one of this name yourself.
  create: true
  # "" = the release's full name
  name: ""
  # Laid over the spec of the bundled ingress example: maps are merged, lists and single values replaced.
  spec: {}

# Served to clients that ask for a name without a good certificate of its own.
defaultCertificate:
  # false = the Secret (type kubernetes.io/tls) is yours.
  create: true
  # "" = FULLNAME-default-certificate
  secretName: ""
  dnsNames: [default.invalid]
  validityDays: 3650

ingressClass:
  create: true
  name: haptic
  # Ingresses of every IngressClass with this controller are served: another release wants another.
  controller: haproxy-haptic.org/ingress
  default: false

haproxy:
  # Deployment or DaemonSet
  kind: Deployment
  # Of a Deployment.
  replicas: 2
  # Instead of replicas, by the use that HAProxy's own container makes of its CPU request.
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 10
    # In percent; null = only what metrics says
    targetCPUUtilization: 70
    # Further ones, as in a HorizontalPodAutoscaler.
    metrics: []
    behavior: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 1Gi}
  # HAProxy's folder, in memory: files, sockets, and what the agent remembers.
  tree:
    sizeLimit: 256Mi
  ports:
    http: 8080
    https: 8443
    status: 8404
  # Ports of the node that lead to the pod; 0 = none. For a DaemonSet without a load balancer.
  hostPorts: {http: 0, https: 0}
  service:
    # LoadBalancer, NodePort or ClusterIP
    type: LoadBalancer
    annotations: {}
    labels: {}
    loadBalancerClass: ""
    loadBalancerSourceRanges: []
    # Local keeps clients' addresses.
    externalTrafficPolicy: ""
    internalTrafficPolicy: ""
    # "" = the cluster's own choice
    ipFamilyPolicy: ""
    http: {enabled: true, port: 80, nodePort: 0}
    https: {enabled: true, port: 443, nodePort: 0}
  # How a pod goes: it serves on until no new connection came for quietPeriod, or maxWait is over; then HAProxy takes
  # none and ends those that are there, until gracePeriodSeconds after the pod was told to go.
  drain:
    quietPeriod: 5s
    maxWait: 45s
    # Frontends whose connections do not count: those of probes.
    ignoreFrontends: [status]
  gracePeriodSeconds: 120
  # Of a Deployment: {} = one more pod, then one less. Of a DaemonSet: {} = one pod after another.
  updateStrategy: {}
  minReadySeconds: 0
  extraEnv: []
  # What HAProxy's configuration reads beside its folder: Lua files, databases. The controllers, which have it checked, get the same.
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # Empty = spread over nodes where that is possible.
  topologySpreadConstraints: []
  priorityClassName: ""
  podDisruptionBudget:
    enabled: true
    # Exactly one of both; the other null.
    minAvailable: null
    maxUnavailable: 1
  agent:
    port: 5555
    metricsPort: 5557
    logLevel: info
    # Least time between two reloads of a pod, to 60s.
    reloadInterval: 5s
    # HAProxy's old workers, which end their connections, stretch it to this; where one more would make them hold more than
    # oldWorkersMemory, at once.
    reloadIntervalMax: 10m
    oldWorkersMemory: 512Mi
    resources:
      requests: {cpu: 50m, memory: 128Mi}
      limits: {memory: 512Mi}
    extraArgs: []

# Mutual TLS between controller and agents.
tls:
  # helm: made at the first installation and kept. certManager: by Certificates. existing: your two Secrets.
  source: helm
  validityDays: 3650
  # Secrets with tls.crt, tls.key and ca.crt. "" = FULLNAME-controller-tls, FULLNAME-agent-tls
  controllerSecret: ""
  agentSecret: ""
  # DNS names in the certificates. "" = FULLNAME-controller.NAMESPACE.svc, FULLNAME-agent.NAMESPACE.svc
  controllerName: ""
  agentName: ""
  certManager:
    # {} = an authority of the release's own
    issuerRef: {}
    duration: 2160h
    renewBefore: 720h

rbac:
  create: true
  # Rights beside those that follow from what the configuration watches: rules of a ClusterRole.
  extraRules: []

monitoring:
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
