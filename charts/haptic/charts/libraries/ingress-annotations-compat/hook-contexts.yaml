# What the bundled annotation hooks pass to their functions. Users' hooks have the same values under short names.
templateSnippets:
  # KeyContext      the variable `keyContext` of annotation-read-as-*
  # IngressContext  an Ingress as a whole, in the stage route-inputs
  # RouteContext    the variable `routeContext` of annotation-policy-* and annotation-match-*
  # BackendContext  the variable `backendContext` of annotation-backend-*
  # On a route of Gateway API, `ingress` is that route and `path` is nil.
  util-annotation-contexts:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-route-records" for BackendSpec, RouteView -%}
      {%%
        // `values` has the annotations. A hook fills in `readAs` to read a key as another, or as "" to ignore it.
        type KeyContext record { annotations Annotations; values, readAs map[string]string }

        type IngressContext record {
          annotations Annotations
          settings map[string]any
          ingress IngressObject
          rank string
        }

        type RouteContext record {
          annotations Annotations
          settings map[string]any
          ingress IngressObject
          options IngressOptions
          path IngressPath
          route RouteView
          rank, canaryKey string
          canary any
        }

        type BackendContext record {
          annotations Annotations
          settings map[string]any
          ingress IngressObject
          path IngressPath
          serviceName string
          backend BackendSpec
        }

        var NewRouteContext = func(
          ingress IngressObject, options IngressOptions, path IngressPath, route RouteView, rank string,
        ) RouteContext {
          annotations := options.annotations
          if isNil(annotations) {
            annotations = Annotations{object: ingress, settings: map[string]any{}}
          }
          return RouteContext{
            annotations: annotations, settings: annotations.settings,
            ingress: ingress, options: options, path: path, route: route, rank: rank,
          }
        }

        // Appends to the option body, profile or flags.
        var AddLine = func(backend BackendSpec, option string, text string) {
          backend[option] = append(toSlice(backend[option]), text)
        }
      %%}
