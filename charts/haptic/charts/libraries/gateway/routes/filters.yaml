# Translates a valid rule to a backend and steps of the route model.
templateSnippets:
  util-gateway-filters:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for ErrorBackend, GRPCStep, UseBackend, UseBackends -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-access" for AuthorizeStep, ExternalAuth, ExternalAuthStep -%}
      {%- import "util-route-backends" for Choice, Mirror, MirrorStep, SplitStep -%}
      {%- import "util-route-headers" for CORS, CORSStep, Header, HeaderStep -%}
      {%- import "util-route-paths" for Redirect, RedirectStep, ReplacePrefixStep, SetPathStep -%}
      {%- import "util-route-sessions" for Session, SessionChoice, SessionStep -%}
      {%%
        // CORS is apart, because a preflight request is answered before any guard.
        type Action struct { Backend, CORS, Steps string }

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

        var pathStep = func(modifier any, prefix string) string {
          switch tostring(modifier["type"]) {
          case "ReplaceFullPath":
            return SetPathStep(modifier.replaceFullPath)
          case "ReplacePrefixMatch":
            return ReplacePrefixStep(prefix, modifier.replacePrefixMatch)
          }
          return ""
        }

        var corsStep = func(cors any) string {
          return CORSStep(CORS{
            Origins: toStringSlice(cors.allowOrigins),
            Methods: toStringSlice(cors.allowMethods),
            Headers: toStringSlice(cors.allowHeaders),
            ExposedHeaders: toStringSlice(cors.exposeHeaders),
            Credentials: cors.allowCredentials == true,
            MaxAge: toint(fallback(cors.maxAge, 5)),
          })
        }

        var mirrorStep = func(attachment Attachment, mirror any) string {
          backend := UseBackend(attachment, nil, mirror.backendRef)
          if backend == ErrorBackend(attachment.Route) {
            return ""
          }
          numerator := toint(mirror.fraction.numerator | fallback(mirror.percent) | fallback(100))
          denominator := max(1, toint(fallback(mirror.fraction.denominator, 100)))
          return MirrorStep(Mirror{Backend: backend, Numerator: numerator, Denominator: denominator})
        }

        var grpcAuth = func(attachment Attachment, auth any) ExternalAuth {
          ref, forwarded := auth.backendRef, toStringSlice(auth.grpc.allowedHeaders)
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

        var httpAuth = func(attachment Attachment, auth any) ExternalAuth {
          identity := toStringSlice(auth.http.allowedResponseHeaders)
          if not identity {
            identity = []string{"*"}
          }
          // The path is a template. An empty variable after each $ keeps it from starting one.
          prefix := replace(trimSuffix(tostring(auth.http.path), "/"), "$", "$${empty}")
          return ExternalAuth{
            Backend: UseBackend(attachment, nil, auth.backendRef),
            Method: "*",
            Authority: "$http_host",
            Path: prefix + "$request_uri",
            Forwarded: append([]string{"authorization"}, toStringSlice(auth.http.allowedHeaders)...),
            Identity: identity,
            Relayed: []string{"*"},
            Strict: true,
          }
        }

        // The error backend of an unresolved Service answers 5xx, which denies the request.
        var externalAuthSteps = func(attachment Attachment, auth any) string {
          read := httpAuth
          if auth.protocol == "GRPC" {
            read = grpcAuth
          }
          check := read(attachment, auth)
          check.MaxBodySize = toint(fallback(auth.forwardBody.maxSize, 0))
          return ExternalAuthStep(check) + AuthorizeStep("all")
        }

        var redirectSteps = func(to any, prefix string) string {
          status := toint(fallback(to.statusCode, 302))
          redirect := Redirect{Status: status, Scheme: to.scheme, Host: to.hostname, Port: tostring(to.port)}
          return pathStep(to.path, prefix) + RedirectStep(redirect)
        }

        // Guards come first. A redirect ends the chain, so it comes last.
        var translate = func(attachment Attachment, filters []RouteFilter, prefix string) Action {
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
              action.Steps += pathStep(each.urlRewrite.path, prefix)
              if host := each.urlRewrite.hostname; host {
                action.Steps += HeaderStep(Header{Operation: "set", Side: "request", Name: "host", Value: host})
              }
            case "RequestRedirect":
              last = redirectSteps(each.requestRedirect, prefix)
            }
          }
          action.Steps = guards + action.Steps + last
          return action
        }

        // A backendRef with weight 0 keeps its sessions. One Service may appear twice, with different filters.
        var sessionAction = func(attachment Attachment, rule RouteRule, prefix string) Action {
          action, choices, seen := translate(attachment, rule.filters, prefix), []SessionChoice{}, map[string]int{}
          action.Backend = ErrorBackend(attachment.Route)
          for _, ref := range rule.backendRefs {
            own := translate(attachment, ref.filters, prefix)
            own.Steps += GRPCStep(attachment, rule, ref)
            backend, podBackend := UseBackends(attachment, rule, ref)
            service := toJSON([]any{fallback(ref.namespace, attachment.Route.metadata.namespace), ref.name, ref.port})
            seen[service]++
            weight, id := max(0, toint(fallback(ref.weight, 1))), sha256(service + seen[service])[:8]
            choices = append(choices, SessionChoice{weight, id, backend, podBackend, own.CORS + own.Steps})
            if weight > 0 and action.Backend == ErrorBackend(attachment.Route) {
              action.Backend = backend
            }
          }
          action.Steps += SessionStep(rule.session.(Session), choices)
          return action
        }

        // For the requests that matched `prefix`. An invalid backend keeps its share of them.
        var RuleAction = func(attachment Attachment, rule RouteRule, prefix string) Action {
          if not isNil(rule.session) {
            return sessionAction(attachment, rule, prefix)
          }
          action, choices := translate(attachment, rule.filters, prefix), []Choice{}
          for _, ref := range rule.backendRefs {
            if weight := toint(fallback(ref.weight, 1)); weight > 0 {
              own := translate(attachment, ref.filters, prefix)
              own.Steps += GRPCStep(attachment, rule, ref)
              choices = append(choices, Choice{weight, UseBackend(attachment, rule, ref), own.CORS + own.Steps})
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
