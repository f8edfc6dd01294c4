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
  util-error-page-steps:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-detours" for Detour, UseDetour -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-route-backends" for ErrorPages, ErrorPagesSteps, FallbackStep -%}
      {%- import "util-service-backend" for ServiceBackend, UseService -%}
      {%- import "util-service-summaries" for PortSummary, SummarizePort -%}
      {%%
        // Splits NAME[:PORT]. The port defaults to the Service's first.
        var readReference = func(namespace string, reference string) (string, string) {
          target := split(reference, ":")
          if len(target) > 1 {
            return target[0], target[1]
          }
          return reference, fallback(SummarizePort(namespace, reference, "").FirstPort, "80")
        }

        var UseServicePort = func(namespace string, reference string) ServiceBackend {
          name, port := readReference(namespace, reference)
          return UseService(namespace, name, port, nil)
        }

        // `serviceName` is the route's own Service, which the pages are told. `a.hasNoFallback` keeps the default
        // backend from standing in for it.
        var ErrorPageSteps = func(a map[string]any, ownNamespace string, serviceName string, from Detour) string {
          s := a.settings
          nameOf := func(setting string, backend ServiceBackend) string {
            if backend.Reason != "" {
              Unresolved(a, setting, backend.Message)
              return ""
            }
            return backend.Name
          }
          backend, steps, statuses := "", "", toStringSlice(s["custom-errors"])
          standard := split(tostring(extraContext.annotations.defaultBackendService), "/")
          if s["default-backend"] {
            name, port := readReference(ownNamespace, s["default-backend"])
            backend = nameOf("default-backend", UsePermittedService(a.object, ownNamespace, name, port, nil))
          } else if len(standard) == 2 {
            backend = nameOf("custom-errors", UseServicePort(standard[0], standard[1]))
          }
          if statuses {
            steps += ErrorPagesSteps(ErrorPages{Backend: backend, Statuses: statuses, Service: serviceName})
          }
          if s["default-backend"] and backend != "" and statuses not contains "503" and not a.hasNoFallback {
            name, port := readReference(ownNamespace, s["default-backend"])
            steps += FallbackStep(UseDetour(from, ownNamespace, name, port), serviceName)
          }
          return steps
        }
      %%}

  # Inherits: a, ingress, options, path, route, s
  annotation-policy-560-default-backend:
    template: |
      {%%-
        if s["default-backend"] or s["custom-errors"] {
          show render "annotation-default-backend" inherit_context
        }
      -%%}

  # Inherits: a, ingress, options, path, route, s
  annotation-default-backend:
    template: |
      {%- import "util-detours" for Detour -%}
      {%- import "util-error-page-steps" for ErrorPageSteps -%}
      {%%-
        // The default backend stands in for the Services of the rules. It does not serve the paths that none has.
        a["hasNoFallback"] = path.isImplicit and toSlice(ingress.spec.rules) | filter(rule => rule.http.paths)
        if s["default-backend"] {
          route["detour"] = "default-backend"
        }
        show ErrorPageSteps(a, ingress.metadata.namespace, path.backend.service.name, Detour{a, options, path})
      -%%}

  features-030-check-default-backend-service:
    template: |
      {%%-
        service := tostring(extraContext.annotations.defaultBackendService)
        if not regex_search(service, `^([-a-z\d]+/[-a-z\d]+(:[-a-z\d]+)?)?$`) {
          fail("extraContext.annotations.defaultBackendService is " + toJSON(service) + ". Use NAMESPACE/NAME[:PORT].")
        }
      -%%}
