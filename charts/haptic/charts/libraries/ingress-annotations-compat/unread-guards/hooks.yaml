# Closes the routes that have lost a guard by rule.yaml. These hooks run after those that add guards.
templateSnippets:
  # Inherits: ingress, options, path, route
  ingress-route-zz-unread-guards:
    template: |
      {%- import "util-unread-ingress-guards" for EnforceIngressGuards -%}
      {%%-
        if options.annotations.unreadGuards or options.serviceGuards {
          EnforceIngressGuards(ingress, options, path, route)
        }
      -%%}

  util-unread-ingress-guards:
    template: |
      {%- import "util-enforce-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // The guards of the path's Service count too, unless the Ingress does not name the path itself.
        var EnforceIngressGuards = func(
          ingress IngressObject, options IngressOptions, path IngressPath, route RouteView,
        ) {
          annotations := options.annotations
          guards := toSlice(annotations.unreadGuards)
          if not path.isImplicit {
            guards = append(guards, toSlice(options.serviceGuards)...)
          }
          if CheckUnreadGuards(ingress, guards, route, route.policy, annotations.settings, annotations.sources) != "" {
            route.backend, route.closed = "service_unavailable", true
            route.policy = RespondStep(Response{Status: 503})
          }
        }
      %%}

  # Inherits: attachment, options, route
  gateway-route-zz-unread-guards:
    template: |
      {%- import "util-unread-rule-guards" for EnforceRuleGuards -%}
      {%%-
        if annotations := options[attachment.Gateway.key]; annotations.unreadGuards {
          EnforceRuleGuards(attachment, annotations, route)
        }
      -%%}

  util-unread-rule-guards:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-enforce-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // A listener's client certificates count as authentication, and the route's status names the lost guard.
        var EnforceRuleGuards = func(attachment Attachment, annotations Annotations, route RouteView) {
          object, listener := attachment.Route, attachment.Listener
          if route.isChallenge {
            annotations = ChallengeContext(annotations, IsSolverRoute(object))
          }
          route.listenerAuthenticates = listener.requiredCAs != "" and not listener.isOffloaded
          steps := sprint(route.firstSteps, route.policy, route.filterGuards, route.lastSteps)
          guards := toSlice(annotations.unreadGuards)
          problem := CheckUnreadGuards(object, guards, route, steps, annotations.settings, annotations.sources)
          if problem == "" {
            return
          }
          route.closed = true
          // The route stays accepted, or DNS controllers would delete its records. Admission already has the Event.
          if not route.unresolved and renderSubject.mode != "admission" {
            route.unresolved = Fault{reason: "AnnotationLibraryDisabled", message: problem + "."}
          }
        }
      %%}

  util-unread-canary:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%%
        // Reports a canary that gets no requests. If it has HAPTIC's own annotation too, the setting has a source.
        var ReportUnreadCanary = func(context IngressContext) {
          annotations, ingress := context.annotations, context.ingress
          if annotations.unreadCanary and isNil(annotations.sources.canary) {
            const problem = ": it needs the library nginx-ingress, which is off. The canary gets no requests. " +
              "Have the operator enable the library, or repeat all canary annotations with haproxy-haptic.org/."
            recordEvent(ingress, "AnnotationLibraryDisabled", annotations.unreadCanary + problem, "error")
          }
        }
      %%}
