# Chooses the HAProxy backend for a path of an Ingress. The library kubernetes-backends renders it.
templateSnippets:
  ingress-backend:
    template: |
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-service-backend" for ServiceBackend -%}
      {%- import "util-route-port" for RoutePort -%}
      {%%
        // The backend options for a path, after all backend-directives-* hooks.
        var BackendOptions = func(ingress IngressObject, options IngressOptions, path IngressPath) BackendSpec {
          // The hooks see these four variables.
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

          // Where requests go if the Service has no pods. See kubernetes-backends/cluster-ip.yaml.
          mayFallBack := serverOpts.clusterIP and extraContext.serviceUpstreamFallback
          if mayFallBack and serverOpts.mode != "tcp" and not options.isDetour {
            serverOpts.isCanary = options.isCanary
            hasNoFallback := path.isImplicit and ingress.spec.rules | filter(rule => rule.http.paths)
            if reference := options.annotations.settings["default-backend"]; reference and not hasNoFallback {
              serverOpts.fallbackService = sprint(options.annotations.object.metadata.namespace, "/", reference)
            }
          }
          return serverOpts
        }

        // The number of the Service's first TCP port that has this targetPort, or "".
        var portWithTarget = func(namespace string, name string, target string) string {
          for port in resources.services.GetSingle(namespace, name).spec.ports {
            if tostring(port.targetPort) == target and dig_string(port, "TCP", "protocol") == "TCP" {
              return tostring(port.port)
            }
          }
          return ""
        }

        // With options.skipsBackends, it only checks that the port exists.
        var usePort = func(ingress IngressObject, options IngressOptions, name string, port string) ServiceBackend {
          if options.skipsBackends {
            resolved := RoutePort(ingress.metadata.namespace, name, port)
            return ServiceBackend{"service_unavailable", resolved.Reason, resolved.Message}
          }
          return UsePermittedService(ingress, ingress.metadata.namespace, name, port, options.serverOpts)
        }

        var reportUnusable = func(ingress IngressObject, options IngressOptions, backend ServiceBackend) {
          if options.isCanary {
            recordEvent(ingress, backend.Reason, backend.Message + ". The canary gets no traffic.")
          } else if backend.Reason == "RefNotPermitted" {
            // By default this reason is only a warning, because mirrors have it too.
            recordEvent(ingress, backend.Reason, backend.Message + ". Its paths return 503.", "error")
          } else {
            recordEvent(ingress, backend.Reason, backend.Message + ". Its paths return 503.")
          }
        }

        // The name of the backend for a path. A broken reference returns 503 instead of falling to another route.
        // It leaves the finished backend options in options.serverOpts.
        var BackendFor = func(ingress IngressObject, options IngressOptions, path IngressPath) string {
          if renderSubject.rejected {
            return "service_unavailable"
          }
          service := path.backend.service
          if service.name == "" {
            recordEvent(ingress, "InvalidBackend", "Only Service backends are supported. Other backends return 503.")
            return "service_unavailable"
          }
          options.serverOpts = BackendOptions(ingress, options, path)
          port := tostring(service.port.name)
          if port == "" {
            port = tostring(toint(service.port.number))
          }
          backend := usePort(ingress, options, service.name, port)
          if backend.Reason == "ServicePortNotFound" {
            // ingress-nginx also finds a port by its targetPort.
            number := portWithTarget(ingress.metadata.namespace, service.name, port)
            if number != "" and options.isNginx {
              backend = usePort(ingress, options, service.name, number)
            } else if number != "" {
              backend.Message += ". That is a targetPort, so set the backend's port.number to " + number
            }
          }
          if backend.Reason != "" {
            reportUnusable(ingress, options, backend)
          }
          return backend.Name
        }
      %%}
