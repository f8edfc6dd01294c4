# Keeps a tenant's settings from skipping what the operator's hooks and global snippets enforce.
templateSnippets:
  # Inherits: route
  passthrough-check-600-nginx-snippets:
    template: |
      {%- if route.hasGlobalReturn -%}
      return or limit_except in a snippet of extraContext.nginxIngress
      {% end -%}

  # Inherits: ingress, options, path, rank, route
  ingress-finish-050-nginx-locations:
    template: |
      {%%-
        if route.nginxServerStep and not route.closed {
          _ = render "nginx-close-locations" inherit_context
        }
      -%%}

  # A location of the server-snippet runs none of the route's guards. Its author may skip only those of annotations.
  # Inherits: ingress, options, path, rank, route
  nginx-close-locations:
    template: |
      {%- import "util-annotate-route" for AnnotateRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-route-filters" for Filter, GuardsOfStream -%}
      {%%-
        server := route.nginxServerStep
        guardsIn := func(chain string) []string { return GuardsOfStream(replace(chain, server.text, "")) }
        guards := guardsIn(route.policy)
        if not guards and route.backend == route.serviceBackend {
          return
        }
        // Steps do not record their hook. Those that a route has without any bundled setting are the operator's.
        stepsOf := func(route map[string]any, options map[string]any) string {
          AnnotateRoute(NewRouteContext(ingress, options, path, route, rank))
          return route.policy
        }
        context := merge(options.annotations, map[string]any{"settings": UserSettings(options.annotations)})
        context["sources"] = merge(context.sources, nil)
        steps := stepsOf(merge(route, nil), merge(options, map[string]any{"annotations": context, "nginxServer": nil}))
        // A location does check the host's client certificates.
        printed := GuardsOfStream(steps) | reject(step => hasPrefix(step, "client_certificate"))
        earlier := guardsIn(route.annotationSteps)
        added := guards | reject(step => earlier contains step)
        if printed or added or route.backend != route.serviceBackend {
          words := append([]any{}, toSlice(server.words)...)
          for position in toSlice(server.services) {
            words[toint(position)] = "service_unavailable"
          }
          route["policy"] = replace(route.policy, server.text, Filter("nginx_server", words...))
          problem := "proxy_pass in the server-snippet would skip an access check of the operator, " +
            "so its location returns 503."
          recordEvent(ingress, "UnsupportedGuard", problem + " Use a path of the Ingress instead.", "error")
        }
      -%%}
