# The form in which rules see a route of any kind. The files in routes/ fill it in.
#
# A layer is a map of settings from the catalog: those of the route's annotations, or of one policy, filter or
# Middleware. All layers apply. A layer can have further keys:
#   origin            names its object in messages
#   forgeableAddress  its allow list reads an address that clients can choose
#   any other name    a feature that has no settings, such as URLRewrite. reachOf in setting-rules.yaml lists these
templateSnippets:
  util-governance-route:
    template: |
      {%- import "util-annotation-records" -%}
      {%- import "util-governance-rules" for GovernedObject, Rule -%}
      {%%
        // One path of an Ingress, or one rule of another route.
        type GovernedRoute record {
          object GovernedObject
          // Such as "spec.rules[0]: ", for messages.
          location string
          // The first is that of the annotations, and `sources` has the annotation behind each of its settings.
          layers []map[string]any
          sources map[string]Origin
          // A header that the route's author has chosen as the client's address.
          clientHeader string
          // It serves nothing by itself, or waits for a policy or a Middleware, so it need not have any setting.
          isIdle bool
          isStream, isPlainOnly, isTLSOnly bool

          // For routes/middlewares.yaml: the rule, with its listener or entry points. An Ingress has none.
          rule, listener any
          entryPoints []string
          awaitsMiddleware, hasMiddlewares bool
        }

        // Starts the description with the route's annotations and defaults, which may be nil.
        var DescribeRoute = func(object GovernedObject, annotations Annotations) GovernedRoute {
          route := GovernedRoute{object: object, sources: annotations.sources}
          AddLayer(route, merge(annotations.settings, nil))
          origin := annotations.sources["src-ip-header"]
          if origin.layer != "extraContext.routeDefaults" and origin.namespace == object.metadata.namespace {
            route.clientHeader = annotations.settings["src-ip-header"]
          }
          return route
        }

        var AddLayer = func(route GovernedRoute, settings map[string]any) {
          route.layers = append(route.layers, settings)
        }

        var HasSetting = func(route GovernedRoute, setting string) bool {
          return len(route.layers | filter(layer => layer[setting])) > 0
        }

        // Whether it serves requests without TLS. Ask after CheckSettings, which adds the Middlewares.
        var LacksTLS = func(route GovernedRoute) bool {
          return not (route.isTLSOnly or route.awaitsMiddleware or HasSetting(route, "https-redirect"))
        }
      %%}
