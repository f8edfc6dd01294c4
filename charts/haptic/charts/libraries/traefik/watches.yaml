# Traefik's kinds. A cluster can have objects in both API groups, so each kind has two watches. Any CRD may be missing.
watchedResources:
  traefikMiddlewares:
    apiVersions: [traefik.io/v1alpha1]
    resources: middlewares
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  containousMiddlewares:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: middlewares
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  traefikIngressRoutes:
    apiVersions: [traefik.io/v1alpha1]
    resources: ingressroutes
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  containousIngressRoutes:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: ingressroutes
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  traefikIngressRouteTCPs:
    apiVersions: [traefik.io/v1alpha1]
    resources: ingressroutetcps
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  containousIngressRouteTCPs:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: ingressroutetcps
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  traefikMiddlewareTCPs:
    apiVersions: [traefik.io/v1alpha1]
    resources: middlewaretcps
    optional: true
    indexBy: [metadata.namespace, metadata.name]
  containousMiddlewareTCPs:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: middlewaretcps
    optional: true
    indexBy: [metadata.namespace, metadata.name]
  traefikServersTransports:
    apiVersions: [traefik.io/v1alpha1]
    resources: serverstransports
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  containousServersTransports:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: serverstransports
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  traefikTLSOptions:
    apiVersions: [traefik.io/v1alpha1]
    resources: tlsoptions
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  containousTLSOptions:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: tlsoptions
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  traefikTLSStores:
    apiVersions: [traefik.io/v1alpha1]
    resources: tlsstores
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  containousTLSStores:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: tlsstores
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    enableValidationWebhook: true
  traefikServices:
    apiVersions: [traefik.io/v1alpha1]
    resources: traefikservices
    optional: true
    indexBy: [metadata.namespace, metadata.name]
  containousServices:
    apiVersions: [traefik.containo.us/v1alpha1]
    resources: traefikservices
    optional: true
    indexBy: [metadata.namespace, metadata.name]

templateSnippets:
  # Each of these exists only while its CRD does.
  traefik-watch-traefikMiddlewares: {requires: [traefikMiddlewares], template: traefikMiddlewares}
  traefik-watch-containousMiddlewares: {requires: [containousMiddlewares], template: containousMiddlewares}
  traefik-watch-traefikIngressRoutes: {requires: [traefikIngressRoutes], template: traefikIngressRoutes}
  traefik-watch-containousIngressRoutes: {requires: [containousIngressRoutes], template: containousIngressRoutes}
  traefik-watch-traefikIngressRouteTCPs: {requires: [traefikIngressRouteTCPs], template: traefikIngressRouteTCPs}
  traefik-watch-containousIngressRouteTCPs:
    {requires: [containousIngressRouteTCPs], template: containousIngressRouteTCPs}
  traefik-watch-traefikMiddlewareTCPs: {requires: [traefikMiddlewareTCPs], template: traefikMiddlewareTCPs}
  traefik-watch-containousMiddlewareTCPs: {requires: [containousMiddlewareTCPs], template: containousMiddlewareTCPs}
  traefik-watch-traefikServersTransports: {requires: [traefikServersTransports], template: traefikServersTransports}
  traefik-watch-containousServersTransports:
    {requires: [containousServersTransports], template: containousServersTransports}
  traefik-watch-traefikTLSOptions: {requires: [traefikTLSOptions], template: traefikTLSOptions}
  traefik-watch-containousTLSOptions: {requires: [containousTLSOptions], template: containousTLSOptions}
  traefik-watch-traefikTLSStores: {requires: [traefikTLSStores], template: traefikTLSStores}
  traefik-watch-containousTLSStores: {requires: [containousTLSStores], template: containousTLSStores}
  traefik-watch-traefikServices: {requires: [traefikServices], template: traefikServices}
  traefik-watch-containousServices: {requires: [containousServices], template: containousServices}

  # Reads an object from whichever API group has it.
  util-traefik-watches:
    template: |
      {%%
        // The watches of a kind whose CRDs exist, the current API group first. `kinds` is a plural, such as TLSOptions.
        var TraefikWatches = func(kinds string) []string {
          installed := render_glob "traefik-watch-*"
          return []string{"traefik" + kinds, "containous" + kinds} | filter(alias => installed contains alias)
        }

        // The object from either API group, or nil.
        var TraefikObject = func(kinds string, namespace string, name string) any {
          for alias in TraefikWatches(kinds) {
            if object := resource(alias).GetSingle(namespace, name); not isNil(object) {
              return object
            }
          }
          return nil
        }
      %%}

  util-traefik-sources:
    template: |
      {%%
        // The bindings that run an incremental snippet for each object of these kinds, as far as their CRDs exist.
        // A kind is "ingresses" or a plural such as IngressRoutes.
        var Sources = func(kinds ...string) string {
          bindings := map[string]any{}
          for kind in kinds {
            for alias in []string{kind, "traefik" + kind, "containous" + kind} {
              if alias == "ingresses" or templateSnippets contains "traefik-watch-" + alias {
                bindings[alias] = map[string]any{}
              }
            }
          }
          return toJSON(bindings)
        }
      %%}
