# Decides whether a backend with the option clusterIP sends requests to that address.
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
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-services" for ResolveService, ServicePort -%}
      {%%
        // Ports are ignored, because the slices' may lag behind the Service's.
        var hasServingPods = func(service resources.services.T) bool {
          for slice in resources.endpointSlices.Fetch(service.metadata.namespace, service.metadata.name) {
            for endpoint in slice.endpoints {
              if fallback(endpoint.conditions.ready, true) or endpoint.conditions.serving {
                return true
              }
            }
          }
          return false
        }

        var firstPort = func(namespace string, name string) string {
          if ports := resources.services.GetSingle(namespace, name).spec.ports; ports {
            return tostring(ports[0].port)
          }
          return "80"
        }

        // Whether the Service NAMESPACE/NAME[:PORT] has an endpoint that takes requests.
        var canServe = func(reference string) bool {
          parts := regexp(`^([^/]*)/([^:]*):?(.*)$`).FindSubmatch(reference)
          namespace, name, wanted := parts[1], parts[2], parts[3]
          if wanted == "" {
            wanted = firstPort(namespace, name)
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

        // The state of the cluster IP as an endpoint: Unready if its requests should go elsewhere.
        var ClusterIPState = func(port ServicePort, options BackendSpec) int {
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
