# In ingress-nginx, the paths of a host that no rule has belong to a location / with the annotations of the host's
# oldest Ingress. Its requests go to the default backend, and never to a wildcard host or to rules without a host.
templateSnippets:
  util-nginx-root:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-ingress-records" for IngressRule -%}
      {%- import "util-names" for AgeRank -%}
      {%%
        // Publishes the name of the Ingress that has the implicit root, or "" if a rule has all paths of the host.
        var PublishRoot = func(ingress resources.ingresses.T, rule IngressRule) {
          publish := func(precedence string, name string) {
            key := join_key(" ", ingress.metadata.namespace, rule.host, "root")
            shared.PublishRanked("nginx-hosts", key, precedence + AgeRank(ingress), name)
          }
          paths := rule.http.paths
          rootPaths := paths | filter(path => path.path == "/" and path.pathType != "Exact")
          if ingress.spec.defaultBackend or rootPaths {
            publish("0", "")
          } else if not paths {
            // Such a rule has no other purpose.
            publish("1", ingress.metadata.name)
          } else if paths | reject(path => IsChallengePath(path.path)) {
            // A solver's temporary Ingress must not take the host from a wildcard.
            publish("2", ingress.metadata.name)
          }
        }
      %%}

  # Every rule, default backend and redirect wins over an implicit root. Among namespaces, one with a setting for the
  # whole host wins, and then the oldest.
  # Inherits: host, ingress, options
  ingress-host-620-nginx-implicit-root:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%%-
        options.hasImplicitRoot = false
        s := options.annotations.settings
        if not options.isNginx or host == "" or s["ssl-passthrough"] {
          return
        }
        key := join_key(" ", ingress.metadata.namespace, host, "root")
        owner, _ := shared.Select("route-inputs", "nginx-hosts", key)
        options.hasImplicitRoot = owner == ingress.metadata.name
        // The smallest rank wins, and "~" sorts last.
        options.implicitRootRank = "~~~"
        if s["root-redirect"] or options.nginxServer {
          options.implicitRootRank = "~~"
        }
      -%%}

  # Inherits: path, route
  ingress-route-410-nginx-implicit-root:
    template: |
      {%- import "util-ingress-records" for IngressPath -%}
      {%- import "util-nginx-default-backend" for UseDefaultBackend -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if path.isImplicit {
          route.flags = append(toStringSlice(route.flags), "implicit")
          UseDefaultBackend(route)
        }
      -%%}

  util-nginx-default-backend:
    template: |
      {%- import "util-error-page-steps" for UseServicePort -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Sends the route to the operator's default Service, if there is a usable one.
        var UseDefaultBackend = func(route RouteView) {
          id := split(tostring(extraContext.annotations.defaultBackendService), "/")
          if len(id) != 2 {
            return
          }
          if backend := UseServicePort(id[0], id[1]); backend.Reason == "" {
            route.backend, route.serviceBackend = backend.Name, backend.Name
          }
        }
      %%}
