# An IngressRouteTCP takes the TLS connections for its server names on the HTTPS port, as passthrough does. Without
# tls.passthrough, they go through a frontend that decrypts them, and ssl-streams.map has the route of each name.
templateSnippets:
  util-traefik-read-tcp:
    template: |
      {%- import "util-names" for IsHostname -%}
      {%- import "util-traefik-entry-points" for PortsOf, SelectEntryPoints -%}
      {%- import "util-traefik-fields" for ReportClosed -%}
      {%- import "util-traefik-ingress-view" for IngressView, IsSelected -%}
      {%- import "util-traefik-own-ports" for TCPPortsOf -%}
      {%- import "util-traefik-parser" for GuessHosts, ParseRule -%}
      {%- import "util-traefik-read" for ReportInvalidRule, UsesVersion2 -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute, TLSOption -%}
      {%- import "util-traefik-types" for CheckRuleTypes, CheckSpecTypes -%}
      {%%
        type StreamRule struct { Field string; Spec any; Hosts []string; IsClosed bool }
        type StreamRoute struct { Object, View any; Rules []StreamRule; Option TLSOption }

        var readRule = func(object any, field string, written any, isSpecValid bool) StreamRule {
          spec, isRuleValid := CheckRuleTypes(object, field, written)
          rule := StreamRule{Field: field, Spec: spec, Hosts: GuessHosts(spec.match) | filter(host => IsHostname(host))}
          rule.IsClosed = not (isSpecValid and isRuleValid)
          supported, advice := rule.Hosts, "HostSNI with names"
          if isNil(object.spec.tls) {
            rule.Hosts, supported, advice = nil, []string{"*"}, "HostSNI(`*`) without TLS"
          }
          alternatives, problem := ParseRule(spec.match, UsesVersion2(object, spec))
          if problem != "" {
            ReportInvalidRule(object, field, problem)
            rule.IsClosed = true
            return rule
          }
          for matchers in alternatives {
            first := matchers[0]
            isName := first.Name == "hostsni" and not first.IsNegated and len(first.Arguments) == 1
            if len(matchers) > 1 or not isName or supported not contains toLower(first.Arguments[0]) {
              ReportClosed(object, "InvalidRule", field + ".match is not supported. Use only " + advice)
              rule.IsClosed = true
            }
          }
          return rule
        }

        // The result has no rules if the object is not served.
        var ReadStreamRoute = func(written any) StreamRoute {
          if not IsSelected(written) {
            return StreamRoute{}
          }
          object, isSpecValid := CheckSpecTypes(written)
          var entryPoints []string
          if not isNil(object.spec.tls) {
            entryPoints = SelectEntryPoints(object, "spec.entryPoints", toStringSlice(object.spec.entryPoints), true)
          } else if len(TCPPortsOf(object)) < max(1, len(toSlice(object.spec.entryPoints))) {
            const message = "spec.entryPoints: without TLS, a TCP route is served only on the entry points that it " +
              "names and that have the protocol tcp in extraContext.traefik.entryPoints."
            recordEvent(object, "UnknownEntryPoint", message, "error")
          }
          if entryPoints and PortsOf(entryPoints) not contains "https" {
            const message = "spec.entryPoints: a TCP route with TLS needs an entry point with the port https."
            recordEvent(object, "UnknownEntryPoint", message, "error")
          }
          if PortsOf(entryPoints) not contains "https" and not TCPPortsOf(object) {
            return StreamRoute{}
          }
          rules := []StreamRule{}
          for position, spec := range toSlice(object.spec.routes) {
            rules = append(rules, readRule(object, sprintf("spec.routes[%d]", position), spec, isSpecValid))
          }
          read := StreamRoute{Object: object, Rules: rules}
          read.View = IngressView(object, toStringSlice(unique(read.Rules | flat_map(rule => rule.Hosts))))
          if entryPoints and not object.spec.tls.passthrough {
            read.Option = OptionOfRoute(object, entryPoints)
          }
          return read
        }
      %%}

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
      {%- import "util-traefik-read-tcp" for ReadStreamRoute -%}
      {%- import "util-traefik-tls-options" for PublishTLSInputs -%}
      {%%-
        if read := ReadStreamRoute(item); read.Rules {
          view, rank := read.View, AgeRank(item)
          for _, rule := range view.spec.rules {
            shared.PublishRanked("traefik-passthrough", rule.host, rank, view.metadata.namespace)
            shared.PublishRanked("traefik-stream-ages", view.metadata.namespace + " " + rule.host, rank, rank)
          }
          for port in TCPPortsOf(read.Object) {
            shared.PublishRanked("traefik-tcp-ports", port, rank, rank)
          }
          _ = render "traefik-view-inputs" inherit_context
          PublishTLSInputs(view, read.Option)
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
      {%- import "util-traefik-read-tcp" for ReadStreamRoute -%}
      {%- import "util-traefik-ingress-view" for PublishKind -%}
      {%- import "util-traefik-tcp" for PublishStreamRule -%}
      {%- import "util-traefik-tls-options" for WithTLSOption -%}
      {%%-
        if read := ReadStreamRoute(item); read.Rules {
          PublishKind(item)
          for rule in read.Rules {
            PublishStreamRule(read, rule)
          }
          view, option := read.View, read.Option
          own := WithTLSOption(nil, view, option)
          _ = render "traefik-view-certificates" inherit_context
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
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-names" for AgeRank, IsCIDR -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route" for EncodeRoute, Route -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" for RouteView -%}
      {%- import "util-route-rules" for Rule -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-source-acl" for SourceACL -%}
      {%- import "util-traefik-fields" for CheckFields, ReportClosed -%}
      {%- import "util-traefik-lookup" for LookUp -%}
      {%- import "util-traefik-own-ports" for TCPPortsOf -%}
      {%- import "util-traefik-publish-rules" for PriorityOf, TopPriority -%}
      {%- import "util-traefik-read-tcp" for StreamRoute, StreamRule -%}
      {%- import "util-traefik-services" for InNamespace, PathTo, ServiceNamespace -%}
      {%- import "util-traefik-tls-flags" for CheckStrictName -%}
      {%- import "util-traefik-types" for CheckObjectTypes, CheckReferenceTypes -%}
      {%%
        // Returns the backend's rules for the allow lists of MiddlewareTCPs, and whether there is no other kind.
        var allowListRules = func(object any, rule StreamRule) ([]any, bool) {
          lines := []any{}
          for i, reference := range toSlice(rule.Spec.middlewares) {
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

        var isSupported = func(object any, rule StreamRule) bool {
          if len(toSlice(rule.Spec.services)) != 1 {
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
        var enforcesGuards = func(read StreamRoute, options map[string]any, path any) bool {
          ingress, rank, inherited := read.View, AgeRank(read.View), options
          var a map[string]any = options.annotations
          route := RouteView{id: OwnerID(ingress.kind, ingress) + "/tls", host: "", path: "/"}
          AnnotateRoute(NewRouteContext(ingress, options, path, route, rank))
          if route.closed or read.Option.IsClosed {
            return false
          }
          lost := strip(render_glob "passthrough-check-*" inherit_context)
          if read.Option.Settings["auth-tls-secret"] {
            lost = "the TLSOption's clientAuth"
          }
          if lost != "" {
            ReportClosed(ingress, "InvalidRule", "A TCP route cannot enforce " + split(lost, "\n")[0] + ". Remove that")
          }
          return lost == ""
        }

        // The rule's backend, or "" if it must be closed.
        var backendOf = func(read StreamRoute, rule StreamRule) string {
          object := read.Object
          if renderSubject.rejected or rule.IsClosed or not isSupported(object, rule) {
            return ""
          }
          service, field := rule.Spec.services[0], rule.Field + ".services[0]"
          namespace, path := ServiceNamespace(object, field, object, service), PathTo(service)
          options := map[string]any{"annotations": ReadLayers("ingressroutetcp", read.View), "passthrough": true}
          lines, isEnforced := allowListRules(object, rule)
          if namespace == "" or not isEnforced or not enforcesGuards(read, options, path) {
            return ""
          }
          serverOpts := BackendOptions(InNamespace(read.View, namespace), options, path)
          serverOpts["body"] = append(lines, toSlice(serverOpts.body)...)
          serverOpts["clusterIP"] = serverOpts.clusterIP or service.nativeLB
          // Each backend has one namespace in annotation-data.map.
          serverOpts["owner"] = OwnerID(object.kind, object)
          if service.proxyProtocol.version == 1 {
            serverOpts["flags"] = append(toSlice(serverOpts.flags), "send-proxy")
          } else if not isNil(service.proxyProtocol) {
            serverOpts["flags"] = append(toSlice(serverOpts.flags), "send-proxy-v2")
          }
          backend := UsePermittedService(object, namespace, service.name, tostring(service.port), serverOpts)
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
        var publishOnPorts = func(object any, rule StreamRule, backend string) {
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

        var PublishStreamRule = func(read StreamRoute, rule StreamRule) {
          view, namespace := read.View, tostring(read.View.metadata.namespace)
          backend := backendOf(read, rule)
          if isNil(read.Object.spec.tls) {
            publishOnPorts(read.Object, rule, backend)
            return
          }
          isDecrypted, firstHop := backend != "" and not read.Object.spec.tls.passthrough, backend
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
            CheckStrictName(view, read.Option, host)
            value := EncodeRoute(Route{route.ID, backend, read.Option.Flags, Filter("passthrough")})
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

  frontends-310-traefik-tcp:
    template: |
      {% import "util-default-certificate" for LoadDefaultCertificate %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-register-map" for RegisterMap %}
      {% import "util-route-fields" for RouteFields %}
      {% import "util-session-tickets" for WithTicketOption %}
      {% const name = "ssl-streams.map" -%}
      {% routes := RegisterMap(name, incremental_ranked_text_fragment("routes", name), false) %}
      {% planRegistry.MapFields(name, RouteFields()) %}
      {% if incremental_value_count("routes", "traefik-decrypts") > 0 %}
      {% ssl := "ssl crt-list " + pathResolver.GetPath("certificates.list", "crt-list") %}
      {% if LoadDefaultCertificate().Reason != "" %}
      {% ssl += " strict-sni" %}
      {% end %}
      {% lookup := "map_str(" + routes + "),set-var(txn.haptic_stream),field(2,:)" %}

      # Ends TLS for IngressRouteTCPs.
      frontend haptic-decrypt from haptic-tcp
          bind {{ InternalSocket("decrypt") }} name internal accept-proxy {{ WithTicketOption(ssl) }}
          tcp-request content set-var(txn.host) ssl_fc_sni,lower
          tcp-request content set-var(txn.backend_name) var(txn.host),{{ lookup }}
          tcp-request content set-var(txn.backend_name,ifnotset) var(txn.host),regsub(^[^.]+,*),{{ lookup }}
      {{ render "traefik-handshake-acls" -}}
          tcp-request content reject if { var(txn.haptic_stream),field(4,:) -m sub ,strict-sni, } !haptic_known_sni
          acl haptic_strict_alpn var(txn.haptic_stream),field(4,:) -m sub ,strict-alpn,
          tcp-request content reject if haptic_strict_alpn !haptic_agreed_alpn haptic_offers_alpn
          use_backend %[var(txn.backend_name)]
      {% end %}
