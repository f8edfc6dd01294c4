templateSnippets:
  routes-500-ingress:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: routes
      consumes: [route-inputs]
      effects: [publishValue, recordEvent, registerFile]
      # A rejected Ingress keeps its hosts, paths and certificates, and answers 503.
      runsWhenRejected: true
    template: |
      {%- import "ingress-paths" for PublishPaths -%}
      {%- import "ingress-certificates" for PublishCertificates -%}
      {%- import "ingress-record-class" for RecordServedIngress -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-ingress-class-summaries" for ClassNamed -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-names" for AgeRank -%}
      {%%-
        ingress := item
        if IsOurs(ingress) {
          RecordServedIngress(ingress)
          rank := AgeRank(ingress)
          options := IngressOptions{}
          if not renderSubject.rejected {
            _ = render_glob "ingress-options-*" inherit_context
          }

          // status-patches-500-ingress reports the claims that an older Ingress has won.
          claims := append(PublishPaths(ingress, options, rank), PublishCertificates(ingress, options, rank)...)
          shared.Publish("ingress-claims", ingress.metadata.namespace + "/" + ingress.metadata.name, claims)
          return
        }
        class := tostring(ingress.spec.ingressClassName)
        if class != "" and isNil(ClassNamed(class)) {
          problem := "IngressClass " + toJSON(class) + " does not exist."
          recordEvent(ingress, "IngressClassNotFound", problem + " Create it or correct spec.ingressClassName.")
        }
      -%%}

  ingress-backend:
    template: |
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-service-backend" for ServiceBackend -%}
      {%- import "util-route-port" for RoutePort -%}
      {%%
        // The backend options for a path, after all backend-directives-* snippets.
        var BackendOptions = func(ingress IngressObject, options IngressOptions, path IngressPath) BackendSpec {
          svcName := tostring(path.backend.service.name)
          port := toint(path.backend.service.port.number)
          portName := tostring(path.backend.service.port.name)
          serverOpts := BackendSpec{flags: []any{}, profile: []any{}, body: []any{}, settings: map[string]any{}}
          if options.passthrough {
            serverOpts.mode = "tcp"
          }
          if directives := strip(render_glob "backend-directives-*" inherit_context); directives != "" {
            serverOpts.body = append(toStringSlice(serverOpts.body), split(directives, "\n")...)
          }
          // See kubernetes-backends/cluster-ip.yaml.
          mayFallBack := serverOpts.clusterIP and extraContext.serviceUpstreamFallback
          if mayFallBack and serverOpts.mode != "tcp" and not options.isDetour {
            serverOpts.isCanary = options.isCanary
            hasNoFallback := dig(path, "isImplicit") and toSlice(ingress.spec.rules) | filter(rule => rule.http.paths)
            if reference := options.annotations.settings["default-backend"]; reference and not hasNoFallback {
              serverOpts.fallbackService = sprint(options.annotations.object.metadata.namespace, "/", reference)
            }
          }
          return serverOpts
        }

        // The number of the Service's first TCP port that has this targetPort, or "".
        var portWithTarget = func(namespace string, name string, target string) string {
          for _, each := range resources.services.GetSingle(namespace, name).spec.ports {
            if tostring(each.targetPort) == target and dig_string(each, "TCP", "protocol") == "TCP" {
              return tostring(each.port)
            }
          }
          return ""
        }

        // The name of the backend for a path. A broken reference returns 503 instead of falling to another route.
        // It leaves the finished backend options in options.serverOpts.
        var BackendFor = func(ingress IngressObject, options IngressOptions, path IngressPath) string {
          if renderSubject.rejected {
            return "service_unavailable"
          }
          svcName := tostring(path.backend.service.name)
          if svcName == "" {
            recordEvent(ingress, "InvalidBackend", "Only Service backends are supported. Other backends return 503.")
            return "service_unavailable"
          }
          options.serverOpts = BackendOptions(ingress, options, path)
          reference := tostring(path.backend.service.port.name)
          if reference == "" {
            reference = tostring(toint(path.backend.service.port.number))
          }
          namespace := tostring(ingress.metadata.namespace)
          use := func(port string) ServiceBackend {
            if options.skipsBackends {
              resolved := RoutePort(namespace, svcName, port)
              return ServiceBackend{"service_unavailable", resolved.Reason, resolved.Message}
            }
            return UsePermittedService(ingress, namespace, svcName, port, options.serverOpts)
          }
          backend := use(reference)
          if backend.Reason == "ServicePortNotFound" {
            // ingress-nginx also finds a port by its targetPort.
            if number := portWithTarget(namespace, svcName, reference); number != "" and options.isNginx {
              backend = use(number)
            } else if number != "" {
              backend.Message += ". That is a targetPort, so set the backend's port.number to " + number
            }
          }
          if backend.Reason != "" {
            effect := "Its paths return 503."
            if options.isCanary {
              effect = "The canary gets no traffic."
            }
            // That reason is only a warning for a mirror.
            if backend.Reason == "RefNotPermitted" and not options.isCanary {
              recordEvent(ingress, backend.Reason, backend.Message + ". " + effect, "error")
            } else {
              recordEvent(ingress, backend.Reason, backend.Message + ". " + effect)
            }
          }
          return backend.Name
        }
      %%}

  ingress-paths:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "ingress-certificates" for HasTLS -%}
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Publishes every path and the default backend, and returns their claims.
        var PublishPaths = func(ingress IngressObject, options IngressOptions, rank string) []any {
          // One list for each path, because appending several items at once copies the whole list.
          claims := []any{}
          add := func(host string, path IngressPath, match string, options IngressOptions) []any {
            // An ingress-path-options-* snippet fills `overrides` with options for this path alone.
            overrides := IngressOptions{}
            _ = render_glob "ingress-path-options-*" inherit_context
            if overrides {
              options = merge(options, overrides)
            }
            suffix := "default"
            if match != "default" {
              suffix = sha256(join_key(" ", host, path.path, match))[:8]
            }
            route := RouteView{
              id: join_key("/", "ingress", ingress.metadata.namespace, ingress.metadata.name, suffix),
              host: host,
              path: tostring(path.path),
              match: match,
              backend: "default_backend",
              flags: []string{},
            }
            if not path.isImplicit {
              route.backend = BackendFor(ingress, options, path)
            }
            // A route with another backend than this one has been redirected by a hook.
            route.serviceBackend = route.backend
            if not route.path {
              route.path = "/"
            }
            if extraContext.sslRedirect.enabled and (options.hostHasTLS or HasTLS(ingress, host)) {
              route.flags = []string{"https-redirect"}
            }
            // These decide what the route matches, so they run for a rejected Ingress too.
            _ = render_glob "ingress-claim-*" inherit_context
            if not renderSubject.rejected {
              _ = render_glob "ingress-route-*" inherit_context
              _ = render_glob "ingress-finish-*" inherit_context
            }
            if path.isImplicit and not route.skip {
              // Nobody has asked for this route, so losing it is no conflict.
              _ = PublishRoute(ingress, route, options.implicitRootRank + rank)
            } else if not route.skip {
              return PublishRoute(ingress, route, rank)
            }
            return nil
          }

          // An ACME challenge is an exact path, so it wins over the host's expressions. The ingress-challenge-*
          // snippets remove from a copy of the options what must not apply to it.
          addChallenge := func(host string, path IngressPath, options IngressOptions) []any {
            _ = render_glob "ingress-challenge-*" inherit_context
            return add(host, path, "exact", options)
          }

          // The default backend covers the hosts of the rules. Without rules it covers every host.
          rules := toSlice(ingress.spec.rules)
          if not rules {
            rules = []any{map[string]any{}}
          }
          for _, rule := range rules {
            host := tostring(rule.host)
            if host != "" and not IsHostname(host) {
              problem := "The rule for " + toJSON(host) + " is not served."
              recordEvent(ingress, "InvalidHost", problem + " Use a lower-case DNS name.")
              continue
            }
            if IsReserved(ingress, host) {
              continue
            }
            _ = render_glob "ingress-host-*" inherit_context
            for _, path := range rule.http.paths {
              if IsChallengePath(tostring(path.path)) {
                claims = append(claims, addChallenge(host, path, merge(options, nil)))
              } else if path.pathType == "Exact" {
                claims = append(claims, add(host, path, "exact", options))
              } else {
                claims = append(claims, add(host, path, "prefix", options))
              }
            }
            if ingress.spec.defaultBackend {
              path := map[string]any{"backend": ingress.spec.defaultBackend}
              claims = append(claims, add(host, path, "default", options))
            } else if options.hasImplicitRoot {
              _ = add(host, map[string]any{"isImplicit": true}, "default", options)
            }
          }
          return claims | flat_map(each => toSlice(each))
        }
      %%}
