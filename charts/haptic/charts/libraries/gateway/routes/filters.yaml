# Translates the filters and backendRefs of a valid rule to a backend and steps of the route model.
templateSnippets:
  util-gateway-filters:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for ErrorBackend, GRPCStep, UseBackend, UseBackends -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-route-access" for AuthorizeStep, ExternalAuth, ExternalAuthStep -%}
      {%- import "util-route-backends" for Choice, Mirror, MirrorStep, SplitStep -%}
      {%- import "util-route-headers" for CORS, CORSStep, Header, HeaderStep -%}
      {%- import "util-route-paths" for Redirect, RedirectStep, ReplacePrefixStep, SetPathStep -%}
      {%- import "util-route-sessions" for Session, SessionChoice, SessionStep -%}
      {%%
        // What a rule does with a request. CORS is apart, because a preflight request is answered before any guard.
        type Action struct { Backend, CORS, Steps string }

        // `side` is "request" or "response". Only the first entry for a name counts.
        var headerSteps = func(side string, modifier HeaderModifier) string {
          steps := ""
          for _, name := range modifier.remove {
            steps += HeaderStep(Header{Operation: "remove", Side: side, Name: name})
          }
          for _, operation := range []string{"set", "add"} {
            for _, header := range toSlice(modifier[operation]) | unique_by(each => toLower(each.name)) {
              step := Header{Operation: operation, Side: side, Name: header.name, Value: header.value}
              // A request has exactly one Host.
              if side == "request" and toLower(header.name) == "host" {
                step.Operation = "set"
              }
              steps += HeaderStep(step)
            }
          }
          return steps
        }

        // `prefix` is the path that the request has matched.
        var pathStep = func(modifier PathModifier, prefix string) string {
          switch modifier["type"] {
          case "ReplaceFullPath":
            return SetPathStep(modifier.replaceFullPath)
          case "ReplacePrefixMatch":
            return ReplacePrefixStep(prefix, modifier.replacePrefixMatch)
          }
          return ""
        }

        // A record does not check the items of a list, and a nested one would silently match no request.
        var corsStep = func(cors CORSFilter) string {
          return CORSStep(CORS{
            Origins: toStringSlice(cors.allowOrigins),
            Methods: toStringSlice(cors.allowMethods),
            Headers: toStringSlice(cors.allowHeaders),
            ExposedHeaders: toStringSlice(cors.exposeHeaders),
            Credentials: cors.allowCredentials,
            MaxAge: toint(fallback(cors.maxAge, 5)),
          })
        }

        // A mirror that does not resolve is left out.
        var mirrorStep = func(attachment Attachment, mirror MirrorFilter) string {
          backend := UseBackend(attachment, nil, mirror.backendRef)
          if backend == ErrorBackend(attachment.Route) {
            return ""
          }
          numerator := toint(mirror.fraction.numerator | fallback(mirror.percent) | fallback(100))
          denominator := max(1, toint(fallback(mirror.fraction.denominator, 100)))
          return MirrorStep(Mirror{Backend: backend, Numerator: numerator, Denominator: denominator})
        }

        var grpcAuth = func(attachment Attachment, auth AuthFilter) ExternalAuth {
          ref, forwarded := auth.backendRef, auth.grpc.allowedHeaders
          if not forwarded {
            forwarded = []string{"*"}
          }
          return ExternalAuth{
            Backend: UseBackend(attachment, RouteRule{isGRPCAuth: true}, ref),
            Authority: sprint(ref.name, ".", fallback(ref.namespace, attachment.Route.metadata.namespace), ".svc"),
            Forwarded: forwarded,
            GRPC: true,
          }
        }

        var httpAuth = func(attachment Attachment, auth AuthFilter) ExternalAuth {
          identity := auth.http.allowedResponseHeaders
          if not identity {
            identity = []string{"*"}
          }
          // The path is a template. An empty variable after each $ keeps it from starting one.
          prefix := replace(trimSuffix(auth.http.path, "/"), "$", "$${empty}")
          return ExternalAuth{
            Backend: UseBackend(attachment, nil, auth.backendRef),
            Method: "*",
            Authority: "$http_host",
            Path: prefix + "$request_uri",
            Forwarded: append([]string{"authorization"}, auth.http.allowedHeaders...),
            Identity: identity,
            Relayed: []string{"*"},
            Strict: true,
          }
        }

        // The error backend of an unresolved Service answers 5xx, which denies the request.
        var externalAuthSteps = func(attachment Attachment, auth AuthFilter) string {
          read := httpAuth
          if auth.protocol == "GRPC" {
            read = grpcAuth
          }
          check := read(attachment, auth)
          check.MaxBodySize = toint(fallback(auth.forwardBody.maxSize, 0))
          return ExternalAuthStep(check) + AuthorizeStep("all")
        }

        var redirectSteps = func(to URLFilter, prefix string) string {
          status := toint(fallback(to.statusCode, 302))
          redirect := Redirect{Status: status, Scheme: to.scheme, Host: to.hostname, Port: tostring(to.port)}
          return pathStep(to.path, prefix) + RedirectStep(redirect)
        }

        var rewriteSteps = func(to URLFilter, prefix string) string {
          steps := pathStep(to.path, prefix)
          if to.hostname {
            steps += HeaderStep(Header{Operation: "set", Side: "request", Name: "host", Value: to.hostname})
          }
          return steps
        }

        // Guards come first. A redirect ends the chain, so it comes last.
        var translateFilters = func(attachment Attachment, filters []RouteFilter, prefix string) Action {
          action, guards, last := Action{}, "", ""
          for _, each := range filters {
            switch each["type"] {
            case "RequestHeaderModifier":
              action.Steps += headerSteps("request", each.requestHeaderModifier)
            case "ResponseHeaderModifier":
              action.Steps += headerSteps("response", each.responseHeaderModifier)
            case "CORS":
              action.CORS += corsStep(each.cors)
            case "ExternalAuth":
              guards += externalAuthSteps(attachment, each.externalAuth)
            case "RequestMirror":
              action.Steps += mirrorStep(attachment, each.requestMirror)
            case "URLRewrite":
              action.Steps += rewriteSteps(each.urlRewrite, prefix)
            case "RequestRedirect":
              last = redirectSteps(each.requestRedirect, prefix)
            }
          }
          action.Steps = guards + action.Steps + last
          return action
        }

        // The steps that only the requests for this backendRef run.
        var backendSteps = func(attachment Attachment, rule RouteRule, ref BackendRef, prefix string) string {
          action := translateFilters(attachment, ref.filters, prefix)
          return action.CORS + action.Steps + GRPCStep(attachment, rule, ref)
        }

        // A backendRef with weight 0 keeps its sessions. One Service may appear twice, with different filters.
        var sessionAction = func(attachment Attachment, rule RouteRule, prefix string) Action {
          action := translateFilters(attachment, rule.filters, prefix)
          action.Backend = ErrorBackend(attachment.Route)
          choices, seen := []SessionChoice{}, map[string]int{}
          for _, ref := range rule.backendRefs {
            steps := backendSteps(attachment, rule, ref, prefix)
            backend, sessionBackend := UseBackends(attachment, rule, ref)
            service := toJSON([]any{fallback(ref.namespace, attachment.Route.metadata.namespace), ref.name, ref.port})
            seen[service]++
            id := sha256(service + seen[service])[:8]
            weight := max(0, toint(fallback(ref.weight, 1)))
            choices = append(choices, SessionChoice{weight, id, backend, sessionBackend, steps})
            if weight > 0 and action.Backend == ErrorBackend(attachment.Route) {
              action.Backend = backend
            }
          }
          action.Steps += SessionStep(rule.session.(Session), choices)
          return action
        }

        // The action for the requests that matched `prefix`. An invalid backend keeps its share of them.
        var RuleAction = func(attachment Attachment, rule RouteRule, prefix string) Action {
          if not isNil(rule.session) {
            return sessionAction(attachment, rule, prefix)
          }
          action, choices := translateFilters(attachment, rule.filters, prefix), []Choice{}
          for _, ref := range rule.backendRefs {
            if weight := toint(fallback(ref.weight, 1)); weight > 0 {
              steps := backendSteps(attachment, rule, ref, prefix)
              choices = append(choices, Choice{weight, UseBackend(attachment, rule, ref), steps})
            }
          }
          action.Backend = ErrorBackend(attachment.Route)
          if choices {
            action.Backend = choices[0].Backend
          }
          if len(choices) == 1 {
            action.Steps += choices[0].Steps
          } else if choices {
            action.Steps += SplitStep(choices)
          }
          return action
        }
      %%}
