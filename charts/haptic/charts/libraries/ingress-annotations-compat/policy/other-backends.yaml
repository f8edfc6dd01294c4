templateSnippets:
  annotation-policy-560-default-backend:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-route-backends" for ErrorPages, ErrorPagesSteps, FallbackStep -%}
      {%- import "util-service-backend" for UseService -%}
      {%%-
        if not s["default-backend"] and not s["custom-errors"] {
          return
        }
        // The reference is NAME[:PORT]. The port defaults to the Service's first.
        use := func(setting string, namespace string, reference string) string {
          target := split(reference, ":")
          service := resources.services.GetSingle(namespace, target[0])
          for _, port := range toSlice(dig(service, "spec", "ports")) {
            target = append(target, tostring(port.port))
          }
          backend := UseService(namespace, target[0], append(target, "80")[1], nil)
          if backend.Reason != "" {
            Unresolved(a, setting, backend.Message)
            return ""
          }
          return backend.Name
        }
        backend, statuses := "", toStringSlice(s["custom-errors"])
        if s["default-backend"] {
          backend = use("default-backend", ingress.metadata.namespace, s["default-backend"])
        } else if standard := split(tostring(extraContext.annotations.defaultBackendService), "/"); len(standard) == 2 {
          backend = use("custom-errors", standard[0], standard[1])
        }
        if statuses {
          show ErrorPagesSteps(ErrorPages{Backend: backend, Statuses: statuses, Service: path.backend.service.name})
        }
        if s["default-backend"] and backend != "" and statuses not contains "503" {
          show FallbackStep(backend)
        }
      -%%}

  features-030-check-default-backend-service:
    template: |
      {%%-
        service := tostring(extraContext.annotations.defaultBackendService)
        if not regex_search(service, `^([-a-z\d]+/[-a-z\d]+(:[-a-z\d]+)?)?$`) {
          fail("extraContext.annotations.defaultBackendService is " + toJSON(service) + ". Use NAMESPACE/NAME[:PORT].")
        }
      -%%}

  annotation-policy-800-mirror:
    template: |
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-escape" for QuoteFormat -%}
      {%- import "util-route-backends" for Mirror, MirrorStep -%}
      {%%-
        if not s["mirror-target"] {
          return
        }
        url := ParseURL(s["mirror-target"])
        prefix := regexp(`/?\$request_uri$`).ReplaceAll(url.Path, "")
        if not regex_search(prefix, `^(/[-.~\w/%?&=]*)?$`) {
          Invalid(a, "mirror-target", "the path must be plain text, optionally followed by $request_uri")
          return
        }
        lines := []string{"http-request set-header Host " + QuoteFormat(s["mirror-host"] | fallback(url.Authority))}
        if prefix != "" and prefix != url.Path {
          lines = append(lines, "http-request set-pathq " + QuoteFormat(prefix) + "%[pathq]")
        } else if prefix != "" {
          lines = append(lines, "http-request set-pathq " + QuoteFormat(prefix))
        }
        if backend := URLBackend(a, "mirror-target", url, lines); backend != "" {
          show MirrorStep(Mirror{Backend: backend, Numerator: 1, Denominator: 1})
        }
      -%%}
