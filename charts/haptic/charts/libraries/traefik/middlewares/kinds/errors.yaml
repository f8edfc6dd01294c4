# Translates the Middleware errors, which replaces error responses with the pages of a Service.
templateSnippets:
  # Keeps the rules of the hop that replaces responses loaded, so that the first use of `errors` needs no reload.
  error-hop-users-700-traefik:
    template: traefik

  util-traefik-errors:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-traefik-middleware" for Ignore, Invalid, Middleware, Unsupported -%}
      {%%
        // The error statuses in a text such as 404 or 500-599.
        var readRange = func(middleware Middleware, field string, text string) []string {
          if not regex_search(text, `^[1-9]\d\d(-[1-9]\d\d)?$`) {
            Invalid(middleware, field, "must list statuses or ranges, such as 404 and 500-599")
            return nil
          }
          first, last, statuses := toint(text[:3]), toint(text[len(text) - 3:]), []string{}
          if first < 400 {
            Ignore(middleware, field + " below 400")
          }
          for status := max(first, 400); status <= min(last, 599); status++ {
            statuses = append(statuses, tostring(status))
          }
          return statuses
        }

        // The step depends on the Service, so ErrorsSteps builds it for each route.
        var ReadErrors = func(middleware Middleware, settings any) {
          service, rewrites := settings.service, []string{}
          statuses := unique(toStringSlice(settings.status) | flat_map(text => readRange(middleware, "status", text)))
          for text in keys(settings.statusRewrites) {
            replacement := tostring(settings.statusRewrites[text])
            if not regex_search(replacement, `^[2-5]\d\d$`) {
              Invalid(middleware, "statusRewrites", "must have values from 200 to 599")
            }
            for status in readRange(middleware, "statusRewrites", text) {
              rewrites = append(rewrites, status + "=" + replacement)
            }
          }
          namespace, target := middleware.namespace, "/" + trimPrefix(strip(settings.query), "/")
          if service.namespace {
            namespace = service.namespace
          }
          switch {
          case not service.name:
            Invalid(middleware, "service.name", "is required")
          case service.kind and service.kind != "Service":
            Unsupported(middleware, "service.kind", "must be Service")
          case service.scheme and service.scheme != "http":
            Unsupported(middleware, "service.scheme", "must be http. Set the Service port's appProtocol instead")
          case namespace != middleware.namespace and extraContext.traefik.allowCrossNamespace != true:
            Unsupported(middleware, "service.namespace", "needs extraContext.traefik.allowCrossNamespace")
          case not regex_search(target, `^[!"$-~]+$`):
            Unsupported(middleware, "query", "must be a percent-encoded path with an optional query")
          }
          middleware.settings = map[string]any{
            "namespace": namespace, "service": service.name, "port": tostring(service.port), "target": target,
            "statuses": join(statuses, " "), "rewrites": join(unique(rewrites), " "),
            "forwarded": join(fallback(settings.errorRequestHeaders, []any{"*"}), " "),
          }
        }

        // Returns the steps, or else a problem.
        var ErrorsSteps = func(middleware Middleware) (string, string) {
          pages := middleware.settings
          metadata := map[string]any{"namespace": middleware.namespace}
          object := map[string]any{"apiVersion": "traefik.io/v1alpha1", "kind": "Middleware", "metadata": metadata}
          backend := UsePermittedService(object, pages.namespace, pages.service, pages.port, nil)
          if backend.Reason != "" {
            return "", "spec.errors.service: " + backend.Message
          }
          return Filter("status_pages", backend.Name, pages.statuses, pages.target, pages.rewrites, pages.forwarded), ""
        }
      %%}
