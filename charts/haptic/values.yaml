# NAME stands for the release's full name. values.schema.json rejects unknown values.

# Replaces the chart name in labels and object names.
nameOverride: ""
# Replaces NAME. At most 40 characters.
fullnameOverride: ""
# Labels added to every object.
commonLabels: {}
# Annotations added to every object.
commonAnnotations: {}
# Pull secrets of all pods.
imagePullSecrets: []
# Old revisions that each workload keeps.
revisionHistoryLimit: 10
# Further manifests. An entry that is a string is rendered as a Helm template.
extraObjects: []

image:
  # Required, unless the chart is a published one. The image runs the controller, the agent and HAProxy.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  # `aws-lc` appends `-aws-lc` to the tag, for HAProxy with AWS-LC instead of OpenSSL.
  variant: ""
  # Takes precedence over the tag and the variant.
  digest: ""
  # Image pull policy.
  pullPolicy: IfNotPresent

controller:
  # Number of controllers. One is the leader.
  replicas: 2
  # debug, info, warn or error.
  logLevel: info
  # Switches for the bundled libraries, such as `gateway: {enabled: false}`. `tests: false` omits a library's embedded tests.
  templateLibraries: {}
  # HAProxyTemplateConfig spec merged over the libraries. Maps are merged, other values replaced, and null removes a key.
  config: {}
  # Also covers `haproxy -c` and its in-memory copy of the files.
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1536Mi}
  # Port of the probes. It serves /debug and /live only through `haptic live` or `kubectl port-forward`.
  healthPort: 8080
  # Port of /metrics.
  metricsPort: 9090
  # Watch namespaced resources only here and in the release's namespace, with Roles instead of the ClusterRole. If empty: everywhere.
  watchNamespaces: []
  httpFetch:
    # Hosts (`*.example.com:443`) and CIDR ranges that templates may fetch from. If empty: all but loopback, link-local and metadata addresses.
    allow: []
  webhook:
    # Validate writes of the watched resources that set enableValidationWebhook.
    enabled: true
    # Container port. The default moves to the next free port if healthPort or metricsPort is 9443.
    port: 9443
    # Fail or Ignore: whether a write is denied when no controller responds or it cannot be validated in time.
    failurePolicy: Fail
    # The API server's timeout, 2 to 30. The controller's deadline is one second shorter.
    timeoutSeconds: 10
    # Limits validation to these namespaces.
    namespaceSelector: {}
    # Keeps AKS from editing a namespaceSelector, which fails upgrades with Helm 4. The chart then excludes AKS's namespaces itself.
    disableAksEnforcer: false
    # Limits validation to objects with these labels.
    objectSelector: {}
    # Further CEL conditions that a request must meet to be validated.
    matchConditions: []
    # Further webhook rules. With config.create=false these are the only ones.
    extraRules: []
    # Secret with the serving certificate. Defaults to NAME-webhook-tls.
    secretName: ""
    # CA certificate (PEM, or base64 of PEM) of a Secret that you provide, valid for NAME-webhook.NAMESPACE.svc.
    caBundle: ""
    # Secret whose ca.crt must have issued the API server's client certificate. If empty, clients are not verified.
    clientCASecret: ""
    certManager:
      # Issue the certificate with the settings in tls.certManager. null follows tls.source.
      enabled: null
    selfSigned:
      # Lifetime of the certificate that Helm generates otherwise.
      certValidityDays: 3650
  lease:
    # Include the leader election Lease, so that uninstalling removes it. Set false for Argo CD; the controller then creates it.
    create: true
  # Further flags of `haptic run`.
  extraArgs: []
  # Further environment variables.
  extraEnv: []
  # Further volumes. The volume `validators` always exists and is mounted at /var/run/haptic-validators.
  extraVolumes: []
  # Further mounts of the controller container.
  extraVolumeMounts: []
  # Containers added to the controller pods.
  sidecars: []
  # Init containers added to the pods.
  initContainers: []
  # Pod security context. On OpenShift, ids left at 65532 are omitted so that the cluster assigns them.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  # Security context of the chart's own containers.
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  # Timings of the startup probe, such as periodSeconds and failureThreshold. By default a controller has two minutes to start.
  startupProbe: {}
  # Timings of the liveness probe.
  livenessProbe: {}
  # Timings of the readiness probe.
  readinessProbe: {}
  # postStart and preStop hooks. preStop must be an exec hook, and runs before the chart's own.
  lifecycle: {}
  # Annotations of the Deployment.
  annotations: {}
  # Pod annotations.
  podAnnotations: {}
  # Pod labels.
  podLabels: {}
  # Node selector.
  nodeSelector: {}
  # Tolerations.
  tolerations: []
  # Affinity rules.
  affinity: {}
  # Topology spread constraints. If empty, the pods prefer different nodes.
  topologySpreadConstraints: []
  # Priority class.
  priorityClassName: ""
  # Further pod spec fields: hostNetwork, dnsPolicy, dnsConfig, hostAliases, runtimeClassName, schedulerName, readinessGates.
  podSpec: {}
  # Time to finish requests and release the Lease.
  terminationGracePeriodSeconds: 30
  podDisruptionBudget:
    # Applies with two or more replicas.
    enabled: true
    # Controllers that must stay available.
    minAvailable: 1
  serviceAccount:
    # Create the ServiceAccount.
    create: true
    # Defaults to NAME, or to `default` if create is false.
    name: ""
    # ServiceAccount annotations.
    annotations: {}

