# Error pages and the default backend. One Service has both jobs: it provides the pages that replace error responses,
# and it serves a route's requests while the route's own Service has no ready pod.
templatingSettings:
  extraContext:
    routeFeatures:
      error-pages:
        title: Error pages
        doc: "Replaces error responses, and serves requests while a Service has no pods."
        kinds: [Ingress]
    annotationSettings:
      default-backend:
        feature: error-pages
        type: service
        field: errorPages.service
        doc: Sends requests to this Service while the rule's own Service has no ready pod.
      custom-errors:
        feature: error-pages
        type: errors
        field: errorPages.statusCodes
        doc: "Replaces these responses with a page from the default backend, which gets `X-Code` and `X-Format`, or
          else with a plain page."

_policySchema:
  errorPages: {description: Replaces error responses., minProperties: 1}
  errorPages.service:
    description: "A Service in the policy's namespace. It provides the pages, and serves requests while a backend has
      no ready pod."
    type: object
    required: [name]
    properties:
      name: {type: string, minLength: 1, maxLength: 253}
      port: {type: integer, description: The default is the first., minimum: 1, maximum: 65535}
  errorPages.statusCodes:
    description: "The responses to replace. Without a Service, they get a plain page."
    items: {type: integer, minimum: 400, maximum: 599}

templateSnippets:
  # Inherits: routeContext, s
  annotation-policy-560-default-backend:
    template: |
      {%- import "util-ingress-error-pages" for BuildErrorPages -%}
      {%%-
        if s["default-backend"] or s["custom-errors"] {
          show BuildErrorPages(routeContext)
        }
      -%%}

  util-ingress-error-pages:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-detours" for Detour -%}
      {%- import "util-error-page-steps" for ErrorPageSteps -%}
      {%%
        // Returns the steps for a path of an Ingress. A policy calls ErrorPageSteps directly.
        var BuildErrorPages = func(context RouteContext) string {
          annotations, ingress, path := context.annotations, context.ingress, context.path
          // The default backend stands in for the Services of the rules. It does not serve the paths that none has.
          annotations.hasNoFallback = path.isImplicit and ingress.spec.rules | filter(rule => rule.http.paths)
          if context.settings["default-backend"] {
            context.route.detour = "default-backend"
          }
          detour := Detour{annotations, context.options, path}
          return ErrorPageSteps(annotations, ingress.metadata.namespace, path.backend.service.name, detour)
        }
      %%}

  util-error-page-steps:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-detours" for Detour, UseDetour -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-route-backends" for ErrorPages, ErrorPagesSteps, FallbackStep -%}
      {%- import "util-service-backend" for ServiceBackend, UseService -%}
      {%- import "util-service-summaries" for PortSummary, SummarizePort -%}
      {%%
        // Splits NAME[:PORT]. The port defaults to the Service's first.
        var readReference = func(namespace string, reference string) (string, string) {
          if parts := split(reference, ":"); len(parts) > 1 {
            return parts[0], parts[1]
          }
          return reference, fallback(SummarizePort(namespace, reference, "").FirstPort, "80")
        }

        // The backend for NAME[:PORT] in the namespace.
        var UseServicePort = func(namespace string, reference string) ServiceBackend {
          name, port := readReference(namespace, reference)
          return UseService(namespace, name, port, nil)
        }

        // The backend's name, or "" after reporting its problem for the setting.
        var resolve = func(annotations Annotations, setting string, backend ServiceBackend) string {
          if backend.Reason != "" {
            Unresolved(annotations, setting, backend.Message)
            return ""
          }
          return backend.Name
        }

        // The backend that provides the pages: default-backend, or else the operator's. With "", they are plain pages.
        var pagesBackend = func(annotations Annotations, namespace string) string {
          if reference := annotations.settings["default-backend"]; reference {
            name, port := readReference(namespace, reference)
            backend := UsePermittedService(annotations.object, namespace, name, port, nil)
            return resolve(annotations, "default-backend", backend)
          }
          if id := split(tostring(extraContext.annotations.defaultBackendService), "/"); len(id) == 2 {
            return resolve(annotations, "custom-errors", UseServicePort(id[0], id[1]))
          }
          return ""
        }

        // Returns the steps for both jobs. `namespace` is that of default-backend. `serviceName` is the route's own
        // Service, which the pages are told. `detour` has what the route's backends are built from.
        var ErrorPageSteps = func(annotations Annotations, namespace string, serviceName string, detour Detour) string {
          s, steps := annotations.settings, ""
          backend := pagesBackend(annotations, namespace)
          statuses := toStringSlice(s["custom-errors"])
          if statuses {
            steps += ErrorPagesSteps(ErrorPages{Backend: backend, Statuses: statuses, Service: serviceName})
          }
          // A page for 503 already answers for a Service without pods.
          needsFallback := statuses not contains "503" and not annotations.hasNoFallback
          if s["default-backend"] and backend != "" and needsFallback {
            name, port := readReference(namespace, s["default-backend"])
            steps += FallbackStep(UseDetour(detour, namespace, name, port), serviceName)
          }
          return steps
        }
      %%}

  # Rejects a configuration whose default for the pages is malformed.
  features-030-check-default-backend-service:
    template: |
      {%%-
        service := tostring(extraContext.annotations.defaultBackendService)
        if not regex_search(service, `^([-a-z\d]+/[-a-z\d]+(:[-a-z\d]+)?)?$`) {
          fail("extraContext.annotations.defaultBackendService is " + toJSON(service) + ". Use NAMESPACE/NAME[:PORT].")
        }
      -%%}
