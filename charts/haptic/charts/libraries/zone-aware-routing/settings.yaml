# The resources that zone-aware routing watches, and its settings. weights.yaml describes how it works.
watchedResources:
  # As in kubernetes-backends, but with the hints.
  endpointSlices:
    ignoreFields: [metadata.annotations, "endpoints[*].nodeName", "endpoints[*].zone"]
  nodes:
    apiVersion: v1
    resources: nodes
    indexBy: [metadata.name]
    ignoreFields: [metadata.annotations, spec, status]

templatingSettings:
  extraContext:
    zoneAwareRouting:
      # A request tries the local pods first, so it needs one retry for each of them that has just failed.
      retries: 8

templateSnippets:
  features-020-check-zone-aware-routing:
    template: |
      {%%
        if retries := extraContext.zoneAwareRouting.retries; not regex_search(tostring(retries), `^[1-9]\d?$`) {
          fail("extraContext.zoneAwareRouting.retries is " + toJSON(retries) + ". Use a number from 1 to 99.")
        }
      %%}