config:
  # Set false to provide the HAProxyTemplateConfig yourself. No libraries are installed then.
  create: true
  # Name of the HAProxyTemplateConfig. Defaults to NAME.
  name: ""

defaultCertificate:
  # Generate a self-signed certificate for hosts without their own. Set false to provide the Secret yourself.
  create: true
  # A kubernetes.io/tls Secret in the release's namespace. Defaults to NAME-default-certificate.
  secretName: ""
  # Names in the generated certificate.
  dnsNames: [default.invalid]
  # Lifetime of the generated certificate.
  validityDays: 3650
  certManager:
    # Have cert-manager issue the certificate instead of Helm, whatever `create` says.
    enabled: false
    # If empty, the certificate is self-signed. It must not be the issuer of tls.certManager.
    issuerRef: {}

ingressClass:
  # Create the IngressClass.
  create: true
  # Its name.
  name: haptic
  # Ingresses of every class with this controller are served. Each release needs its own value.
  controller: haproxy-haptic.org/ingress
  # Allow other releases to have the same controller name, so that each serves the others' Ingresses and Gateways.
  shared: false
  # Make it the cluster's default class.
  default: false
  # Ingresses without a class: serve, ignore, or auto (serve unless the default class belongs to another controller).
  classless: auto

gatewayClass:
  # Let the controller create the GatewayClass once the Gateway API CRDs exist.
  enabled: true
  # Defaults to ingressClass.name.
  name: ""
  # Defaults to haproxy-haptic.org/controller, or to ingressClass.controller if you changed that.
  controllerName: ""

sharedAddress:
  # Namespaces whose Gateways may share ports 80 and 443 with the Ingresses. Listing one turns the feature on.
  namespaces: []
  # The class of those Gateways. Defaults to the name of the GatewayClass with the suffix -shared.
  className: ""

