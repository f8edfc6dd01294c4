k8sResources:
  cache:
    createOnlyFields: ["spec.replicas"]
    template: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: cache
        namespace: {{ extraContext["controllerNamespace"] }}
      spec:
        replicas: {{ extraContext | dig("cache", "replicas") | fallback(2) }}
        # …
