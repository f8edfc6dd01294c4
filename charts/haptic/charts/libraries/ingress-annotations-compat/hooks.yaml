# Applies annotations to the routes of an Ingress. An Ingress without any settings skips all of these hooks.
templateSnippets:
  # Sets options.ownAnnotations to the Ingress's annotations and the cluster's defaults.
  # Inherits: ingress, options
  ingress-options-500-annotations:
    template: |
      {%- import "util-ingress-annotations" for LoadAnnotations -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-layers" for Layer -%}
      {%%-
        if ingress.metadata.annotations or extraContext.routeDefaults {
          LoadAnnotations(ingress, options, Layer{})
          options.ownAnnotations = options.annotations
        }
      -%%}

  # Sets options.annotations for one host, which may add defaults of its own.
  # Inherits: host, ingress, options
  ingress-host-500-annotations:
    template: |
      {%- import "util-ingress-annotations" for LoadAnnotations, LoadHostAnnotations -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-layers" for Layer -%}
      {%%-
        options.annotations = options.ownAnnotations
        _, hasDefaults := shared.Select("route-inputs", "host-layers", ingress.metadata.namespace + " " + host)
        if hasDefaults {
          LoadHostAnnotations(ingress, options, host)
        } else if renderSubject.rejected {
          LoadAnnotations(ingress, options, Layer{})
        }
      -%%}

  util-ingress-annotations:
    template: |
      {%- import "util-ingress-records" for IngressObject, IngressOptions -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route-layers" for HostLayer, Layer -%}
      {%%
        // Sets options.annotations, unless they have no effect on the routes.
        var LoadAnnotations = func(ingress IngressObject, options IngressOptions, hostLayer Layer) {
          annotations := ReadLayers("ingress", ingress, hostLayer)
          if annotations.settings or annotations.closed or annotations.unreadGuards {
            options.annotations = annotations
          }
        }

        // The same with the host's defaults. Only the oldest Ingress with host-defaults provides them.
        var LoadHostAnnotations = func(ingress IngressObject, options IngressOptions, host string) {
          layer := HostLayer(ingress.metadata.namespace, host)
          offersDefaults := options.ownAnnotations.settings["host-defaults"]
          if offersDefaults and layer.Source != "Ingress " + ingress.metadata.name {
            problem := "The older " + layer.Source + " provides the defaults for " + toJSON(host) + "."
            recordEvent(ingress, "HostDefaultsConflict", problem + " Move these annotations there.")
          }
          LoadAnnotations(ingress, options, layer)
        }
      %%}

  # A canary gets no route of its own. Each annotation-match-* snippet may change how any other path matches.
  # Inherits: ingress, options, path, rank, route
  ingress-claim-500-annotations:
    template: |
      {%- import "util-annotation-contexts" for NewRouteContext, RouteContext -%}
      {%%-
        if not options.annotations {
          return
        }
        route.skip = options.annotations.settings.canary
        if not route.skip {
          routeContext := NewRouteContext(ingress, options, path, route, rank)
          _ = render_glob "annotation-match-*" inherit_context
        }
      -%%}

  # Gives the route the steps of its annotations, and its oldest canary.
  # Inherits: ingress, options, path, rank, route
  ingress-route-500-annotations:
    template: |
      {%- import "util-annotate-route" for AnnotateRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext, RouteContext -%}
      {%%-
        canaryKey := join_key(" ", ingress.metadata.namespace, route.host, path.path)
        // A dialect may have found one in the Ingress itself.
        var canary any = route.canary
        if canaries := shared.SelectValues("route-inputs", "canaries/" + canaryKey); canaries and not route.skip {
          // Argo Rollouts repeats all paths in each canary, and changes the Service of only some.
          for candidate in canaries | sort_by([]string{"age"}) {
            hasSameBackend := toJSON(candidate.path.backend) == toJSON(path.backend)
            if hasSameBackend {
              shared.Publish("repeated-paths", canaryKey + " " + candidate.name, true)
            } else if isNil(canary) {
              canary = candidate
            }
          }
        }
        if not route.skip and (options.annotations or options.backendClosed or canary) {
          // The steps of earlier hooks stay, whatever the tenant's annotations are.
          earlierSteps := tostring(route.policy)
          routeContext := NewRouteContext(ingress, options, path, route, rank)
          routeContext.canary, routeContext.canaryKey = canary, canaryKey
          AnnotateRoute(routeContext)
          if earlierSteps != "" and not route.closed {
            route.policy = tostring(route.policy) + earlierSteps
          }
        }
      -%%}

  util-annotate-route:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-authorization-conflict" for ReportAuthorizationConflict -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-filters" for StepsAdvice, StepsPattern -%}
      {%- import "util-route-guards" for Guard, RulePolicies -%}
      {%- import "util-route-paths" for ServiceStep -%}
      {%%
        // Replaces the route's steps with those that the annotation-policy-* snippets print.
        var AnnotateRoute = func(routeContext RouteContext) {
          // The variables that users' hooks expect.
          a, s, settings := routeContext.annotations, routeContext.settings, routeContext.settings
          ingress, options, path := routeContext.ingress, routeContext.options, routeContext.path
          route, rank, canaryKey := routeContext.route, routeContext.rank, routeContext.canaryKey
          canary := routeContext.canary

          rulePolicies := &RulePolicies{}
          routeGuard := Guard{Settings: s, Context: a, Namespace: ingress.metadata.namespace, Rank: rank}
          routeGuard.HasConsumer = HasGuardThat(s, "identifiesConsumer")
          route.closed = route.closed or options.backendClosed
          route.policy = join_tokens(render_glob "annotation-policy-*" inherit_context, StepsPattern, StepsAdvice)
          if s["auth-secret"] and (s["jwt-secret"] or s["jwt-jwks-url"] or s["jwt-providers"]) {
            ReportAuthorizationConflict(a.object, route.policy)
          }
          // The steps read the variable $service_name or $service_port.
          if route.policy contains "service_" {
            port := coalesce(dig(path, "backend", "service", "port", "name"), path.backend.service.port.number)
            route.policy = ServiceStep(path.backend.service.name, tostring(port)) + route.policy
          }
          if a.closed or route.closed {
            route.backend, route.closed = "service_unavailable", true
            route.policy = RespondStep(Response{Status: 503})
          }
          route.annotationSteps = route.policy
        }
      %%}

  # An alias copies the route, so it waits for the steps of all hooks.
  # Inherits: ingress, options, path, rank, route
  ingress-finish-900-host-names:
    template: |
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-other-hosts" for PublishOtherHosts -%}
      {%%-
        if options.annotations and not route.skip {
          PublishOtherHosts(NewRouteContext(ingress, options, path, route, rank))
        }
      -%%}
