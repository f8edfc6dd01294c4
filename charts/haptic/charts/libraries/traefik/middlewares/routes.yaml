# Gives Ingresses and Gateway API routes their Middlewares. These run after the steps of annotations and policies.
templateSnippets:
  # Translates the Middlewares once for all paths.
  # Inherits: ingress, options, rank
  ingress-options-600-traefik-middlewares:
    template: |
      {%- import "util-traefik-ingress-middlewares" for MiddlewaresAnnotation, UseIngressMiddlewares -%}
      {%%-
        entryPoints, written := extraContext.traefik.entryPoints, ingress.metadata.annotations[MiddlewaresAnnotation]
        if tostring(written) != "" or keys(entryPoints) | filter(name => entryPoints[name].middlewares) {
          UseIngressMiddlewares(ingress, options, rank)
        }
      -%%}

  util-traefik-ingress-middlewares:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-traefik-ingresses" for IsTraefiks -%}
      {%- import "util-traefik-middlewares" for MiddlewareUse, UseMiddlewares -%}
      {%- import "util-traefik-own-ports" for HasOwnPort -%}
      {%%
        const MiddlewaresAnnotation = "traefik.ingress.kubernetes.io/router.middlewares"

        var listIn = func(ingress IngressObject, annotation string) []string {
          return regexp(`[^,\s]+`).FindAll(ingress.metadata.annotations[annotation], -1)
        }

        // Leaves the result in `options`, for the hooks below.
        var UseIngressMiddlewares = func(ingress IngressObject, options IngressOptions, rank string) {
          entryPoints := extraContext.traefik.entryPoints
          names := listIn(ingress, "traefik.ingress.kubernetes.io/router.entrypoints")
          if not names and IsTraefiks(ingress) {
            names = keys(entryPoints) | filter(name => entryPoints[name].asDefault)
          } else if not names {
            // An empty list would stand for all entry points.
            names = append(keys(entryPoints) | reject(name => HasOwnPort(name)), "")
          }
          chain := UseMiddlewares(MiddlewareUse{
            Object: ingress, Kind: "ingress", Rank: rank, Field: MiddlewaresAnnotation,
            References: listIn(ingress, MiddlewaresAnnotation), EntryPoints: names,
          })
          options.middlewareSteps, options.middlewareProblem = chain.Steps, chain.Problem
          options.compressedTypes = chain.CompressedTypes
        }
      %%}

  # Inherits: options, route
  ingress-route-600-traefik-middlewares:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-route-records" -%}
      {%- import "util-traefik-fields" for CloseRoute -%}
      {%%-
        if options.middlewareProblem {
          CloseRoute(route)
        } else if options.middlewareSteps and not route.closed {
          route.policy += options.middlewareSteps
        }
      -%%}

  # Inherits: options, serverOpts
  backend-directives-600-traefik-compression:
    template: |
      {%- import "util-traefik-compression" for Compress -%}
      {%- if options.compressedTypes %}{% Compress(serverOpts, options.compressedTypes) %}{% end -%}

  # The kinds that the gateway library accepts in a rule's ExtensionRef filter.
  traefik-extension-kinds:
    template: traefik.io/Middleware traefik.containo.us/Middleware

  # Runs the Middlewares of a rule's ExtensionRef filters. A listener counts as the entry points of its protocol.
  # Inherits: attachment, object, route, rule
  gateway-route-600-traefik-middlewares:
    template: |
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-records" -%}
      {%- import "util-traefik-middlewares" for MiddlewareUse, UseMiddlewares -%}
      {%%-
        if object.kind != "HTTPRoute" and object.kind != "GRPCRoute" {
          return
        }
        entryPoints, port := extraContext.traefik.entryPoints, toLower(attachment.Listener.mode)
        names := keys(entryPoints) | filter(name => entryPoints[name].port == port)
        kinds := split(render "traefik-extension-kinds", " ")
        references := toSlice(rule.filters) | map(each => each.extensionRef) |
          filter(ref => kinds contains ref.group + "/" + ref.kind)
        if not references and not (names | filter(name => entryPoints[name].middlewares)) {
          return
        }
        chain := UseMiddlewares(MiddlewareUse{
          Object: object, Kind: object.kind, Rank: AgeRank(object), References: references,
          Field: "spec.rules[" + split(route.id, "/")[3] + "].filters",
          // An empty list would stand for all entry points.
          EntryPoints: append(names, ""),
        })
        route.filterGuards += chain.Steps
        if chain.CompressedTypes != "" {
          route.backendSettings = merge(route.backendSettings, map[string]any{"compressed": chain.CompressedTypes})
        }
        if chain.Problem != "" {
          route.closed = true
          // Admission already has the Event as a warning.
          if not route.unresolved and renderSubject.mode != "admission" {
            route.unresolved = map[string]any{"reason": "MiddlewareUnavailable", "message": chain.Problem}
          }
        }
      -%%}

  # Inherits: ruleBackend
  gateway-rule-backend-700-traefik-compression:
    template: |
      {%- import "util-gateway-rule-backend" -%}
      {%- import "util-traefik-compression" for Compress -%}
      {%%-
        if types := ruleBackend.settings.compressed; types and (ruleBackend.hop == "" or ruleBackend.hop == "http") {
          Compress(ruleBackend.backend, types)
        }
      -%%}

  # Passes the allow lists of entry points to `addList`, if the route's steps have them.
  # Inherits: addList, steps
  inherited-allow-lists-600-traefik:
    template: |
      {%- import "util-inherited-allow-lists" for InheritedAllowList -%}
      {%- import "util-traefik-middleware" for Middleware -%}
      {%- import "util-traefik-middleware-references" for ResolveMiddlewares -%}
      {%%-
        entryPoints := extraContext.traefik.entryPoints
        added := map[string]bool{}
        for name in keys(entryPoints) {
          middlewares, _ := ResolveMiddlewares(toSlice(entryPoints[name].middlewares), "")
          for middleware in middlewares {
            key := middleware.namespace + "/" + middleware.name
            networks, isList := shared.Select("route-inputs", "traefik-allowed-networks", key)
            if isList and steps contains middleware.steps and not added[key] {
              added[key] = true
              addList(InheritedAllowList{toStringSlice(networks) | map(each => strip(each)), true})
            }
          }
        }
      -%%}
