templateSnippets:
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
      {%- import "util-traefik-read" for ReadIngressRoute -%}
      {%- import "util-traefik-services" for IsDashboard -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute, PublishTLSInputs -%}
      {%%-
        if not IsSelected(item) {
          return
        }
        read := ReadIngressRoute(item)
        view, rank := read.View, AgeRank(item)
        for _, rule := range view.spec.rules {
          shared.PublishRanked("traefik-ages", view.metadata.namespace + " " + rule.host, rank, rank)
        }
        for rule in read.Rules | reject(each => IsDashboard(read.Object, each.Field, each.Spec.services)) {
          router := Router{Ingress: view, Ports: PortsOf(read.EntryPoints), Priority: PriorityOf(rule.Spec)}
          for match in rule.Matches {
            AnnounceMatch(router, match)
          }
        }
        if read.ClosedHosts or read.Unread {
          PublishClosedHosts(read)
        }
        _ = render "traefik-view-inputs" inherit_context
        PublishTLSInputs(view, OptionOfRoute(read.Object, read.EntryPoints))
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
      {%- import "util-enforce-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-layers" for HostLayer, Layer -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-close-hosts" for ClosingMatches -%}
      {%- import "util-traefik-closed-hosts" for ClosedBy -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-fields" for CheckFields, CloseRoute -%}
      {%- import "util-traefik-ingress-view" for PublishKind -%}
      {%- import "util-traefik-matches" for RuleMatch -%}
      {%- import "util-traefik-middlewares" for MiddlewareUse, UseMiddlewares -%}
      {%- import "util-traefik-publish-rules" for PriorityOf, PublishMatch, Router, TopPriority -%}
      {%- import "util-traefik-read" for IngressRoute, Rule -%}
      {%- import "util-traefik-services" for IsDashboard, RuleTarget, UseServices -%}
      {%- import "util-traefik-tls-flags" for TLSFlags -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute, TLSOption, WithTLSOption -%}
      {%%
        // The context of the object's annotations, its host's defaults, routeDefaults and its TLSOption, or nil.
        var readSettings = func(view any, layer Layer, option TLSOption) map[string]any {
          var a map[string]any
          if not renderSubject.rejected and (view.metadata.annotations or extraContext.routeDefaults or layer.Values) {
            if found := ReadLayers("ingressroute", view, layer); found.settings or found.closed or found.unreadGuards {
              a = found
            }
          }
          return WithTLSOption(a, view, option)
        }

        var checkSpec = func(object any) bool {
          const ofACME = "certResolver domains"
          isTLSKnown := CheckFields(object, "spec.tls", object.spec.tls, "secretName options store", ofACME)
          return CheckFields(object, "spec", object.spec, "entryPoints ingressClassName routes tls", "") and isTLSKnown
        }

        // Returns the steps of the rule's Middlewares, the types to compress, and whether the rule can be enforced.
        var stepsOf = func(read IngressRoute, rule Rule) (string, string, bool) {
          chain := UseMiddlewares(MiddlewareUse{
            Object: read.Object, Kind: "ingressroute", Rank: AgeRank(read.Object), EntryPoints: read.EntryPoints,
            Field: rule.Field + ".middlewares", References: toSlice(rule.Spec.middlewares),
          })
          const fields = "kind match middlewares priority services syntax"
          isKnown := CheckFields(read.Object, rule.Field, rule.Spec, fields, "observability respondingTimeouts")
          return chain.Steps, chain.CompressedTypes, isKnown and chain.Problem == ""
        }

        // Gives the route its backend and its steps: those of HAPTIC's settings, the Middlewares, and then the split.
        var completeRoute = func(ingress any, route map[string]any, a map[string]any, target RuleTarget, steps string) {
          route["backend"], route["serviceBackend"] = target.Backend, target.Backend
          if a {
            options := map[string]any{"annotations": a, "ownAnnotations": a, "serverOpts": target.ServerOptions}
            var path any = map[string]any{"path": route.path, "backend": target.Reference}
            AnnotateRoute(NewRouteContext(ingress, options, path, route, AgeRank(ingress)))
          }
          if not route.closed {
            route["policy"] = tostring(route.policy) + steps + target.Steps
          }
          guards := toSlice(a.unreadGuards)
          if guards and CheckUnreadGuards(ingress, guards, route, route.policy, a.settings, a.sources) != "" {
            CloseRoute(route)
          }
        }

        var routerOf = func(read IngressRoute, route map[string]any) Router {
          return Router{
            Ingress: read.View, Rank: AgeRank(read.Object), Ports: PortsOf(read.EntryPoints),
            Route: Route{route.id, route.backend, toStringSlice(route.flags), route.policy},
          }
        }

        var publishRule = func(read IngressRoute, rule Rule, own map[string]any, option TLSOption, isOpen bool) {
          view := read.View
          namespace := tostring(view.metadata.namespace)
          var steps, compressedTypes string
          targetFor := func(a map[string]any) RuleTarget {
            options := map[string]any{"annotations": a, "compressedTypes": compressedTypes}
            return UseServices(view, rule.Field, rule.Spec.services, options)
          }
          var ownTarget RuleTarget
          if isOpen {
            steps, compressedTypes, isOpen = stepsOf(read, rule)
            ownTarget = targetFor(own)
          }
          for match in rule.Matches | reject(each => IsReserved(view, each.Host)) {
            a, target := own, ownTarget
            if layer := HostLayer(namespace, match.Host); layer.Values and isOpen {
              a = readSettings(view, layer, option)
              target = targetFor(a)
            }
            suffix := sha256(join_key(" ", match.Host, match.PathType, match.Path, match.Conditions))[:8]
            route := map[string]any{
              "id": OwnerID("ingressroute", view) + "/" + suffix,
              "flags": TLSFlags(view, option, match.Host, read.EntryPoints),
              "host": match.Host, "path": match.Path, "match": match.PathType,
            }
            if isOpen and target.Backend != "" and ClosedBy(namespace, match.Host) == "" {
              completeRoute(view, route, a, target, steps)
            } else {
              CloseRoute(route)
            }
            router := routerOf(read, route)
            router.Position, router.Priority = rule.Position, PriorityOf(rule.Spec)
            router.HasPriority = not not rule.Spec.priority
            PublishMatch(router, match)
          }
        }

        // The namespace's routes for the host close themselves. This takes the requests that no rule for the host
        // matches.
        var closeHosts = func(read IngressRoute) {
          owner := OwnerID("ingressroute", read.Object)
          route := map[string]any{"id": owner + "/invalid"}
          CloseRoute(route)
          router := routerOf(read, route)
          router.Priority = TopPriority
          for match in ClosingMatches(read) {
            PublishMatch(router, match)
          }
        }

        var PublishIngressRoute = func(read IngressRoute) {
          object, view := read.Object, read.View
          option := OptionOfRoute(object, read.EntryPoints)
          own := readSettings(view, Layer{}, option)
          isOpen := not renderSubject.rejected and not read.IsTooLarge and checkSpec(object)
          for rule in read.Rules | reject(each => IsDashboard(object, each.Field, each.Spec.services)) {
            publishRule(read, rule, own, option, isOpen and not rule.IsClosed)
          }
          if read.ClosedHosts or read.Unread {
            closeHosts(read)
          }
          if view.spec.tls or option.Settings {
            PublishKind(object)
          }
          _ = render "traefik-view-certificates" inherit_context
        }
      %%}