haproxy:
  # Deployment or DaemonSet.
  kind: Deployment
  # Pods of a Deployment.
  replicas: 2
  autoscaling:
    # Use a HorizontalPodAutoscaler instead of replicas.
    enabled: false
    # Lower bound.
    minReplicas: 2
    # Upper bound.
    maxReplicas: 10
    # Percentage of the HAProxy container's CPU request. null uses only metrics.
    targetCPUUtilization: 70
    # Further autoscaler metrics.
    metrics: []
    # Autoscaler behavior.
    behavior: {}
  # Resources of the HAProxy container.
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 1Gi}
  # HAProxy's threads, at most 64. 0 follows the CPU limit, rounded up. Without a limit, each core of the node gets one.
  threads: 0
  # Requests that a pod runs at once. 0 allows one per 192 KiB of the memory limit (or of 1Gi), at the default buffer
  # size, after 4 MiB for each thread that `threads` or a CPU limit sets, and at least 256. It then also allows 60% more
  # connections for idle clients.
  maxconn: 0
  tree:
    # Size of the in-memory volume with HAProxy's files. Its contents count against the agent's memory limit.
    sizeLimit: 256Mi
  # Ports that HAProxy binds. `offload` adds one for plain HTTP that counts as HTTPS; it is 8480 if a Service targets it.
  ports: {http: 8080, https: 8443, status: 8404}
  # Node ports forwarded to the pod; 0 means none. The baseline and restricted Pod Security Standards forbid them.
  hostPorts: {http: 0, https: 0}
  service:
    # Create the Service NAME.
    enabled: true
    # LoadBalancer, NodePort or ClusterIP.
    type: LoadBalancer
    # Service annotations. null removes one that an earlier values file set.
    annotations: {}
    # Service labels.
    labels: {}
    # Load balancer implementation.
    loadBalancerClass: ""
    # Requested load balancer address.
    loadBalancerIP: ""
    # CIDRs that the load balancer admits.
    loadBalancerSourceRanges: []
    # Further addresses on which the nodes accept traffic.
    externalIPs: []
    # Local preserves client addresses.
    externalTrafficPolicy: ""
    # Cluster or Local.
    internalTrafficPolicy: ""
    # SingleStack, PreferDualStack or RequireDualStack.
    ipFamilyPolicy: ""
    # IP families, the primary one first.
    ipFamilies: []
    # The HTTP port. With nodePort 0 the cluster chooses one. It also takes targetPort and appProtocol.
    http: {enabled: true, port: 80, nodePort: 0}
    # The HTTPS port. With HTTP/3 it is also opened for UDP. If the load balancer ends TLS, add `targetPort: offload`.
    https: {enabled: true, port: 443, nodePort: 0}
    # Service ports for your own frontends or sidecars.
    extraPorts: []
    # Further fields of the Service's spec, such as clusterIP or sessionAffinity. They replace the values above.
    spec: {}
    internal:
      # Create a second Service, NAME-internal, for the same pods and routes. It inherits nothing from the first.
      enabled: false
      # Its annotations. Set your cloud's annotation for an internal load balancer.
      annotations: {}
      # Its labels.
      labels: {}
      # LoadBalancer, NodePort or ClusterIP.
      type: LoadBalancer
      # Its HTTP port, as above.
      http: {enabled: true, port: 80, nodePort: 0}
      # Its HTTPS port, as above.
      https: {enabled: true, port: 443, nodePort: 0}
      # Its further ports.
      extraPorts: []
      # Further fields of its spec, such as loadBalancerSourceRanges.
      spec: {}
  drain:
    # A terminating pod keeps accepting connections until none has arrived for this long.
    quietPeriod: 5s
    # Upper bound of that wait. At most gracePeriodSeconds.
    maxWait: 45s
    # Frontends whose connections do not count, such as those of probes.
    ignoreFrontends: [status]
  # Time to drain and finish all connections. Raise it for long WebSockets.
  gracePeriodSeconds: 120
  # If empty, a Deployment adds a pod before it removes one, and a DaemonSet replaces one pod at a time.
  updateStrategy: {}
  # Gives an external load balancer time to discover a new pod.
  minReadySeconds: 0
  # Timings of HAProxy's readiness probe, such as periodSeconds and failureThreshold.
  readinessProbe: {}
  # postStart and preStop hooks of the HAProxy container. preStop must be an exec hook, and runs before the pod drains.
  lifecycle: {}
  # Annotations of the Deployment or DaemonSet.
  annotations: {}
  # Variables that haproxy.cfg can use. The configuration check gets them too.
  extraEnv: []
  # Volumes with files that haproxy.cfg reads, such as Lua scripts. The configuration check gets them too.
  extraVolumes: []
  # Mounts of those volumes.
  extraVolumeMounts: []
  # An existing ServiceAccount for the pods. Its token is not mounted.
  serviceAccountName: ""
  # Containers added to the HAProxy pods.
  sidecars: []
  # Init containers added to the pods.
  initContainers: []
  # Pod security context. On OpenShift, ids left at 65532 are omitted so that the cluster assigns them.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  # Security context of the chart's own containers.
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}
  # Pod annotations.
  podAnnotations: {}
  # Pod labels.
  podLabels: {}
  # Node selector.
  nodeSelector: {}
  # Tolerations.
  tolerations: []
  # Affinity rules.
  affinity: {}
  # Topology spread constraints. If empty, the pods prefer different nodes.
  topologySpreadConstraints: []
  # Priority class.
  priorityClassName: ""
  # Further pod spec fields: hostNetwork, dnsPolicy, dnsConfig, hostAliases, runtimeClassName, schedulerName, readinessGates.
  podSpec: {}
  podDisruptionBudget:
    # Applies with two or more replicas. A DaemonSet gets a budget only with an integer minAvailable.
    enabled: true
    # Takes precedence over maxUnavailable.
    minAvailable: null
    # Pods that may be evicted at once.
    maxUnavailable: 1
  agent:
    # Port of the agent API.
    port: 5555
    # Port of /metrics.
    metricsPort: 5557
    # debug, info, warn or error.
    logLevel: info
    # Minimum time between two reloads of a pod, at most 60s.
    reloadInterval: 5s
    # The interval grows up to this value while old workers still serve connections.
    reloadIntervalMax: 10m
    # If another old worker would exceed this total, the interval goes straight to reloadIntervalMax.
    oldWorkersMemory: 512Mi
    # Resources of the agent container.
    resources:
      requests: {cpu: 50m, memory: 128Mi}
      limits: {memory: 512Mi}
    # Timings of the agent's startup probe.
    startupProbe: {}
    # Timings of its liveness probe.
    livenessProbe: {}
    # Timings of its readiness probe.
    readinessProbe: {}
    # Further flags of `haptic agent`.
    extraArgs: []
  telemetry:
    # Add the sidecar that exports per-route metrics and traces.
    enabled: false
    # UDP port on 127.0.0.1 that receives HAProxy's request records.
    port: 5558
    # Port of /metrics.
    metricsPort: 5559
    # Pairs of route and Service with their own series, about 55 each. Further ones are counted together.
    maxRoutes: 2000
    # Environment variables, such as OTEL_EXPORTER_OTLP_HEADERS.
    extraEnv: []
    # Resources of the telemetry container.
    resources:
      requests: {cpu: 50m, memory: 96Mi}
      limits: {memory: 256Mi}

