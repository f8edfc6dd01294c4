# A cluster IP stays in use without pods, because a mesh may have remote ones. The exception is a backend whose requests
# have somewhere else to go: its option `isCanary` is set, or its `fallbackService`, NAMESPACE/NAME[:PORT], can serve.
templatingSettings:
  extraContext:
    # Gives the backends of routes those options. Turn it off if a mesh has pods in other clusters.
    serviceUpstreamFallback: true

templateSnippets:
  util-cluster-ip:
    template: |
      {%- import "util-endpoints" for Endpoints, Ready, Unready -%}
      {%- import "util-services" for ResolveService, ServicePort -%}
      {%%
        // Ports are ignored, because the slices' may lag behind the Service's.
        var hasServingPods = func(service resources.services.T) bool {
          for _, slice := range resources.endpointSlices.Fetch(service.metadata.namespace, service.metadata.name) {
            for _, each := range slice.endpoints {
              if fallback(dig(each, "conditions", "ready"), true) or dig(each, "conditions", "serving") {
                return true
              }
            }
          }
          return false
        }

        var canServe = func(reference string) bool {
          parts := regexp(`^([^/]*)/([^:]*):?(.*)$`).FindSubmatch(reference)
          namespace, name, wanted := parts[1], parts[2], parts[3]
          if wanted == "" {
            wanted = "80"
            if service := resources.services.GetSingle(namespace, name); not isNil(service) and service.spec.ports {
              wanted = tostring(service.spec.ports[0].port)
            }
          }
          if port := ResolveService(namespace, name, wanted); port.Reason == "" {
            for _, endpoint := range Endpoints(port) {
              if endpoint.State != Unready {
                return true
              }
            }
          }
          return false
        }

        var ClusterIPState = func(port ServicePort, options map[string]any) int {
          mayFallBack := options.isCanary or options.fallbackService
          if not mayFallBack or not port.Service.spec.selector or hasServingPods(port.Service) {
            return Ready
          }
          if options.isCanary or canServe(options.fallbackService) {
            return Unready
          }
          return Ready
        }
      %%}
