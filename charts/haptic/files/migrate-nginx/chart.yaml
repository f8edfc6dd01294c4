# What the check knows of ingress-nginx's Helm chart. src/toolkit/migration/check/nginx/chart.ts reads it.
defaults:
  controller:
    name: controller
    kind: Deployment
    ingressClass: nginx
    ingressClassResource: {enabled: true, name: nginx, controllerValue: k8s.io/ingress-nginx}
    service:
      enabled: true
      external: {enabled: true}
      type: LoadBalancer
      enableHttp: true
      enableHttps: true
      ports: {http: 80, https: 443}
      targetPorts: {http: http, https: https}

# RKE2 installs a variant of the chart.
rke2Defaults:
  controller: {kind: DaemonSet, watchIngressWithoutClass: true, hostPort: {enabled: true}, service: {enabled: false}}

# The values that become a flag of the controller.
flags:
  controller-class: controller.ingressClassResource.controllerValue
  ingress-class: controller.ingressClass
  watch-ingress-without-class: controller.watchIngressWithoutClass
  watch-namespace-selector: controller.scope.namespaceSelector
  health-check-path: controller.healthCheckPath
  enable-topology-aware-routing: controller.enableTopologyAwareRouting

# Regular expressions for the paths of values. Any other value that is set fails the check until it is accepted.
sections: '^controller(\.service(\.internal)?|\.ingressClassResource)?$'
read:
  - '^(tcp|udp|defaultBackend|\w+Override)$'
  - '^controller\.(name|kind|config|addHeaders|proxySetHeaders|allowSnippetAnnotations|extra(Args|Envs)|scope|podLabels)$'
  - '^controller\.(ingressClass|watchIngressWithoutClass|healthCheckPath|enableTopologyAwareRouting|host(Network|Port))$'
  - '^controller\.ingressClassResource\.(enabled|name|default|controllerValue|aliases)$'
  - '^controller\.service(\.internal)?\.(enabled|enableHttps?|external|annotations|labels|type|(target|node)?[pP]orts)$'
  - '^controller\.service(\.internal)?\.(loadBalancer(IP|SourceRanges|Class)|external(IPs|TrafficPolicy)|ipFamil(yPolicy|ies))$'
# Of those, these are lists, maps or numbers.
notText:
  - '^(tcp|udp|controller\.(config|addHeaders|proxySetHeaders|extra(Args|Envs)|scope))$'
  - '^controller\.service(\.internal)?\.(annotations|labels|loadBalancerSourceRanges|externalIPs|ipFamilies|ports(\.https?)?)$'
# These cannot affect requests.
harmless:
  - '^(enabled|global|commonLabels|revisionHistoryLimit|rbac|serviceAccount|podSecurityPolicy|imagePullSecrets|portNamePrefix)$'
  - '^controller\.(replicaCount|resources|resizePolicy|autoscaling\w*|keda|(min|max)(Available|Unavailable)|\w*EvictionPolicy)$'
  - '^controller\.(affinity|nodeSelector|tolerations|topologySpreadConstraints|(priority|runtime)ClassName|hostname|dns\w+)$'
  - '^controller\.(updateStrategy|\w+Seconds|\w+Probe|lifecycle|\w*[sS]ecurityContext|sysctls|shareProcessNamespace|existingPsp)$'
  - '^controller\.(image|container(Name|Port)|labels|(pod|config)?[aA]nnotations|configMapNamespace|tcp|udp|enableMimalloc)$'
  - '^controller\.(metrics|opentelemetry|admissionWebhooks|enableAnnotationValidations|networkPolicy|maxmindLicenseKey)$'
  - '^controller\.(publishService|reportNodeInternalIp|election\w+|disableLeaderElection|healthCheckHost|ingressClassByName)$'
  - '^controller\.ingressClassResource\.annotations$'
  - '^controller\.service(\.internal)?\.(appProtocol|clusterIPs?|healthCheckNodePort|allocateLoadBalancerNodePorts)$'
