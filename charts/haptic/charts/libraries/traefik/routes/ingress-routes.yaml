# Serves IngressRoutes: each match of a rule becomes a route with its Middlewares and Services.
templateSnippets:
  # Publishes what the routes of other objects depend on: ages, prefixes, closed hosts and TLS.
  route-inputs-800-traefik-ingress-routes:
    incremental:
      bindingsTemplate: &ingressRoutes |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("IngressRoutes") -}}
      group: route-inputs
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: |
      {%- import "util-names" for AgeRank -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-ingress-view" for IsSelected -%}
      {%- import "util-traefik-list-closed-hosts" for PublishClosedHosts -%}
      {%- import "util-traefik-publish-rules" for AnnounceMatch, PriorityOf, Router -%}
      {%- import "util-traefik-publish-view" for PublishViewInputs -%}
      {%- import "util-traefik-read" for ReadIngressRoute -%}
      {%- import "util-traefik-services" for IsDashboard -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute -%}
      {%%-
        if not IsSelected(item) {
          return
        }
        parsed := ReadIngressRoute(item)
        view, rank := parsed.View, AgeRank(item)
        for rule in view.spec.rules {
          shared.PublishRanked("traefik-ages", view.metadata.namespace + " " + rule.host, rank, rank)
        }
        for rule in parsed.Rules | reject(each => IsDashboard(parsed.Object, each.Field, each.Spec.services)) {
          router := Router{Ingress: view, Ports: PortsOf(parsed.EntryPoints), Priority: PriorityOf(rule.Spec)}
          for match in rule.Matches {
            AnnounceMatch(router, match)
          }
        }
        if parsed.ClosedHosts or parsed.Unread {
          PublishClosedHosts(parsed)
        }
        PublishViewInputs(view, OptionOfRoute(parsed.Object, parsed.EntryPoints))
      -%%}

  routes-800-traefik-ingress-routes:
    incremental:
      bindingsTemplate: *ingressRoutes
      group: routes
      consumes: [route-inputs]
      effects: [publishValue, recordEvent, registerFile]
      # A rejected IngressRoute keeps its rules and certificates, and answers 503.
      runsWhenRejected: true
    template: |
      {%- import "util-traefik-ingress-routes" for PublishIngressRoute -%}
      {%- import "util-traefik-ingress-view" for IsSelected -%}
      {%- import "util-traefik-read" for ReadIngressRoute -%}
      {%%-
        if IsSelected(item) {
          PublishIngressRoute(ReadIngressRoute(item))
        }
      -%%}

  util-traefik-ingress-routes:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotate-route" for AnnotateRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-annotation-records" -%}
      {%- import "util-enforce-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-layers" for HostLayer, Layer -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" -%}
      {%- import "util-traefik-close-hosts" for ClosingMatches -%}
      {%- import "util-traefik-closed-hosts" for ClosedBy -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-fields" for CheckFields, CloseRoute -%}
      {%- import "util-traefik-ingress-view" for PublishKind -%}
      {%- import "util-traefik-middlewares" for MiddlewareUse, UseMiddlewares -%}
      {%- import "util-traefik-publish-rules" for PriorityOf, PublishMatch, Router, TopPriority -%}
      {%- import "util-traefik-publish-view" for PublishViewCertificates -%}
      {%- import "util-traefik-read" for IngressRoute, Rule -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-services" for IsDashboard, RuleTarget, UseServices -%}
      {%- import "util-traefik-tls-flags" for TLSFlags -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute, TLSOption, WithTLSOption -%}
      {%%
        // Combines the object's annotations, its host's defaults, routeDefaults and its TLSOption. nil if none applies.
        var readAnnotations = func(view IngressObject, layer Layer, option TLSOption) Annotations {
          var annotations Annotations
          if not renderSubject.rejected and (view.metadata.annotations or extraContext.routeDefaults or layer.Values) {
            annotations = ReadLayers("ingressroute", view, layer)
          }
          if annotations.settings or annotations.closed or annotations.unreadGuards {
            return WithTLSOption(annotations, view, option)
          }
          return WithTLSOption(nil, view, option)
        }

        // Reports unsupported fields, and returns false if one may be a guard.
        var checkSpec = func(object TraefikRoute) bool {
          const ofACME = "certResolver domains"
          isTLSKnown := CheckFields(object, "spec.tls", object.spec.tls, "secretName options store", ofACME)
          return CheckFields(object, "spec", object.spec, "entryPoints ingressClassName routes tls", "") and isTLSKnown
        }

        // Returns the steps of the rule's Middlewares, the types to compress, and whether the rule can be enforced.
        var stepsOf = func(parsed IngressRoute, rule Rule) (string, string, bool) {
          chain := UseMiddlewares(MiddlewareUse{
            Object: parsed.Object, Kind: "ingressroute", Rank: AgeRank(parsed.Object), EntryPoints: parsed.EntryPoints,
            Field: rule.Field + ".middlewares", References: rule.Spec.middlewares,
          })
          const fields = "kind match middlewares priority services syntax"
          isKnown := CheckFields(parsed.Object, rule.Field, rule.Spec, fields, "observability respondingTimeouts")
          return chain.Steps, chain.CompressedTypes, isKnown and chain.Problem == ""
        }

        // Gives the route its backend and its steps: those of HAPTIC's settings, the Middlewares, and then the split.
        var completeRoute = func(
          view IngressObject, route RouteView, annotations Annotations, target RuleTarget, steps string,
        ) {
          route.backend, route.serviceBackend = target.Backend, target.Backend
          if annotations {
            options := IngressOptions{
              annotations: annotations, ownAnnotations: annotations, serverOpts: target.ServerOptions,
            }
            path := IngressPath{path: route.path, backend: target.Reference}
            AnnotateRoute(NewRouteContext(view, options, path, route, AgeRank(view)))
          }
          if not route.closed {
            route.policy += steps + target.Steps
          }
          if guards := toSlice(annotations.unreadGuards); guards {
            if CheckUnreadGuards(view, guards, route, route.policy, annotations.settings, annotations.sources) != "" {
              CloseRoute(route)
            }
          }
        }

        var routerOf = func(parsed IngressRoute, route RouteView) Router {
          return Router{
            Ingress: parsed.View, Rank: AgeRank(parsed.Object), Ports: PortsOf(parsed.EntryPoints),
            Route: Route{route.id, route.backend, toStringSlice(route.flags), route.policy},
          }
        }

        // Publishes a route for each match. `own` applies unless the host has defaults. Without `isOpen`, all get 503.
        var publishRule = func(parsed IngressRoute, rule Rule, own Annotations, option TLSOption, isOpen bool) {
          view := parsed.View
          namespace := view.metadata.namespace
          var steps, compressedTypes string
          targetFor := func(annotations Annotations) RuleTarget {
            options := IngressOptions{annotations: annotations, compressedTypes: compressedTypes}
            return UseServices(view, rule.Field, rule.Spec.services, options)
          }
          var ownTarget RuleTarget
          if isOpen {
            steps, compressedTypes, isOpen = stepsOf(parsed, rule)
            ownTarget = targetFor(own)
          }
          for match in rule.Matches | reject(each => IsReserved(view, each.Host)) {
            annotations, target := own, ownTarget
            if layer := HostLayer(namespace, match.Host); layer.Values and isOpen {
              annotations = readAnnotations(view, layer, option)
              target = targetFor(annotations)
            }
            suffix := sha256(join_key(" ", match.Host, match.PathType, match.Path, match.Conditions))[:8]
            route := RouteView{
              id: OwnerID("ingressroute", view) + "/" + suffix,
              flags: TLSFlags(view, option, match.Host, parsed.EntryPoints),
              host: match.Host, path: match.Path, match: match.PathType,
            }
            if isOpen and target.Backend != "" and ClosedBy(namespace, match.Host) == "" {
              completeRoute(view, route, annotations, target, steps)
            } else {
              CloseRoute(route)
            }
            router := routerOf(parsed, route)
            router.Position, router.Priority = rule.Position, PriorityOf(rule.Spec)
            router.HasPriority = tofloat(rule.Spec.priority) != 0
            PublishMatch(router, match)
          }
        }

        // The namespace's routes for the host close themselves. This takes the requests that no rule for the host
        // matches.
        var closeHosts = func(parsed IngressRoute) {
          route := RouteView{id: OwnerID("ingressroute", parsed.Object) + "/invalid"}
          CloseRoute(route)
          router := routerOf(parsed, route)
          router.Priority = TopPriority
          for match in ClosingMatches(parsed) {
            PublishMatch(router, match)
          }
        }

        var PublishIngressRoute = func(parsed IngressRoute) {
          object, view := parsed.Object, parsed.View
          option := OptionOfRoute(object, parsed.EntryPoints)
          own := readAnnotations(view, Layer{}, option)
          isOpen := not renderSubject.rejected and not parsed.IsTooLarge and checkSpec(object)
          for rule in parsed.Rules | reject(each => IsDashboard(object, each.Field, each.Spec.services)) {
            publishRule(parsed, rule, own, option, isOpen and not rule.IsClosed)
          }
          if parsed.ClosedHosts or parsed.Unread {
            closeHosts(parsed)
          }
          if view.spec.tls or option.Settings {
            PublishKind(object)
          }
          PublishViewCertificates(view, option, own)
        }
      %%}
