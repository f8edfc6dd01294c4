# Serves IngressRouteTCPs. One with TLS takes the connections for its server names on the HTTPS port, as passthrough
# does, and frontend.yaml may decrypt them. One without TLS takes the whole port of its entry point.
templateSnippets:
  # Publishes the ages that decide who gets a host or a port.
  route-inputs-830-traefik-tcp:
    incremental:
      bindingsTemplate: &streamRoutes |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("IngressRouteTCPs") -}}
      group: route-inputs
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: |
      {%- import "util-names" for AgeRank -%}
      {%- import "util-traefik-own-ports" for TCPPortsOf -%}
      {%- import "util-traefik-publish-view" for PublishViewInputs -%}
      {%- import "util-traefik-read-tcp" for ReadStreamRoute -%}
      {%%-
        if parsed := ReadStreamRoute(item); parsed.Rules {
          view, rank := parsed.View, AgeRank(item)
          for rule in view.spec.rules {
            shared.PublishRanked("traefik-passthrough", rule.host, rank, view.metadata.namespace)
            shared.PublishRanked("traefik-stream-ages", view.metadata.namespace + " " + rule.host, rank, rank)
          }
          for port in TCPPortsOf(parsed.Object) {
            shared.PublishRanked("traefik-tcp-ports", port, rank, rank)
          }
          PublishViewInputs(view, parsed.Option)
        }
      -%%}

  routes-830-traefik-tcp:
    incremental:
      bindingsTemplate: *streamRoutes
      group: routes
      consumes: [route-inputs]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: |
      {%- import "util-traefik-ingress-view" for PublishKind -%}
      {%- import "util-traefik-publish-view" for PublishViewCertificates -%}
      {%- import "util-traefik-read-tcp" for ReadStreamRoute -%}
      {%- import "util-traefik-tcp" for PublishStreamRule -%}
      {%- import "util-traefik-tls-options" for WithTLSOption -%}
      {%%-
        if parsed := ReadStreamRoute(item); parsed.Rules {
          PublishKind(item)
          for rule in parsed.Rules {
            PublishStreamRule(parsed, rule)
          }
          view, option := parsed.View, parsed.Option
          PublishViewCertificates(view, option, WithTLSOption(nil, view, option))
        }
      -%%}

  util-traefik-tcp:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotate-route" for AnnotateRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-announce-route" for AnnounceRoute, PublishedRoute -%}
      {%- import "util-host-tls-cells" for ProposePassthrough -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-names" for AgeRank, IsCIDR -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route" for EncodeRoute, Route -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" -%}
      {%- import "util-route-rules" for Rule -%}
      {%- import "util-source-acl" for SourceACL -%}
      {%- import "util-traefik-fields" for CheckFields, ReportClosed -%}
      {%- import "util-traefik-lookup" for LookUp -%}
      {%- import "util-traefik-own-ports" for TCPPortsOf -%}
      {%- import "util-traefik-publish-rules" for PriorityOf, TopPriority -%}
      {%- import "util-traefik-read-tcp" for StreamRoute, StreamRule -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-services" for InNamespace, PathTo, ServiceNamespace -%}
      {%- import "util-traefik-tls-flags" for CheckStrictName -%}
      {%- import "util-traefik-types" for CheckObjectTypes, CheckReferenceTypes -%}
      {%%
        // Returns the backend's rules for the allow lists of MiddlewareTCPs, and whether there is no other kind.
        var allowListRules = func(object TraefikRoute, rule StreamRule) ([]any, bool) {
          lines := []any{}
          for i, reference := range rule.Spec.middlewares {
            if not CheckReferenceTypes(object, rule.Field + sprintf(".middlewares[%d]", i), reference) {
              return nil, false
            }
            found, problem := LookUp(object, "MiddlewareTCPs", reference)
            if problem == "" and not CheckObjectTypes(object, "InvalidRule", found) {
              return nil, false
            }
            list := fallback(found.spec.ipAllowList, found.spec.ipWhiteList)
            networks := toStringSlice(list.sourceRange)
            isList := len(keys(found.spec)) == 1 and len(keys(list)) == 1 and networks
            if problem == "" and (not isList or networks | reject(each => IsCIDR(each))) {
              problem = "is not supported. Use only ipAllowList, with addresses or CIDRs"
            }
            if problem != "" {
              ReportClosed(object, "InvalidRule", rule.Field + sprintf(".middlewares[%d] %s", i, problem))
              return nil, false
            }
            for network in networks {
              lines = append(lines, SourceACL(sprintf("haptic_allowed_%d", i), network))
            }
            lines = append(lines, sprintf("tcp-request content reject unless haptic_allowed_%d", i))
          }
          return lines, true
        }

        // Reports unsupported fields, and returns false if the rule must be closed.
        var isSupported = func(object TraefikRoute, rule StreamRule) bool {
          if len(rule.Spec.services) != 1 {
            ReportClosed(object, "InvalidBackend", rule.Field + ".services is not supported. Name exactly one Service")
            return false
          }
          const ofService, tuning = "name namespace nativeLB port proxyProtocol weight", "nodePortLB terminationDelay"
          const ofTLS = "options passthrough secretName store"
          return CheckFields(object, "spec", object.spec, "entryPoints ingressClassName routes tls", "") and
            CheckFields(object, "spec.tls", object.spec.tls, ofTLS, "certResolver domains") and
            CheckFields(object, rule.Field, rule.Spec, "match middlewares priority services syntax", "") and
            CheckReferenceTypes(object, rule.Field + ".services[0]", rule.Spec.services[0]) and
            CheckFields(object, rule.Field + ".services[0]", rule.Spec.services[0], ofService, tuning)
        }

        // Whether all guards of routeDefaults, annotations and the TLSOption work without HTTP.
        var enforcesGuards = func(parsed StreamRoute, options IngressOptions, path IngressPath) bool {
          // The passthrough-check-* snippets see these variables.
          ingress, rank, inherited := parsed.View, AgeRank(parsed.View), options
          var a map[string]any = options.annotations
          route := RouteView{id: OwnerID(ingress.kind, ingress) + "/tls", host: "", path: "/"}
          AnnotateRoute(NewRouteContext(ingress, options, path, route, rank))
          if route.closed or parsed.Option.IsClosed {
            return false
          }
          lost := strip(render_glob "passthrough-check-*" inherit_context)
          if parsed.Option.Settings["auth-tls-secret"] {
            lost = "the TLSOption's clientAuth"
          }
          if lost != "" {
            ReportClosed(ingress, "InvalidRule", "A TCP route cannot enforce " + split(lost, "\n")[0] + ". Remove that")
          }
          return lost == ""
        }

        // The rule's backend, or "" if it must be closed.
        var backendOf = func(parsed StreamRoute, rule StreamRule) string {
          object := parsed.Object
          if renderSubject.rejected or rule.IsClosed or not isSupported(object, rule) {
            return ""
          }
          service, field := rule.Spec.services[0], rule.Field + ".services[0]"
          namespace, path := ServiceNamespace(object, field, object, service), PathTo(service)
          options := IngressOptions{annotations: ReadLayers("ingressroutetcp", parsed.View), passthrough: true}
          lines, isEnforced := allowListRules(object, rule)
          if namespace == "" or not isEnforced or not enforcesGuards(parsed, options, path) {
            return ""
          }
          serverOpts := BackendOptions(InNamespace(parsed.View, namespace), options, path)
          serverOpts.body = append(lines, toSlice(serverOpts.body)...)
          serverOpts.clusterIP = serverOpts.clusterIP or service.nativeLB
          // Each backend has one namespace in annotation-data.map.
          serverOpts.owner = OwnerID(object.kind, object)
          if service.proxyProtocol.version == 1 {
            serverOpts.flags = append(toSlice(serverOpts.flags), "send-proxy")
          } else if not isNil(service.proxyProtocol) {
            serverOpts.flags = append(toSlice(serverOpts.flags), "send-proxy-v2")
          }
          backend := UsePermittedService(object, namespace, service.name, service.port, serverOpts)
          if backend.Reason != "" {
            ReportClosed(object, backend.Reason, field + ": " + backend.Message + ". Correct it or the reference")
          }
          if backend.Reason != "" or options.backendClosed {
            return ""
          }
          return backend.Name
        }

        // Each namespace has its own, because ssl-tcp-request-500-annotations asks who owns a backend.
        var internalBackend = func(purpose string, namespace string, lines ...string) string {
          name := "haptic-" + purpose + "-" + namespace
          Rule("sections", append([]string{"\nbackend " + name + " from haptic-base", "mode tcp"}, lines...)...)
          return name
        }

        // A port belongs to its oldest route, even while that is closed.
        var publishOnPorts = func(object TraefikRoute, rule StreamRule, backend string) {
          if backend == "" {
            backend = internalBackend("tcp-closed", object.metadata.namespace, "tcp-request content reject")
          }
          for port in TCPPortsOf(object) {
            if oldest, _ := shared.Select("route-inputs", "traefik-tcp-ports", port); oldest != AgeRank(object) {
              problem := "An older IngressRouteTCP has the entry point on port " + port + ". Name another."
              recordEvent(object, "RouteConflict", problem, "error")
              continue
            }
            MapEntry("tcp-ports.map", port, backend, sprintf("%017d", TopPriority - PriorityOf(rule.Spec)) + rule.Field)
          }
        }

        // Publishes the rule for its ports or hosts. A closed rule gets a backend that rejects connections.
        var PublishStreamRule = func(parsed StreamRoute, rule StreamRule) {
          view, namespace := parsed.View, parsed.View.metadata.namespace
          backend := backendOf(parsed, rule)
          if isNil(parsed.Object.spec.tls) {
            publishOnPorts(parsed.Object, rule, backend)
            return
          }
          isDecrypted := backend != "" and not parsed.Object.spec.tls.passthrough
          firstHop := backend
          if backend == "" and rule.Hosts {
            backend = internalBackend("tcp-closed", namespace, "tcp-request content reject")
            firstHop = backend
          } else if isDecrypted {
            server := "server tls " + InternalSocket("decrypt") + " send-proxy-v2"
            firstHop = internalBackend("decrypt", namespace, "tcp-request content set-log-level silent", server)
          }
          for host in rule.Hosts | reject(each => IsReserved(view, each)) {
            age, _ := shared.Select("route-inputs", "traefik-stream-ages", namespace + " " + host)
            rank := sprintf("%v %017d %s", age, TopPriority - PriorityOf(rule.Spec), AgeRank(view))
            route := RouteDraft{ID: OwnerID(view.kind, view) + "/tls", Host: host, Path: "/", Match: "prefix"}
            CheckStrictName(view, parsed.Option, host)
            value := EncodeRoute(Route{route.ID, backend, parsed.Option.Flags, Filter("passthrough")})
            MapEntry("ssl-passthrough.map", host, firstHop, rank)
            MapEntry("annotation-data.map", "namespace/" + firstHop, namespace, rank)
            MapEntry("ssl-streams.map", host, value, rank)
            if isDecrypted {
              shared.Publish("traefik-decrypts", "any", true)
            }
            ProposePassthrough(view, host, rank, false)
            AnnounceRoute(&PublishedRoute{
              Ingress: view, Route: &route, View: RouteView{isRule: true, passthrough: true}, Path: route.Path,
              Value: value, Rank: rank,
            })
          }
        }
      %%}
