# Gateway API. Every snippet requires the kinds it reads, so the library is inactive until their CRDs exist.
#
#   fields/     the known fields, and what an unknown one closes
#   listeners/  validates Gateways and ListenerSets, resolves conflicts, allocates pod ports and renders Services
#   policies/   BackendTLSPolicy and CA bundles
#   routes/     attaches routes to listeners and turns their rules into map entries
#   haproxy/    frontends, maps and the matcher
#   status/     status conditions, and Events for ignored settings
#
# Objects are read through the records of records.yaml, because their schemas differ between versions and channels.
templatingSettings:
  extraContext:
    # Every GatewayClass with this controllerName is served. If enabled, the one named here is created.
    gatewayClass: {enabled: true, name: haptic, controllerName: haproxy-haptic.org/controller}
    gateway:
      # How long a Gateway keeps reporting its addresses after its Service has lost them.
      addressGracePeriod: 5m
      # Ranks routes by their own hostnames, instead of by the intersection with their listener's.
      routeHostnamePrecedence: false
      # The ports that HAProxy may bind for listeners.
      podPorts: {first: 20000, last: 29999}
      excludedPodPorts: []
      # Pod ports that require a PROXY header from every client, whatever extraContext.proxyProtocol says.
      proxyProtocolPorts: []
      # The Service of each Gateway; spec is merged into it. If disabled, HAProxy binds the listeners' own ports.
      service:
        enabled: true
        annotations: {}
        spec: {}
        # The defaults for annotations, labels and spec. The Helm chart takes them from haproxy.service.
        inherit: true
        inherited: {}
        # Annotations and labels that are not inherited.
        excludedKeys: []
        # What a Gateway may set through its parametersRef, and in spec.infrastructure itself.
        allowedParameters: [spec.type=ClusterIP]
        allowedInfrastructure: ["*"]
        # An existing load balancer keeps inherited annotations whose names match, since a change may replace it.
        replacingAnnotations:
          "(?i)internal|private|public|scheme|type$|class|subnet|network|vpc|vlan|pool|tier|zone|location|rbs$|\
          resource-group"
        # The labels of the HAProxy pods, for Services in controllerNamespace. The Helm chart sets them.
        podSelector: {}
    settingRules:
      gateway.service.spec: {open: true}

watchedResources:
  gatewayClasses:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1beta1]
    resources: gatewayclasses
    optional: true
    neededBy: gateways
    indexBy: [metadata.name]
    ignoreFields: [status, metadata.annotations]
  gateways:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1beta1]
    resources: gateways
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  listenerSets:
    apiVersions: [gateway.networking.k8s.io/v1]
    resources: listenersets
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  httpRoutes:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1beta1]
    resources: httproutes
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  grpcRoutes:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1alpha2]
    resources: grpcroutes
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  tlsRoutes:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1alpha3, gateway.networking.k8s.io/v1alpha2]
    resources: tlsroutes
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  tcpRoutes:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1alpha2]
    resources: tcproutes
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  referenceGrants:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1beta1]
    resources: referencegrants
    failClosed: true
    optional: true
    neededBy: gateways
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status, metadata.annotations]
  backendTLSPolicies:
    apiVersions: [gateway.networking.k8s.io/v1, gateway.networking.k8s.io/v1alpha3]
    resources: backendtlspolicies
    optional: true
    attachesTo: [httpRoutes, grpcRoutes, tlsRoutes, tcpRoutes, services]
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status, metadata.annotations]
    enableValidationWebhook: true
  namespaces:
    apiVersion: v1
    resources: namespaces
    # Their labels decide which routes may attach.
    failClosed: true
    indexBy: [metadata.name]
    ignoreFields: [spec, status, metadata.annotations]
  configMaps:
    apiVersion: v1
    resources: configmaps
    indexBy: [metadata.namespace, metadata.name]
    store: on-demand
