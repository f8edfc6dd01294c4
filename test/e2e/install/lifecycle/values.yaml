# Every optional feature of the last release. Small CPU requests let a rollout fit a node with two cores, and long
# timeouts keep the verdicts independent of the machine's load.
controller:
  resources: {requests: {cpu: 80m}}
  templateLibraries:
    haproxytech: {enabled: true}
    haproxyIngress: {enabled: true}
    nginxIngress: {enabled: true}
    traefik: {enabled: true}
    clusterTrustBundles: {enabled: true}
    spoaHub: {enabled: true}
    governance: {enabled: true}
    zoneAwareRouting: {enabled: true}
    clientLists: {enabled: true}
  webhook:
    objectSelector:
      matchExpressions: [{key: skip-webhook, operator: DoesNotExist}]
  config:
    templatingSettings:
      extraContext:
        annotations: {allowSnippets: true}
        spoaHub: {timeout: 8s}
        clientLists:
          scanners: {action: deny, routes: all, configMap: default/scanners}
        # The application answers 200 to any request, so it also serves as the collector.
        tracing: {enabled: true, otlp: {endpoint: "http://web.default.svc"}}
haproxy:
  resources: {requests: {cpu: 100m}}
  extraVolumes: [{name: coraza, configMap: {name: coraza}}, {name: coraza-tmp, emptyDir: {}}]
  telemetry: {enabled: true, resources: {requests: {cpu: 20m}}}
rateLimit:
  shared:
    enabled: true
    timeoutMs: 2000
    resources: {requests: {cpu: 20m}}
    managedStore: {image: "localhost/haptic-services:1", resources: {requests: {cpu: 20m}}}
cache:
  varnish: {enabled: true, image: "localhost/haptic-services:1", resources: {requests: {cpu: 20m}}}
spoaHub:
  agent:
    image: localhost/coraza-agent:1
    args: [/etc/coraza/config.yaml, "9000"]
    resources: {requests: {cpu: 20m}}
    volumeMounts: [{name: coraza, mountPath: /etc/coraza}, {name: coraza-tmp, mountPath: /tmp}]
sharedAddress: {namespaces: [default]}
networkPolicy: {enabled: true}
signIn: {enabled: true, allowedIssuers: ["http://provider.default.svc"]}
