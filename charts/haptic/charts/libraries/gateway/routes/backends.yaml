templateSnippets:
  util-gateway-retries:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // HAProxy's longest timeout, about 24 days.
        const unlimited = 2000000000

        var RetryCodes = []int{401, 403, 404, 408, 421, 425, 500, 501, 502, 503, 504}

        // "0s" disables a timeout.
        var milliseconds = func(text any) int {
          duration, _ := parseDuration(fallback(text, "0s"))
          if value := toint(duration.Milliseconds()); value > 0 {
            return min(value, unlimited)
          }
          return unlimited
        }

        // Backend options for a rule's retries and the timeout of one attempt.
        var AttemptOptions = func(rule RouteRule) map[string]any {
          options := map[string]any{}
          if rule.timeouts {
            timeout := min(milliseconds(rule.timeouts.request), milliseconds(rule.timeouts.backendRequest))
            options["settings"] = map[string]any{"timeout server": timeout + "ms"}
          }
          if not isNil(rule.retry) {
            causes := []any{"conn-failure", "empty-response"}
            if rule.timeouts.backendRequest {
              causes = append(causes, "response-timeout")
            }
            for _, code := range RetryCodes {
              if toSlice(rule.retry.codes) contains code {
                causes = append(causes, code)
              }
            }
            attempts := max(0, min(toint(fallback(rule.retry.attempts, 3)), 100))
            options["retry"] = map[string]any{"attempts": attempts, "conditions": toStringSlice(causes)}
          }
          return options
        }

        // Options for a second backend that limits the time of all attempts together, or nil if the rule needs none.
        var DeadlineOptions = func(rule RouteRule) map[string]any {
          if isNil(rule.retry) or milliseconds(rule.timeouts.request) == unlimited {
            return nil
          }
          settings := map[string]any{"timeout server": milliseconds(rule.timeouts.request) + "ms"}
          return map[string]any{"settings": settings}
        }
      %%}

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
      {%- import "util-permitted-backend" for ExternalNameProblem -%}
      {%- import "util-publish-hop-values" for PublishHopValues -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-sessions" for WithSessions -%}
      {%- import "util-service-backend" for UseService -%}
      {%- import "util-route-port" for RoutePort -%}
      {%- import "util-milliseconds" for Milliseconds -%}
      {%%
        var IsStreamRoute = func(route KubeObject) bool {
          return route.kind == "TLSRoute" or route.kind == "TCPRoute"
        }

        // gRPC clients report 503 as UNAVAILABLE. TCP frontends close the connection for internal_error.
        var ErrorBackend = func(route KubeObject) string {
          if route.kind == "GRPCRoute" {
            return "service_unavailable"
          }
          return "internal_error"
        }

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

        var isTargeted = func(target Reference) bool {
          _, found := shared.Select("gateway-backend-tls", "targeted-services", target.Namespace + "/" + target.Name)
          return found
        }

        // A policy for the port overrides one for the whole Service.
        var tlsPolicy = func(attachment Attachment, target Reference, portName string) any {
          service := target.Namespace + "/" + target.Name
          if not isTargeted(target) or attachment.Listener.mode == "Passthrough" {
            return nil
          }
          var policy any
          for _, section := range []string{"", portName} {
            key := service + "/" + section
            shared.Publish("gateway-users/" + key, attachment.Gateway.key, attachment.Gateway.key)
            if candidate, found := shared.Select("gateway-backend-tls", "targets", key); found {
              policy = candidate
            }
          }
          return policy
        }

        var tlsFlags = func(policy any, gateway GatewayState, http2 bool) []string {
          flags := []string{"ssl verify required ca-file " + policy.caFile, "sni str(" + policy.hostname + ")"}
          if gateway.clientCertificate {
            flags = append(flags, "crt " + gateway.clientCertificate)
          }
          if http2 {
            flags = append(flags, "alpn h2")
          }
          return flags
        }

        // Returns a backend with these options that forwards to `next` through an internal socket. With
        // `options.client`, it passes on the client's address, and with `client.hasHashKey` also txn.hash_key.
        var relay = func(next string, nextMode string, http2 bool, options map[string]any) string {
          request := map[string]any{"next": next, "nextMode": nextMode, "http2": http2, "options": options}
          name := "gateway-relay-" + sha256(toJSON(request))[:24]
          shared.Publish("gateway-relays", name, merge(request, map[string]any{"name": name}))
          return name
        }

        // A TCP backend behind a relay has one timeout for every kind of silence.
        var longestSilence = func(settings any) string {
          longest := 0
          for name in []string{"client", "server", "tunnel"} {
            time := tostring(settings["timeout " + name] | fallback(extraContext.timeouts[name]))
            longest = max(longest, Milliseconds(time))
          }
          return tostring(longest) + "ms"
        }

        // Returns a copy of the options, as the gateway-rule-backend-* snippets have changed it.
        var withSettings = func(
          object RouteObject, svcName string, rule RouteRule, hop string, options map[string]any,
        ) map[string]any {
          backend := merge(options, nil)
          if rule.backendSettings {
            ruleBackend := RuleBackend{
              object: object, rule: rule, serviceName: svcName, hop: hop, settings: rule.backendSettings,
              backend: backend,
            }
            _ = render_glob "gateway-rule-backend-*" inherit_context
          }
          return backend
        }

        // Requests the backends for a backendRef. Returns the one that gets the request, and the one behind any relay
        // that can keep sessions, or "". An invalid TLS policy never means plain text.
        var UseBackends = func(attachment Attachment, rule RouteRule, ref BackendRef) (string, string) {
          route := attachment.Route
          if BackendProblem(route, ref) {
            return ErrorBackend(route), ""
          }
          target := ReadReference(route, ref, "", "Service")
          podBackend := ""
          use := func(options map[string]any) string {
            if not isNil(rule.session) and options.mode != "tcp" {
              podBackend = UseService(target.Namespace, target.Name, tostring(ref.port), WithSessions(options)).Name
              return podBackend
            }
            return UseService(target.Namespace, target.Name, tostring(ref.port), options).Name
          }
          port := RoutePort(target.Namespace, target.Name, tostring(ref.port))
          protocol := toLower(port.AppProtocol)
          isGRPC := route.kind == "GRPCRoute" or rule.isGRPCAuth or rule.isGRPC
          http2 := isGRPC or not IsStreamRoute(route) and IsHTTP2(ProtocolFlags(protocol))

          options := AttemptOptions(rule)
          if IsStreamRoute(route) {
            options = map[string]any{"mode": "tcp"}
            if attachment.Listener.mode == "Passthrough" and attachment.Listener.starttls {
              options["body"] = PostgreSQLRules()
            }
          } else if isGRPC and []string{"https", "h2", "grpcs"} contains protocol {
            options["protocol"] = "h2"
          } else if isGRPC {
            options["protocol"] = "h2c"
          }
          if rule.isGRPCAuth {
            // Each call is a new client connection, which would otherwise open a new one to the pod.
            options["profile"] = []string{"http-reuse always"}
          }

          // The options of the backend that runs the HTTP rules.
          var used map[string]any
          name := ""
          if policy := tlsPolicy(attachment, target, port.Name); not policy {
            if AwaitsTLSPolicies(attachment, target, ref.port) {
              return "service_unavailable", ""
            }
            used = withSettings(route, target.Name, rule, "", options)
            name = use(used)
          } else if policy.rejected or policy.unresolved or attachment.Gateway.unresolved {
            return ErrorBackend(route), ""
          } else if flags := tlsFlags(policy, attachment.Gateway, http2); not policy.names {
            secured := merge(options, map[string]any{"protocol": "http", "flags": flags})
            used = withSettings(route, target.Name, rule, "", secured)
            name = use(used)
          } else {
            if not isNil(rule.session) {
              problem := "The Service " + target.Name + " is served without sessionPersistence, because "
              recordEvent(route, "UnsupportedField", problem + "its BackendTLSPolicy has subjectAltNames")
            }
            verify := []string{
              "filter lua.gateway_withhold",
              "tcp-response content lua.gateway_verify_san " + policy.names,
              "tcp-response content reject unless { var(txn.gateway_verified) -m found }",
            }
            if http2 {
              options["profile"] = append(toStringSlice(options.profile), HTTP2Rules(true)...)
            }
            pods := withSettings(route, target.Name, rule, "tcp", map[string]any{"flags": flags, "body": verify})
            pods["mode"] = "tcp"
            used = WithoutCaching(withSettings(route, target.Name, rule, "http", options))
            if used.settings and not IsStreamRoute(route) {
              pods["settings"] = merge(pods.settings, map[string]any{"timeout tunnel": longestSilence(used.settings)})
            }
            _ = render "publish-guard-variables" inherit_context
            PublishHopValues(used)
            name = relay(use(pods), "tcp", http2, used)
          }
          if deadline := DeadlineOptions(rule); deadline {
            deadline = withSettings(route, target.Name, rule, "deadline", deadline)
            // The guards behind the relay need the client's address.
            if Guards(BackendRules(used) + "\n" + render_glob "backend-profile-*") {
              deadline["client"] = merge(map[string]any{"hasHashKey": false}, deadline.client)
              if extraContext.sharedCache.enabled {
                deadline["body"] = append(toStringSlice(deadline.body), Uncacheable)
              }
            }
            name = UseDeadline(name, http2, deadline)
          }
          return name, podBackend
        }

        var UseBackend = func(attachment Attachment, rule RouteRule, ref BackendRef) string {
          name, _ := UseBackends(attachment, rule, ref)
          return name
        }

        // The step that sends an HTTPRoute's gRPC calls over HTTP/2 to a TLS backend that declares no protocol, or "".
        // Offering both protocols in ALPN would move all other requests to HTTP/2 too.
        var GRPCStep = func(attachment Attachment, rule RouteRule, ref BackendRef) string {
          route := attachment.Route
          target := ReadReference(route, ref, "", "Service")
          if route.kind != "HTTPRoute" or not isTargeted(target) or BackendProblem(route, ref) {
            return ""
          }
          port := RoutePort(target.Namespace, target.Name, tostring(ref.port))
          if port.AppProtocol != "" or not tlsPolicy(attachment, target, port.Name) {
            return ""
          }
          return Filter("grpc_backend", UseBackend(attachment, merge(rule, RouteRule{isGRPC: true}), ref))
        }
      %%}
