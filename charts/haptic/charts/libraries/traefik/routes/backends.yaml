# How HAProxy talks to a Service: from an entry of a rule's `services`, or from the Service's annotations.
templateSnippets:
  # Sets options.backendClosed, and options.traefikSteps for the route.
  # Inherits: ingress, options, path, port, portName, serverOpts, svcName
  backend-directives-600-traefik:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%- import "util-traefik-backends" for ConfigureBackend, ReadServiceAnnotations, ServiceUse -%}
      {%%-
        if options.isDetour or serverOpts.mode == "tcp" {
          return
        }
        options.traefikSteps = ""
        var use ServiceUse = options.traefikService
        if not use {
          spec := ReadServiceAnnotations(dig(ServiceOfPath(ingress, path), "metadata", "annotations"))
          if not spec and not options.isTraefik {
            return
          }
          use = ServiceUse{object: ingress, from: ingress, field: "Service " + svcName + ": service", spec: spec}
        }
        use.namespace, use.name, use.port = ingress.metadata.namespace, svcName, portName
        if portName == "" {
          use.port = tostring(port)
        }
        steps, isUsable := ConfigureBackend(use, serverOpts)
        options.traefikSteps, options.backendClosed = steps, options.backendClosed or not isUsable
      -%%}

  # What ConfigureBackend needs of a Service's port, or nil.
  route-data-015-traefik-port:
    incremental: {mode: function}
    template: |
      {%- import "util-services" for ResolveService -%}
      {%%-
        if port := ResolveService(props.namespace, props.name, props.port); port.Reason == "" {
          summary := map[string]any{"name": port.Name, "number": port.Number, "appProtocol": port.AppProtocol}
          if dig(port.Service, "spec", "type") == "ExternalName" {
            summary["externalName"] = trimSuffix(port.Service.spec.externalName, ".")
          }
          shared.Return(summary)
        }
      -%%}

  util-traefik-backends:
    template: |
      {%- import "util-names" for IsHeaderName -%}
      {%- import "util-object-records" -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-records" -%}
      {%- import "util-route-sessions" for Affinity, WithAffinity -%}
      {%- import "util-traefik-fields" for AnnotationPrefix, CheckFields, IsTrue, ReportClosed, ReportIgnored -%}
      {%- import "util-traefik-lookup" for LookUp -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-transports" for ApplyTransport, TransportTLS -%}
      {%%
        // `object` gets the Events, and `from` names the Service. `spec` is like an entry of a rule's `services`.
        type ServiceUse record { object, from KubeObject; spec ServiceSpec; field, namespace, name, port string }

        // The result of route-data-015-traefik-port.
        type portSummary record { name, appProtocol, externalName string; number int }

        // Translates the annotations service.* to the fields of a ServiceSpec.
        var ReadServiceAnnotations = func(annotations any) map[string]any {
          fields := map[string]string{
            "serversscheme": "scheme", "serverstransport": "serversTransport", "passhostheader": "passHostHeader",
            "nativelb": "nativeLB", "nodeportlb": "nodePortLB",
            "httponly": "httpOnly", "samesite": "sameSite", "maxage": "maxAge",
          }
          spec, cookie := map[string]any{}, map[string]any{}
          for key in keys(annotations) | filter(each => hasPrefix(each, AnnotationPrefix + "service.")) {
            name, target := toLower(trimPrefix(key, AnnotationPrefix + "service.")), spec
            if hasPrefix(name, "sticky.cookie") {
              if name != "sticky.cookie" or IsTrue(annotations[key]) {
                spec["sticky"] = map[string]any{"cookie": cookie}
              }
              name, target = trimPrefix(name, "sticky.cookie."), cookie
            }
            if fields contains name {
              name = fields[name]
            }
            target[name] = annotations[key]
          }
          return spec
        }

        // Keeps each client on one pod with a cookie.
        var addAffinity = func(use ServiceUse, serverOpts BackendSpec) {
          cookie := use.spec.sticky.cookie
          sameSite := map[string]string{"none": "None", "lax": "Lax", "strict": "Strict"}
          affinity := Affinity{
            Cookie: fallback(cookie.name, "_" + sha256(use.namespace + "/" + use.name)[:5]), Strategy: "insert",
            Keywords: []string{"indirect", "nocache"}, Path: cookie.path, Domain: cookie.domain,
            SameSite: sameSite[toLower(cookie.sameSite)],
          }
          if not IsHeaderName(affinity.Cookie) or not regex_search(affinity.Path + affinity.Domain, `^[-.~\w/]*$`) {
            ReportIgnored(use.object, use.field + ".sticky, whose cookie has special characters,")
            return
          }
          if regex_search(cookie.maxAge, `^\d{1,9}$`) {
            affinity.MaxAge = toint(cookie.maxAge)
          }
          for keyword in []string{"httpOnly", "secure"} | filter(each => IsTrue(cookie[each])) {
            affinity.Keywords = append(affinity.Keywords, toLower(keyword))
          }
          for option, value := range WithAffinity(serverOpts, affinity) {
            serverOpts[option] = value
          }
        }

        // Without a scheme, Traefik infers HTTPS from the port.
        var schemeOf = func(use ServiceUse, port portSummary) string {
          if not use.spec.scheme and (port.number == 443 or hasPrefix(port.name, "https")) {
            return "https"
          }
          return use.spec.scheme
        }

        // Sets the protocol and its server keywords. Returns the problem and its fix, or "".
        var setProtocol = func(
          use ServiceUse, port portSummary, transport ServersTransport, serverOpts BackendSpec,
        ) string {
          switch scheme := schemeOf(use, port); scheme {
          case "":
          case "http", "h2c":
            serverOpts.protocol = scheme
          case "https":
            flags, problem := TransportTLS(transport, port.externalName)
            if problem != "" {
              return problem
            }
            isGRPC := regex_search(port.name + " " + port.appProtocol, `grpc| h2$`)
            if isGRPC and not transport.spec.disableHTTP2 {
              flags += " alpn h2"
            }
            serverOpts.protocol, serverOpts.flags = "http", append([]any{flags}, toSlice(serverOpts.flags)...)
          default:
            return "the scheme is unknown. Use http, https or h2c"
          }
          return ""
        }

        // Changes the options for UseService. Returns the steps that the Service needs, and whether it can be used.
        var ConfigureBackend = func(use ServiceUse, serverOpts BackendSpec) (string, bool) {
          object, spec := use.object, use.spec
          id := map[string]any{"namespace": use.namespace, "name": use.name, "port": use.port}
          var port portSummary = shared.Call("route-data-015-traefik-port", id)
          const supported = "nativeLB passHostHeader scheme serversTransport sticky"
          if not port {
            return "", true
          } else if object.kind == "Ingress" and not CheckFields(object, use.field, spec, supported, "nodePortLB") {
            return "", false
          }
          var transport ServersTransport
          problem := ""
          if spec.serversTransport and spec.serversTransport != "default@internal" {
            transport, problem = LookUp(use.from, "ServersTransports", Reference{name: spec.serversTransport})
            if problem != "" {
              problem = "the ServersTransport " + problem
            } else if not ApplyTransport(object, transport, serverOpts) {
              return "", false
            }
          }
          // HAPTIC's own annotation for the protocol comes first.
          if problem == "" and not serverOpts.protocol {
            problem = setProtocol(use, port, transport, serverOpts)
          }
          if problem != "" {
            ReportClosed(object, "InvalidBackend", use.field + ": " + problem)
            return "", false
          }
          // Backends with one owner share their timeouts.
          if serverOpts.settings and (transport or object.kind != "Ingress") {
            meta := object.metadata
            serverOpts.owner = join_key("/", object.kind, meta.namespace, meta.name, spec.serversTransport)
          }
          if IsTrue(spec.nativeLB) {
            serverOpts.clusterIP = true
          }
          if not isNil(spec.sticky.cookie) and not serverOpts.serverCookies {
            addAffinity(use, serverOpts)
          }
          if isNil(spec.passHostHeader) or IsTrue(spec.passHostHeader) {
            return "", true
          }
          host := fallback(port.externalName, use.name + "." + use.namespace + ".svc")
          return Filter("set_request_header", "Host", sprintf("%v:%v", host, port.number)), true
        }
      %%}

  # An ExternalName may lead wherever a direct reference may.
  # Inherits: from
  service-consent-600-traefik:
    template: '{{ extraContext.traefik.allowCrossNamespace == true and hasPrefix(from.Group, "traefik.") }}'
