# Helm values with every optional feature, for the conformance suite and the size gates. Route policies are on by default.
controller:
  templateLibraries:
    governance: {enabled: true}
    zoneAwareRouting: {enabled: true}
  config:
    templatingSettings:
      extraContext:
        governance:
          rules:
            hostnames: {enabled: true, resource: httpRoutes, path: spec.hostnames, required: true, enforcement: audit}
        # Nothing listens there, so the sidecar builds spans and fails to export them.
        tracing: {enabled: true, otlp: {endpoint: "http://127.0.0.1:4318"}}
haproxy:
  telemetry: {enabled: true}
rateLimit:
  shared: {enabled: true}
cache:
  varnish: {enabled: true}
networkPolicy: {enabled: true}
sharedAddress: {namespaces: [default]}