signIn:
  # Adds the sidecar for the OIDC login to each HAProxy pod.
  enabled: false
  # Issuer URLs of the identity providers that routes may use. The HAProxy pods connect to them.
  allowedIssuers: []
  # Domains that a Secret may name in `cookie-domain`. Every server below such a domain gets the session cookie.
  cookieDomains: []
  # ConfigMap whose key `ca.crt` has further CAs for the providers' certificates.
  caConfigMap: ""
  # Port of /metrics.
  metricsPort: 5561
  # Environment variables, such as LOG_LEVEL.
  extraEnv: []
  # Resources of the sidecar.
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}

rateLimit:
  shared:
    # Adds the sidecar and a Valkey store for rate limits across all HAProxy pods.
    enabled: false
    # Answer 503 while the store is unavailable, instead of counting in each pod.
    failClosed: false
    # Milliseconds that a request waits for the store. It waits twice as long for the sidecar.
    timeoutMs: 50
    # Secret with the store's password in the key `password`. For the managed store, the chart otherwise generates one.
    existingSecret: ""
    # Resources of the sidecar.
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {memory: 256Mi}
    externalStore:
      # One URL, redis://[USER@]HOST[:PORT][/DB] or rediss:// for TLS. It replaces the managed store.
      urls: []
      ca:
        # Secret with the CAs to trust for rediss:// instead of the public ones.
        secretName: ""
        # A ConfigMap instead of the Secret.
        configMapName: ""
        # The key that holds the PEM certificates.
        key: ca.crt
    managedStore:
      # Runs Valkey with Sentinel, unless there is an external store.
      enabled: true
      # An image with Valkey, a shell, coreutils, sed and grep.
      image: docker.io/valkey/valkey:9.1.4
      # At least 3. Applies at creation; use `kubectl scale` afterwards.
      replicas: 3
      # Valkey's port.
      port: 6379
      # Memory for budgets. A full store counts as unavailable.
      maxMemory: 96mb
      # Only noeviction, because an eviction would reset a budget.
      maxMemoryPolicy: noeviction
      sentinel:
        # Sentinel's port.
        port: 26379
        # The Sentinels that must agree that the primary is down.
        quorum: 2
        # Resources of the Sentinel container.
        resources:
          requests: {cpu: 10m, memory: 16Mi}
          limits: {memory: 64Mi}
      # Resources of the Valkey container.
      resources:
        requests: {cpu: 50m, memory: 128Mi}
        limits: {memory: 256Mi}
      # Further labels of the Valkey pods.
      podLabels: {}
      # Further fields of the pod spec, such as nodeSelector or tolerations.
      podSpec: {}

