# Turns a backendRef into HAProxy backends. The Service's backend can have up to two relays before it: one for a
# BackendTLSPolicy with subjectAltNames, and one for a timeout that spans all retries.
templateSnippets:
  util-gateway-backends:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-backend-guards" for BackendRules, Guards, Uncacheable, WithoutCaching -%}
      {%- import "util-backend-protocols" for IsHTTP2, ProtocolFlags, HTTP2Rules -%}
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-deadlines" for UseDeadline -%}
      {%- import "util-gateway-grants" for RouteGrantProblem -%}
      {%- import "util-gateway-postgresql" for PostgreSQLRules -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-retries" for AttemptOptions, DeadlineOptions -%}
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-gateway-stale-policies" for AwaitsTLSPolicies -%}
      {%- import "util-gateway-tls-backends" -%}
      {%- import "util-gateway-tls-policy" -%}
      {%- import "util-milliseconds" for Milliseconds -%}
      {%- import "util-permitted-backend" for ExternalNameProblem -%}
      {%- import "util-publish-hop-values" for PublishHopValues -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-port" for RoutePort -%}
      {%- import "util-route-records" -%}
      {%- import "util-route-sessions" for WithSessions -%}
      {%- import "util-service-backend" for UseService -%}
      {%%
        // Whether the route forwards connections instead of HTTP requests.
        var IsStreamRoute = func(route KubeObject) bool {
          return route.kind == "TLSRoute" or route.kind == "TCPRoute"
        }

        // The backend for the requests of an invalid rule or reference. gRPC clients report 503 as UNAVAILABLE. TCP
        // frontends close the connection for internal_error.
        var ErrorBackend = func(route KubeObject) string {
          if route.kind == "GRPCRoute" {
            return "service_unavailable"
          }
          return "internal_error"
        }

        // Why a backendRef does not resolve, or nil.
        var BackendProblem = func(route KubeObject, ref BackendRef) Fault {
          target := ReadReference(route, ref, "", "Service")
          if target.Group != "" or target.Kind != "Service" {
            return Problem("InvalidKind", "The backend " + target.Name + " must be a Service")
          }
          if problem := RouteGrantProblem(route, target); problem {
            return problem
          }
          if not ref.port {
            return Problem("BackendNotFound", "The reference to the Service " + target.Name + " needs a port")
          }
          if port := RoutePort(target.Namespace, target.Name, tostring(ref.port)); port.Reason != "" {
            return Problem("BackendNotFound", port.Message)
          }
          if message := ExternalNameProblem(route, target.Namespace, target.Name, tostring(ref.port)); message != "" {
            return Problem("RefNotPermitted", message)
          }
          return nil
        }

        // Returns a backend with these options that forwards to the TCP backend `next` through an internal
        // socket. With `options.client`, it passes on the client's address, and with `client.hasHashKey` txn.hash_key.
        var useRelay = func(next string, http2 bool, options BackendSpec) string {
          request := map[string]any{"next": next, "nextMode": "tcp", "http2": http2, "options": options}
          name := "gateway-relay-" + sha256(toJSON(request))[:24]
          shared.Publish("gateway-relays", name, merge(request, map[string]any{"name": name}))
          return name
        }

        // A TCP backend behind a relay has one timeout for every kind of silence.
        var longestSilence = func(relay BackendSpec) string {
          longest := 0
          for name in []string{"client", "server", "tunnel"} {
            time := tostring(relay.settings["timeout " + name] | fallback(extraContext.timeouts[name]))
            longest = max(longest, Milliseconds(time))
          }
          return tostring(longest) + "ms"
        }

        // Returns a copy of the options, as the gateway-rule-backend-* snippets have changed it.
        var withSettings = func(
          object RouteObject, serviceName string, rule RouteRule, hop string, options BackendSpec,
        ) BackendSpec {
          backend := merge(options, nil)
          if rule.backendSettings {
            ruleBackend := RuleBackend{
              object: object, rule: rule, serviceName: serviceName, hop: hop, settings: rule.backendSettings,
              backend: backend,
            }
            _ = render_glob "gateway-rule-backend-*" inherit_context
          }
          return backend
        }

        // The options that follow from the rule and its listener, and whether the pods get HTTP/2.
        var ruleOptions = func(attachment Attachment, rule RouteRule, appProtocol string) (BackendSpec, bool) {
          route := attachment.Route
          isGRPC := route.kind == "GRPCRoute" or rule.isGRPCAuth or rule.isGRPC
          options := AttemptOptions(rule)
          if IsStreamRoute(route) {
            options = BackendSpec{mode: "tcp"}
            if attachment.Listener.mode == "Passthrough" and attachment.Listener.starttls {
              options.body = PostgreSQLRules()
            }
          } else if isGRPC and []string{"https", "h2", "grpcs"} contains appProtocol {
            options.protocol = "h2"
          } else if isGRPC {
            options.protocol = "h2c"
          }
          if rule.isGRPCAuth {
            // Each call is a new client connection, which would otherwise open a new one to the pod.
            options.profile = []string{"http-reuse always"}
          }
          return options, isGRPC or not IsStreamRoute(route) and IsHTTP2(ProtocolFlags(appProtocol))
        }

        // Checking subjectAltNames takes two backends: a TCP backend with the pods, and a relay that runs the HTTP
        // rules. Returns the options of both, from those for the pods and for the rule.
        var splitForRelay = func(
          route RouteObject, serviceName string, rule RouteRule, pods BackendSpec, options BackendSpec,
        ) (BackendSpec, BackendSpec) {
          if not isNil(rule.session) {
            problem := "The Service " + serviceName + " is served without sessionPersistence, because "
            recordEvent(route, "UnsupportedField", problem + "its BackendTLSPolicy has subjectAltNames")
          }
          pods = withSettings(route, serviceName, rule, "tcp", pods)
          pods.mode = "tcp"
          var used BackendSpec = WithoutCaching(withSettings(route, serviceName, rule, "http", options))
          if used.settings and not IsStreamRoute(route) {
            pods.settings = merge(pods.settings, map[string]any{"timeout tunnel": longestSilence(used)})
          }
          _ = render "publish-guard-variables" inherit_context
          PublishHopValues(used)
          return pods, used
        }

        // The guards among the `next` backend's options need the client's address, so the deadline's relay sends it.
        var passClientToGuards = func(deadline BackendSpec, next BackendSpec) {
          if Guards(BackendRules(next) + "\n" + render_glob "backend-profile-*") {
            deadline.client = merge(map[string]any{"hasHashKey": false}, deadline.client)
            if extraContext.sharedCache.enabled {
              deadline.body = append(toStringSlice(deadline.body), Uncacheable)
            }
          }
        }

        // Requests the backends for a backendRef. Returns the one that gets the request, and the one behind any relay
        // that can keep sessions, or "". An invalid TLS policy never means plain text.
        var UseBackends = func(attachment Attachment, rule RouteRule, ref BackendRef) (string, string) {
          route := attachment.Route
          if BackendProblem(route, ref) {
            return ErrorBackend(route), ""
          }
          target := ReadReference(route, ref, "", "Service")
          port := RoutePort(target.Namespace, target.Name, tostring(ref.port))
          options, http2 := ruleOptions(attachment, rule, toLower(port.AppProtocol))

          policy := UseTLSPolicy(attachment, target, port.Name)
          if not policy and AwaitsTLSPolicies(attachment, target, ref.port) {
            return "service_unavailable", ""
          } else if policy and (policy.rejected or policy.unresolved or attachment.Gateway.unresolved) {
            return ErrorBackend(route), ""
          }

          // `pods` becomes the Service's backend, and `options` the one that runs the HTTP rules. Mostly they are one.
          var pods BackendSpec
          if policy.names {
            if http2 {
              options.profile = append(toStringSlice(options.profile), HTTP2Rules(true)...)
            }
            pods = BackendSpec{flags: TLSFlags(policy, attachment.Gateway, http2), body: VerifyNameRules(policy)}
            pods, options = splitForRelay(route, target.Name, rule, pods, options)
          } else {
            if policy {
              options.protocol, options.flags = "http", TLSFlags(policy, attachment.Gateway, http2)
            }
            options = withSettings(route, target.Name, rule, "", options)
            pods = options
          }

          keepsSessions := not isNil(rule.session) and pods.mode != "tcp"
          if keepsSessions {
            pods = WithSessions(pods)
          }
          name, sessionBackend := UseService(target.Namespace, target.Name, tostring(ref.port), pods).Name, ""
          if keepsSessions {
            sessionBackend = name
          }
          if policy.names {
            name = useRelay(name, http2, options)
          }
          if deadline := DeadlineOptions(rule); deadline {
            deadline = withSettings(route, target.Name, rule, "deadline", deadline)
            passClientToGuards(deadline, options)
            name = UseDeadline(name, http2, deadline)
          }
          return name, sessionBackend
        }

        // Like UseBackends, for a caller without sessions.
        var UseBackend = func(attachment Attachment, rule RouteRule, ref BackendRef) string {
          name, _ := UseBackends(attachment, rule, ref)
          return name
        }

        // The step that sends an HTTPRoute's gRPC calls over HTTP/2 to a TLS backend that declares no protocol, or "".
        // Offering both protocols in ALPN would move all other requests to HTTP/2 too.
        var GRPCStep = func(attachment Attachment, rule RouteRule, ref BackendRef) string {
          route := attachment.Route
          target := ReadReference(route, ref, "", "Service")
          if route.kind != "HTTPRoute" or not IsTLSTarget(target) or BackendProblem(route, ref) {
            return ""
          }
          port := RoutePort(target.Namespace, target.Name, tostring(ref.port))
          if port.AppProtocol != "" or not UseTLSPolicy(attachment, target, port.Name) {
            return ""
          }
          return Filter("grpc_backend", UseBackend(attachment, merge(rule, RouteRule{isGRPC: true}), ref))
        }
      %%}
