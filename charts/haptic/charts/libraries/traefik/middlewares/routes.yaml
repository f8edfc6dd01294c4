# Gives Ingresses and Gateway API routes their Middlewares. These run after the steps of annotations and policies.
templateSnippets:
  # Inherits: ingress, options, rank
  ingress-options-600-traefik-middlewares:
    template: |
      {%%-
        const annotation = "traefik.ingress.kubernetes.io/router.middlewares"
        entryPoints, written := extraContext.traefik.entryPoints, tostring(ingress.metadata.annotations[annotation])
        if written or keys(entryPoints) | filter(name => entryPoints[name].middlewares) {
          _ = render "traefik-ingress-middlewares" inherit_context
        }
      -%%}

  # Inherits: annotation, entryPoints, ingress, options, rank, written
  traefik-ingress-middlewares:
    template: |
      {%- import "util-traefik-ingresses" for IsTraefiks -%}
      {%- import "util-traefik-middlewares" for MiddlewareUse, UseMiddlewares -%}
      {%- import "util-traefik-own-ports" for HasOwnPort -%}
      {%%-
        words := regexp(`[^,\s]+`)
        listed := tostring(ingress.metadata.annotations["traefik.ingress.kubernetes.io/router.entrypoints"])
        names := words.FindAll(listed, -1)
        if not names and IsTraefiks(ingress) {
          names = keys(entryPoints) | filter(name => entryPoints[name].asDefault)
        } else if not names {
          names = append(keys(entryPoints) | reject(name => HasOwnPort(name)), "")
        }
        chain := UseMiddlewares(MiddlewareUse{
          Object: ingress, Kind: "ingress", Rank: rank, Field: annotation,
          References: toSlice(words.FindAll(written, -1)), EntryPoints: names,
        })
        options["middlewareSteps"], options["middlewareProblem"] = chain.Steps, chain.Problem
        options["compressedTypes"] = chain.CompressedTypes
      -%%}

  # Inherits: options, route
  ingress-route-600-traefik-middlewares:
    template: |
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%%-
        if options.middlewareProblem {
          route["backend"], route["closed"] = "service_unavailable", true
          route["policy"] = RespondStep(Response{Status: 503})
        } else if steps := tostring(options.middlewareSteps); steps != "" and not route.closed {
          route["policy"] = tostring(route.policy) + steps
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

  # A listener counts as the entry points of its protocol.
  # Inherits: attachment, object, route, rule
  gateway-route-600-traefik-middlewares:
    template: |
      {%- import "util-names" for AgeRank -%}
      {%- import "util-traefik-middlewares" for MiddlewareUse, UseMiddlewares -%}
      {%%-
        if object.kind != "HTTPRoute" and object.kind != "GRPCRoute" {
          return
        }
        entryPoints, port := extraContext.traefik.entryPoints, toLower(attachment.Listener.mode)
        names := keys(entryPoints) | filter(name => entryPoints[name].port == port)
        kinds := split(render "traefik-extension-kinds", " ")
        references := toSlice(rule.filters) | map(each => each.extensionRef) |
          filter(ref => kinds contains tostring(ref.group) + "/" + tostring(ref.kind))
        if not references and not (names | filter(name => entryPoints[name].middlewares)) {
          return
        }
        chain := UseMiddlewares(MiddlewareUse{
          Object: object, Kind: object.kind, Rank: AgeRank(object), References: references,
          Field: "spec.rules[" + split(route.id, "/")[3] + "].filters",
          // An empty list would stand for all entry points.
          EntryPoints: append(names, ""),
        })
        route["filterGuards"] = tostring(route.filterGuards) + chain.Steps
        if chain.CompressedTypes != "" {
          route["backendSettings"] = merge(route.backendSettings, map[string]any{"compressed": chain.CompressedTypes})
        }
        if chain.Problem != "" {
          route["closed"] = true
          // Admission already has the Event as a warning.
          if not route.unresolved and renderSubject.mode != "admission" {
            route["unresolved"] = map[string]any{"reason": "MiddlewareUnavailable", "message": chain.Problem}
          }
        }
      -%%}

  # Inherits: ruleBackend
  gateway-rule-backend-700-traefik-compression:
    template: |
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-traefik-compression" for Compress -%}
      {%%-
        if types := ruleBackend.settings.compressed; types and (ruleBackend.hop == "" or ruleBackend.hop == "http") {
          Compress(ruleBackend.backend, types)
        }
      -%%}

  # The allow lists of entry points.
  # Inherits: addList, steps
  inherited-allow-lists-600-traefik:
    template: |
      {%- import "util-inherited-allow-lists" for InheritedAllowList -%}
      {%- import "util-traefik-middleware" -%}
      {%- import "util-traefik-middleware-references" for ResolveMiddlewares -%}
      {%%-
        entryPoints := extraContext.traefik.entryPoints
        added := map[string]bool{}
        for name in keys(entryPoints) {
          middlewares, _ := ResolveMiddlewares(toSlice(entryPoints[name].middlewares), "")
          for m in middlewares {
            key := m.namespace + "/" + m.name
            networks, isList := shared.Select("route-inputs", "traefik-allowed-networks", key)
            if isList and steps contains m.steps and not added[key] {
              added[key] = true
              addList(InheritedAllowList{toStringSlice(networks) | map(each => strip(each)), true})
            }
          }
        }
      -%%}
