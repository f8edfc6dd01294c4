# Connects the annotations to the ingress library. An Ingress without any settings skips all of them.
templateSnippets:
  # Canaries, TLS settings and host defaults also concern other Ingresses, so they are published one stage early.
  route-inputs-600-annotations:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      whenAnyPathExists: [metadata.annotations]
      effects: [publishValue, recordEvent, registerFile]
      # The other routes of a host must not lose its guards.
      runsWhenRejected: true
    template: |
      {%%-
        shares := `(^|/)(canary|auth-tls-secret|ssl-cipher(s|-?suites)|tls-alpn|host-defaults?)$`
        for key in keys(item.metadata.annotations) {
          if regex_search(key, shares) {
            _ = render "annotation-shared-inputs"
            return
          }
        }
      -%%}

  annotation-shared-inputs:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish-canary" for CheckCanaryWeight, PublishCanary -%}
      {%- import "util-publish-client-ca" for PublishClientCA -%}
      {%- import "util-publish-tls-settings" for PublishTLSSettings -%}
      {%- import "util-read-annotations" for ReadAnnotations -%}
      {%- import "util-route-layers" for Layer, PublishHostLayer -%}
      {%- import "util-unread-canary" for ReportUnreadCanary -%}
      {%%-
        if not IsOurs(item) {
          return
        }
        a := ReadAnnotations(item, false)
        s, rank := a.settings, AgeRank(item)
        isUnreadable := a.closed and isNil(s["host-defaults"])
        values := to_str_map(item.metadata.annotations)
        if s["host-defaults"] or isUnreadable and keys(values) | filter(key => key contains "/host-default") {
          // Values that were rejected would get the other Ingresses rejected too.
          if isUnreadable or renderSubject.rejected {
            values = map[string]string{"haproxy-haptic.org/fixed-response": "true"}
          }
          layer := Layer{"Ingress " + item.metadata.name, item.metadata.namespace, values}
          for _, rule := range item.spec.rules {
            PublishHostLayer(tostring(rule.host), layer, rank)
          }
        }
        if not renderSubject.rejected {
          context := IngressContext{annotations: a, settings: s, ingress: item, rank: rank}
          ReportUnreadCanary(context)
          PublishCanary(context)
          CheckCanaryWeight(context)
          PublishClientCA(context)
          PublishTLSSettings(context)
        }
      -%%}

  # Inherits: ingress, options
  ingress-options-500-annotations:
    template: |
      {%%-
        if ingress.metadata.annotations or extraContext.routeDefaults {
          host, usesHost := "", false
          _ = render "annotation-options" inherit_context
          options["ownAnnotations"] = options.annotations
        }
      -%%}

  # Inherits: host, ingress, options
  ingress-host-500-annotations:
    template: |
      {%%-
        options["annotations"] = options.ownAnnotations
        _, usesHost := shared.Select("route-inputs", "host-layers", ingress.metadata.namespace + " " + host)
        if usesHost or renderSubject.rejected {
          _ = render "annotation-options" inherit_context
        }
      -%%}

  # Inherits: host, ingress, options, usesHost
  annotation-options:
    template: |
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route-layers" for HostLayer, Layer -%}
      {%%-
        layer := Layer{}
        if usesHost {
          layer = HostLayer(ingress.metadata.namespace, host)
        }
        isHolder := usesHost and options.ownAnnotations.settings["host-defaults"]
        if isHolder and layer.Source != "Ingress " + ingress.metadata.name {
          problem := "The older " + layer.Source + " provides the defaults for " + toJSON(host) + "."
          recordEvent(ingress, "HostDefaultsConflict", problem + " Move these annotations there.")
        }
        if a := ReadLayers("ingress", ingress, layer); a.settings or a.closed or a.unreadGuards {
          options["annotations"] = a
        }
      -%%}

  # Inherits: ingress, options, path, port, portName, serverOpts, svcName
  backend-directives-500-annotations:
    template: |
      {%- import "util-backend-annotations" for ApplyBackendAnnotations, BackendTarget -%}
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        service := ServiceOfPath(ingress, path)
        options["backendClosed"], options["serviceGuards"] = false, nil
        if options.annotations or dig(service, "metadata", "annotations") {
          target := BackendTarget{Service: service, Name: svcName, Port: port, PortName: portName}
          ApplyBackendAnnotations(ingress, options, path, target, serverOpts)
        }
      -%%}

  # Each annotation-backend-* snippet reads the settings `s` and changes the backend options `serverOpts`, directly or
  # with add(OPTION, LINE). The annotations of a Service override those of the Ingress.
  util-backend-annotations:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-read-annotations" for ReadService -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // The port of a Service that a path or a detour leads to.
        type BackendTarget struct { Service resources.services.T; Name, PortName string; Port int }

        var ApplyBackendAnnotations = func(
          ingress IngressObject, options IngressOptions, path IngressPath, target BackendTarget, serverOpts BackendSpec,
        ) {
          service, svcName, port, portName := target.Service, target.Name, target.Port, target.PortName
          own := map[string]any{}
          if path and dig(service, "metadata", "annotations") {
            own = ReadService(ingress, svcName)
          }
          s := merge(options.annotations.settings, own.settings)
          settings := s
          sources := merge(options.annotations.sources, own.sources)
          a := Annotations{object: ingress, settings: s, sources: sources}
          add := func(option string, text string) { AddLine(serverOpts, option, text) }
          backendContext := BackendContext{
            annotations: a, settings: s, ingress: ingress, path: path, serviceName: svcName, backend: serverOpts,
          }
          if options.isDetour {
            _ = render "annotation-detour-settings" inherit_context
          }
          if s {
            _ = render_glob "annotation-backend-*" inherit_context
          }
          options["backendClosed"], options["serviceGuards"] = a.closed or own.closed, own.unreadGuards
        }
      %%}

  # Each annotation-match-* snippet sees `routeContext`, and may change how the path matches.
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

  # Inherits: ingress, options, rank, route
  ingress-claim-900-rejected-aliases:
    template: |
      {%%-
        if s := options.annotations.settings; renderSubject.rejected and s and not route.skip {
          _ = render "annotation-rejected-aliases" inherit_context
        }
      -%%}

  # Aliases multiply the paths, so a small Ingress could fill the controller's memory.
  # Inherits: ingress, rank, route, s
  annotation-rejected-aliases:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-other-hosts" for PublishAliases -%}
      {%%-
        const maxPaths = 50000
        aliases := toStringSlice(s["host-alias"])
        if aliases and first_seen("haptic-aliases", route.match, route.path, sha256(join(aliases, " "))) {
          total, _ := shared.ComputeIfAbsent("haptic-alias-paths", func() any { return map[string]any{"paths": 0} })
          total["paths"] = toint(total.paths) + len(aliases)
          if toint(total.paths) > maxPaths {
            const format = "The Ingress fails closed for only %d paths on its aliases. " +
              "Other routes may serve the rest. Split it."
            recordEvent(ingress, "PartlyClosed", sprintf(format, maxPaths), "error")
            aliases = nil
          }
        } else {
          aliases = nil
        }
        settings := merge(s, map[string]any{"host-alias": aliases})
        PublishAliases(RouteContext{settings: settings, ingress: ingress, route: route, rank: rank})
      -%%}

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
          for each in canaries | sort_by([]string{"age"}) {
            if toJSON(each.path.backend) == toJSON(path.backend) {
              shared.Publish("repeated-paths", canaryKey + " " + each.name, true)
            } else if isNil(canary) {
              canary = each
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
            route["policy"] = tostring(route.policy) + earlierSteps
          }
        }
      -%%}

  util-annotate-route:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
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
            _ = render "route-authorization-conflict" inherit_context
          }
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
