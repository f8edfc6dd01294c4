# What `haptic migrate-check` knows about Go HAPTIC. Its type is Catalog in src/toolkit/migration/check/go/catalog.ts.
controller: haproxy-haptic.org/controller

# Annotations that mean something else here. The first entry whose `value`, a regular expression, matches applies.
#   use       the value that has the old meaning
#   unless    annotations that remove the difference
#   status    the default is `different`
#   security  the difference loses a protection
annotations:
  forwardfor:
    - {value: ^update$, use: add, security: true, note: "Go HAPTIC discards the client's X-Forwarded-For. Here pods get it."}
    - {value: ^add$, use: update, note: "Go HAPTIC appends to the client's X-Forwarded-For. Here it is discarded."}
  src-ip-header:
    - value: ^(x-real-ip|(x-)?client-ip)$
      security: true
      note: Go HAPTIC takes this header only from trusted proxies. Here any client can forge it. Remove the annotation,
        and list the proxies that send X-Forwarded-For in extraContext.trustedProxies.
  default-backend:
    - status: lost
      note: Go HAPTIC sends unmatched paths to this Service. Here it stands in for a Service without ready pods. Add
        the Prefix path / for it.
  consistent-hash-by:
    - value: ^(?!(source|uri)$)[^$]+$
      status: lost
      note: Go HAPTIC reads an HAProxy fetch. Here it is constant text, so one pod gets all requests. Use a variable.
  retries:
    - {value: ^0$, use: "3", note: "In Go HAPTIC 0 keeps the default. Here it turns retries off."}
  sso-auth-allowed-groups:
    - {value: ",", status: lost, note: "Go HAPTIC separates groups with commas. Put each on its own line."}
  canary-by-header:
    - &presence
      unless: [canary-by-header-value, canary-by-header-pattern]
      note: Go HAPTIC's manual selects the canary by presence. Here the value must be "always".
  canary-by-cookie: [{<<: *presence, unless: []}]
  auth-secret:
    - {unless: [auth-realm], note: "Go HAPTIC's default realm is Restricted. Set haproxy-haptic.org/auth-realm to keep it."}

# Helm values with another name. Any other value keeps its name if the chart's schema has it.
renamed:
  controller.replicaCount: controller.replicas
  controller.configName: config.name
  controller.ports.healthz: controller.healthPort
  controller.ports.metrics: controller.metricsPort
  controller.ports.webhook: controller.webhook.port
  controller.podSpec: controller
  controller.podSpec.imagePullSecrets: imagePullSecrets
  controller.rbac.create: rbac.create
  controller.monitoring: monitoring
  defaultSSLCertificate.secretName: defaultCertificate.secretName
  haproxy.replicaCount: haproxy.replicas
  haproxy.nbthread: haproxy.threads
  haproxy.networkPolicy.enabled: networkPolicy.enabled
  haproxy.podSpec: haproxy
  haproxy.ports.http: haproxy.service.http.port
  haproxy.ports.https: haproxy.service.https.port
  haproxy.ports.stats: haproxy.ports.status
  haproxy.ports.dataplane: haproxy.agent.port
  haproxy.ports.agentMetrics: haproxy.agent.metricsPort

# Helm values that are not copied.
omitted:
  ingressClass: &taken {status: different, note: "The old release holds this, so it is not copied."}
  gatewayClass: *taken
  haproxy.service.http.nodePort: *taken
  haproxy.service.https.nodePort: *taken
  haproxy.service.loadBalancerIP:
    security: true
    note: The old Service holds this address. If it is private, set another in haproxy.service.loadBalancerIP.
  extraDeploy: {note: The old release owns these objects. Put copies with new names into extraObjects.}
  haproxyVersion: &image {status: different, note: One image holds the controller and HAProxy. Set image.repository.}
  haproxy.image: *image
  controller.image: *image
  credentials: &tls {status: different, note: Agents always use mutual TLS. See tls.source.}
  haproxy.agent.tls: *tls
  haproxy.enabled: {note: "For pods of your own, set haproxy.replicas to 0, and podSelector in controller.config."}
  haproxy.keda: {note: Use haproxy.autoscaling.}
  controller.networkPolicy.enabled: {status: different, note: networkPolicy.enabled covers all pods.}
  controller.rbac.releaseNamespaceSecretsOnly: {note: Use controller.watchNamespaces.}
  controller.templateLibraries.customCrdExample: {note: There is no such library.}
  controller.templateLibraries.kubernetesBackends.podReadinessGate:
    note: Remove the readiness gate from your pods, or they never become ready.
  spoaHub.plugins: {security: true, note: Run a WAF or another SPOP agent with spoaHub.agent.}
  vector: {note: Use haproxy.telemetry.}
# A value without an equivalent loses a protection if its path matches this.
protective: '^haproxy\.networkPolicy\.|\.extraContext\.(waf|governance\.rules)$'

# Go HAPTIC's defaults that differ. `value` restores one.
defaults:
  haproxy.service.type:
    {value: NodePort, security: true, note: "Go HAPTIC defaults to NodePort, and this chart to a public LoadBalancer."}
  networkPolicy.enabled:
    value: true
    security: true
    note: Go HAPTIC creates NetworkPolicies by default. Those of this chart are optional, and restrict only incoming traffic.
  haproxy.service.http.nodePort: {note: Go HAPTIC defaults to the node ports 30080 and 30443. Here Kubernetes picks them.}
  controller.templateLibraries.governance.enabled: {value: true, note: Go HAPTIC enables this library by default.}
  controller.config.templatingSettings.extraContext.http3.enabled: {note: HTTP/3 is off by default here.}
  controller.config.templatingSettings.extraContext.hardStopAfter:
    {note: "After a reload, Go HAPTIC closes old connections in 60s. Here they get 10m."}
  controller.config.templatingSettings.extraContext.routeDefaults.request-buffering:
    {note: Go HAPTIC buffers request bodies by default. Here a route needs haproxy-haptic.org/request-buffering.}

# With these values, the new release serves nothing of the old one's.
beside:
  ingressClass: {name: haptic-next, controller: haproxy-haptic.org/next, classless: ignore}
