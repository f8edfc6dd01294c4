# TLS passthrough: a host's TLS connections go to its Service without being decrypted. This file prepares the route
# and the backend, passthrough-checks.yaml finds the guards that would be lost, and passthrough-hosts.yaml publishes
# the host.
templatingSettings:
  extraContext:
    routeFeatures:
      passthrough:
        title: TLS passthrough
        doc: Forwards TLS connections without decrypting them.
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      ssl-passthrough:
        feature: passthrough
        type: bool
        security: true
        doc: Sends the host's TLS connections to the Service undecrypted. HTTP is redirected.
      ssl-passthrough-http-port:
        feature: passthrough
        type: token
        doc: Service port that serves HTTP for a passthrough host.

templateSnippets:
  # The route's steps do not see passed connections, so the TCP backend enforces the address lists.
  # Inherits: backendContext, options
  annotation-backend-010-passthrough:
    template: |
      {%- import "util-passthrough-lists" for ApplyAddressLists -%}
      {%%-
        if options.passthrough {
          ApplyAddressLists(backendContext)
        }
      -%%}

  util-passthrough-lists:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-source-acl" for SourceACL -%}
      {%%
        // Declares the ACL `name` for the networks, and not-NAME for the exceptions, which start with "!".
        // `condition` is "if" or "unless".
        var rejectByList = func(context BackendContext, name string, condition string, networks []string) {
          if not networks {
            return
          }
          backend, exceptions := context.backend, "not-" + name
          AddLine(backend, "body", "acl " + name + " always_false")
          AddLine(backend, "body", "acl " + exceptions + " always_false")
          for network in networks {
            if hasPrefix(network, "!") {
              AddLine(backend, "body", SourceACL(exceptions, network[1:]))
            } else {
              AddLine(backend, "body", SourceACL(name, network))
            }
          }
          AddLine(backend, "body", sprintf("tcp-request content reject %s %s !%s", condition, name, exceptions))
        }

        var ApplyAddressLists = func(context BackendContext) {
          rejectByList(context, "allowlist", "unless", toStringSlice(context.settings["allowlist-source-range"]))
          rejectByList(context, "denylist", "if", toStringSlice(context.settings["denylist-source-range"]))
        }
      %%}

  # Inherits: routeContext, s
  annotation-policy-020-passthrough:
    template: |
      {%- import "util-passthrough-route" for PreparePassthrough -%}
      {%%-
        if s["ssl-passthrough"] {
          show PreparePassthrough(routeContext)
        }
      -%%}

  util-passthrough-route:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-detours" for Detour, UseDetour -%}
      {%- import "util-route-features" for AppliesTo -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // Reports each guard that has to read the request, which closes the route.
        var rejectHTTPGuards = func(annotations Annotations) {
          for setting in keys(annotations.settings) | filter(name => annotations.settings[name]) {
            var entry Origin = coalesce(extraContext.annotationSettings[setting], annotations.sources[setting])
            if entry.guard and not AppliesTo(entry, "TLSRoute") {
              Invalid(annotations, setting, "it cannot be enforced on encrypted traffic. Remove it or ssl-passthrough")
            }
          }
        }

        // Marks the route for passthrough and returns its step, or "" if it cannot pass through. The route itself
        // serves the host's plain HTTP requests: from another port of the Service, or with a redirect to HTTPS.
        var PreparePassthrough = func(context RouteContext) string {
          annotations, route, path := context.annotations, context.route, context.path
          rejectHTTPGuards(annotations)
          if route.host == "" {
            Invalid(annotations, "ssl-passthrough", "every rule needs a host")
          }
          reachesService := route.backend != "service_unavailable" and route.backend == route.serviceBackend
          if annotations.closed or route.closed or not reachesService {
            return ""
          }
          if port := context.settings["ssl-passthrough-http-port"]; port {
            detour := Detour{annotations, context.options, path}
            route.backend = UseDetour(detour, context.ingress.metadata.namespace, path.backend.service.name, port)
            route.serviceBackend = route.backend
          } else {
            Derive(annotations, "ssl-passthrough", "https-redirect", true)
          }
          route.passthrough = true
          return Filter("passthrough")
        }
      %%}
