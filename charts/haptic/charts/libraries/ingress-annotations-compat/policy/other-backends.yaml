templateSnippets:
  annotation-policy-560-default-backend:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-route-backends" for DefaultBackend, DefaultBackendSteps -%}
      {%- import "util-service-backend" for UseService -%}
      {%%-
        if not s["default-backend"] {
          return
        }
        // The port defaults to the Service's first.
        target := split(s["default-backend"], ":")
        service := resources.services.GetSingle(ingress.metadata.namespace, target[0])
        for _, port := range toSlice(dig(service, "spec", "ports")) {
          target = append(target, tostring(port.port))
        }
        backend := UseService(ingress.metadata.namespace, target[0], append(target, "80")[1], nil)
        if backend.Reason != "" {
          Unresolved(a, "default-backend", backend.Message)
          return
        }
        show DefaultBackendSteps(DefaultBackend{
          Backend: backend.Name,
          ErrorStatuses: toStringSlice(s["custom-errors"]),
          Service: path.backend.service.name,
        })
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