cache:
  varnish:
    # Runs Varnish as the shared cache of all HAProxy pods.
    enabled: false
    # An image with Varnish 7.1 or newer, its C compiler and a shell.
    image: docker.io/library/varnish:9.0
    # statefulset or deployment.
    workload: statefulset
    # Number of shards. Each holds a part of the entries.
    replicas: 2
    # Memory for the entries of one shard. Keep it at half the memory limit or less.
    malloc: 256m
    # Port of the HAProxy pods through which Varnish fetches responses.
    loopbackPort: 8090
    # The Service for that port. The default is NAME-cache-origin.
    originServiceName: ""
    # Secret whose key `token` holds the credential between HAProxy and Varnish. The chart otherwise generates one.
    existingSecret: ""
    autoscaling:
      # Scales the shards by CPU use.
      enabled: false
      # Fewest shards.
      minReplicas: 2
      # Most shards.
      maxReplicas: 6
      # Percent of the CPU request.
      targetCPUUtilization: 70
    # Resources of the Varnish container.
    resources:
      requests: {cpu: 100m, memory: 384Mi}
      limits: {memory: 640Mi}
    # Further labels of the Varnish pods.
    podLabels: {}
    # Further fields of the pod spec, such as nodeSelector or tolerations.
    podSpec: {}
  haproxy:
    # Most concurrent requests on one shard, in percent of the average. Further ones go to the next shard. 0 is no limit.
    hashBalanceFactor: 150
    # Milliseconds that a shard has to answer a health check. After two failures, its waiting requests go to the pods directly.
    responseTimeoutMs: 2000

spoaHub:
  # Container of an SPOP agent, such as a WAF, for the HAProxy pods. It needs `image` and the library spoaHub.
  agent: {}
  # Container for the controller pods that validates the agent's files on /var/run/haptic-validators/spoa-hub.sock.
  validator: {}

tls:
  # Source of the certificates for mutual TLS between controllers and agents: helm, certManager or existing.
  source: helm
  # Lifetime of the certificates that Helm generates.
  validityDays: 3650
  # Secret with tls.crt, tls.key and ca.crt. Defaults to NAME-controller-tls.
  controllerSecret: ""
  # Defaults to NAME-agent-tls.
  agentSecret: ""
  # DNS name in the certificate. Defaults to NAME-controller.NAMESPACE.svc.
  controllerName: ""
  # Defaults to NAME-agent.NAMESPACE.svc.
  agentName: ""
  certManager:
    # If empty, the release creates its own CA.
    issuerRef: {}
    # Certificate lifetime.
    duration: 2160h
    # How long before expiry to renew.
    renewBefore: 720h

