# Keeps a tenant's settings from skipping what the operator's hooks and global snippets enforce.
templateSnippets:
  # Names the guard that TLS passthrough would skip.
  # Inherits: route
  passthrough-check-600-nginx-snippets:
    template: |
      {%- if route.hasGlobalReturn -%}
      return or limit_except in a snippet of extraContext.nginxIngress
      {% end -%}

  # A location of the server-snippet runs none of the route's guards. Its author may skip only those of annotations.
  # Inherits: ingress, options, path, rank, route
  ingress-finish-050-nginx-locations:
    template: |
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-nginx-close-locations" for CloseUnguardedLocations -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if route.nginxServerStep and not route.closed {
          CloseUnguardedLocations(NewRouteContext(ingress, options, path, route, rank))
        }
      -%%}

  util-nginx-close-locations:
    template: |
      {%- import "util-annotate-route" for AnnotateRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext, RouteContext -%}
      {%- import "util-nginx-records" for ServerStep -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-route-filters" for Filter, GuardsOfStream -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Steps do not record their hook. Those that a route has without any bundled setting are the operator's.
        var guardsOfOperatorHooks = func(context RouteContext) []string {
          annotations := merge(context.annotations, map[string]any{
            "settings": UserSettings(context.annotations), "sources": merge(context.annotations.sources, nil),
          })
          options := merge(context.options, map[string]any{"annotations": annotations, "nginxServer": nil})
          var route RouteView = merge(context.route, nil)
          AnnotateRoute(NewRouteContext(context.ingress, options, context.path, route, context.rank))
          // A location does check the host's client certificates.
          return GuardsOfStream(route.policy) | reject(step => hasPrefix(step, "client_certificate"))
        }

        // Whether the operator's hooks have given the route a guard or another backend.
        var isGuardedByOperator = func(context RouteContext, server ServerStep) bool {
          route := context.route
          guardsIn := func(chain string) []string { return GuardsOfStream(replace(chain, server.text, "")) }
          guards, hasOtherBackend := guardsIn(route.policy), route.backend != route.serviceBackend
          if not guards and not hasOtherBackend {
            return false
          }
          ofHooks, ofAnnotations := guardsOfOperatorHooks(context), guardsIn(route.annotationSteps)
          addedLater := guards | reject(step => ofAnnotations contains step)
          return ofHooks or addedLater or hasOtherBackend
        }

        // Makes each proxy_pass of the server-snippet answer 503 if it would skip a guard of the operator.
        var CloseUnguardedLocations = func(context RouteContext) {
          route := context.route
          var server ServerStep = route.nginxServerStep
          if not isGuardedByOperator(context, server) {
            return
          }
          words := append([]string{}, server.words...)
          for position in server.services {
            words[position] = "service_unavailable"
          }
          route.policy = replace(route.policy, server.text, Filter("nginx_server", toSlice(words)...))
          problem := "proxy_pass in the server-snippet would skip an access check of the operator, " +
            "so its location returns 503."
          recordEvent(context.ingress, "UnsupportedGuard", problem + " Use a path of the Ingress instead.", "error")
        }
      %%}
