# Turns annotations and HAProxyRoutePolicies into settings, and settings into route steps and backend options.
#
#   lookup.yaml       finds the setting behind an annotation's key
#   values.yaml       parses its text
#   read.yaml         combines an object's annotations with the defaults that it inherits
#   context.yaml      reports their problems
#   hooks.yaml        applies the settings to an Ingress's routes, and backends.yaml to their backends
#   gateway/          the same for the routes of Gateway API
#   guard-order.yaml  the order of a route's steps
#   catalog/          the features, each with its settings and steps
#   route-policy/     HAProxyRoutePolicy
#   unread-guards/    closes routes whose guard belongs to a library that is off
watchedResources:
  configMaps:
    apiVersion: v1
    resources: configmaps
    indexBy: [metadata.namespace, metadata.name]
    store: on-demand

templatingSettings:
  extraContext:
    annotations:
      # Raw HAProxy configuration gives every Ingress author control of the whole proxy.
      allowSnippets: false
      # Also covers ConfigMaps.
      allowCrossNamespaceSecrets: false
      # Full annotation keys that are treated as absent.
      ignore: []
      # Verifies all https:// and grpcs:// auth and mirror URLs: a file in the HAProxy pod, or @system-ca. With "", the
      # system's CAs verify the hosts outside the cluster that HAPTIC's own annotations name.
      caFile: ""
      # Exceptions for the hosts of those URLs, as HOST: {ca: PEM, serverName: NAME} or HOST: {verify: false}.
      urlHosts: {}
      # NAMESPACE/NAME[:PORT] of the Service that provides error pages for Ingresses without a default-backend.
      defaultBackendService: ""
      # An unknown annotation with such a name is probably a misspelled access rule, so it fails closed.
      securityPattern: auth|(allow|deny|white|black|client)-?list|source-range|jwt|api-key|waf|modsec
      # Names the library to enable when no dialect claims a prefix.
      libraries:
        nginx.ingress.kubernetes.io/: nginx-ingress
        haproxy.org/: haproxytech
        haproxy.com/: haproxytech
        haproxy-ingress.github.io/: haproxy-ingress
        ingress.kubernetes.io/: haproxy-ingress or haproxytech
