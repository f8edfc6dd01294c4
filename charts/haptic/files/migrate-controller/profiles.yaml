# The controllers whose installations are translated, by the name of their library.
#   image, label   recognize the container, and the objects with this app.kubernetes.io/name
#   names          recognizes the ConfigMap and the Service by name
#   controller     the spec.controller of its IngressClasses, before an optional /NAME
#   settings       the key of the library's settings in extraContext, and its name in the Helm values
#   flags          the names of ingress-nginx's flags for its own
#   httpPort       the container's HTTP port
#   adminPort      the Service's port for the controller's metrics and profiler
#   harmlessFlags  untranslated flags that concern only its own process
# The keys of each ConfigMap are in ../migrate-nginx/keys.yaml and ../migrate-haproxy/keys.yaml.
templatingSettings:
  extraContext:
    migration:
      controllers:
        nginx-ingress:
          name: ingress-nginx
          image: ingress-nginx/controller
          label: ingress-nginx
          names: ingress-nginx-controller
          controller: k8s.io/ingress-nginx
          settings: nginxIngress
          defaultFlags: {ingress-class: nginx}
          httpPort: "80"
          harmlessFlags: '^(election-.*|publish-.*|validating-webhook.*|.*metrics.*|healthz-.*|health-check-timeout|profil.*|v|log.*|internal-logger-address|dynamic-configuration-retries|maxmind-.*|kubeconfig|apiserver-host|.*-buckets|bucket-factor|monitor-max-batch-size|(http|https|status|stream|default-server|ssl-passthrough-proxy)-port|update-status.*|report-.*|sync-.*|.*-grace-period|ingress-class-by-name|enable-ssl-passthrough|enable-annotation-validation|disable-(leader-election|sync-events|full-test))$'
        haproxytech:
          name: the HAProxy Kubernetes Ingress Controller
          image: '(haproxy|hapee).*/kubernetes-ingress([:@]|$)'
          label: kubernetes-ingress
          names: haproxy-kubernetes-ingress
          controller: haproxy.org/ingress-controller
          settings: haproxytech
          defaultFlags: {}
          flags:
            ingress.class: ingress-class
            empty-ingress-class: watch-ingress-without-class
            namespace-whitelist: watch-namespace
            namespace-blacklist: watch-namespace-selector
            configmap-tcp-services: tcp-services-configmap
            configmap-patternfiles: patternfiles-configmap
            configmap-errorfiles: errorfiles-configmap
          httpPort: "8080"
          adminPort: "6060"
          harmlessFlags: '^(log|pprof|prometheus|publish-service|.*-bind-(port|thread)|(controller|localpeer|quic-announce)-port|.*sync-period|channel-size|with-.*|(config|runtime)-dir|program|disable-(quic|ingress-status-update|writing-only-if-reload))$'
        haproxy-ingress:
          name: HAProxy Ingress
          image: '(^|/)haproxy-ingress([:@]|$)'
          label: haproxy-ingress
          names: haproxy-ingress
          controller: haproxy-ingress.github.io/controller
          settings: haproxyIngress
          defaultFlags: {ingress-class: haproxy}
          flags: {annotation-prefix: annotations-prefix}
          httpPort: "80"
          harmlessFlags: '^(v|log-.*|election-id|publish-.*|healthz-.*|ready-check-path|profiling|stats-.*|buckets-.*|sort-.*|master-.*|reload-.*|rate-limit-update|sync-period|wait-before-.*|update-status.*|report-.*|backend-shards|max-old-config-files|validate-config|track-old-instances|shutdown-timeout|enable-endpointslices-api)$'