rbac:
  # Create roles for what the configuration watches and the enabled libraries write.
  create: true
  # Keep the permissions to delete the objects and the status of features that are off.
  cleanup: true
  # Further ClusterRole rules, for your own k8sResources or with config.create=false.
  extraRules: []
  # Groups that may read the configuration, its libraries and the classes, so that `haptic` can predict their own routes.
  configReaderGroups: []

preRolloutValidation:
  # Run `haptic preflight` in a Job before an install or upgrade changes anything.
  enabled: true
  # If Helm stores the release elsewhere, give the Job copies of the bundled libraries. Needed if they differ from the image's.
  copyLibraries: false
  # Retries of the Job.
  backoffLimit: 0
  # Time limit of the Job.
  activeDeadlineSeconds: 600
  # Resources of the Job.
  resources:
    requests: {cpu: 200m, memory: 256Mi}
    limits: {memory: 1Gi}

trial:
  # Try each upgrade on one additional HAProxy pod first, and fail it if that pod answers differently.
  enabled: false
  # How long to compare. Helm's timeout must be several minutes longer.
  duration: 3m
  # With fewer requests on the trial pod or on the others, the trial is inconclusive.
  minRequests: 500
  # Fail or Proceed.
  whenInconclusive: Fail
  # Intended new answers, such as `{status: 403, reason: office_only}`.
  expect: []
  # Raise it to repeat a withdrawn trial.
  attempt: 1

crds:
  upgradeJob:
    # Apply the image's CRDs in a Job before an install or upgrade. Requires rbac.create.
    enabled: true
    # Retries of the Job.
    backoffLimit: 2
    # Time limit of the Job.
    activeDeadlineSeconds: 300
    # Resources of the Job.
    resources:
      requests: {cpu: 50m, memory: 128Mi}
      limits: {memory: 256Mi}

sizeLimits:
  # Largest configuration or library, in bytes of JSON. 0 disables the check.
  object: 1000000
  # Largest estimated size of Helm's release Secret, in bytes. 0 disables the check.
  release: 1048576

networkPolicy:
  # Restrict incoming traffic. Only controllers can reach the agents.
  enabled: false
  # Peers that may reach the traffic ports. An empty list admits everyone.
  trafficFrom: []
  # Peers that may reach the metrics and status ports.
  monitoringFrom: []
  # Peers that may reach the webhook: the API server or its tunnel. An empty list admits everyone.
  webhookFrom: []
  # Further ingress rules for the controller pods.
  controllerIngress: []
  # Further ingress rules for the HAProxy pods.
  haproxyIngress: []

monitoring:
  podMonitor:
    # Create PodMonitors for controllers, agents and HAProxy.
    enabled: false
    # Scrape interval.
    interval: 30s
    # Labels that your Prometheus selects on.
    labels: {}
    # Target relabeling rules.
    relabelings: []
    # Metric relabeling rules.
    metricRelabelings: []
  serviceMonitor:
    # Create ServiceMonitors and headless Services instead.
    enabled: false
    # Scrape interval.
    interval: 30s
    # Labels that your Prometheus selects on.
    labels: {}
    # Target relabeling rules.
    relabelings: []
    # Metric relabeling rules.
    metricRelabelings: []
  prometheusRule:
    # Create the alerts.
    enabled: false
    # Labels that your Prometheus selects on.
    labels: {}
    # Names of alerts to omit.
    disabled: []
    # Further rules.
    extraRules: []
  ingressNginxRules:
    # Record the request count and duration of Ingresses under the metric names of ingress-nginx. Needs haproxy.telemetry.
    enabled: false
    # Labels that your Prometheus selects on.
    labels: {}
  grafanaDashboard:
    # Create a ConfigMap with the dashboard.
    enabled: false
    # Labels that Grafana's sidecar selects on.
    labels: {grafana_dashboard: "1"}
    # ConfigMap annotations, such as the folder.
    annotations: {}
