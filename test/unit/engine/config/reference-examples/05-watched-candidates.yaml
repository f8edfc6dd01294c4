watchedResources:
  tcproutes:
    apiVersions:
      - gateway.networking.k8s.io/v1
      - gateway.networking.k8s.io/v1alpha2
    optional: true
    resources: tcproutes
    indexBy:
      - metadata.namespace
      - metadata.name
