templateSnippets:
  annotation-policy-560-default-backend:
    template: |
      {%- import "util-annotations" for Rule, Unresolved -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-service-backend" for UseService -%}
      {%%-
        if not s["default-backend"] {
          return
        }
        // The port defaults to the Service's first.
        target := split(s["default-backend"], ":")
        for _, port := range toSlice(dig(resources.services.GetSingle(ingress.metadata.namespace, target[0]), "spec", "ports")) {
          target = append(target, tostring(port.port))
        }
        backend := UseService(ingress.metadata.namespace, target[0], append(target, "80")[1], nil)
        if backend.Reason != "" {
          Unresolved(a, "default-backend", backend.Message)
          return
        }
        for _, status := range s["custom-errors"] {
          Rule("response", "http-response lua.annotations_response if annotated")
          Rule("response", "http-response return status " + status + " content-type text/html lf-string %[var(txn.policy_body)] if { var(txn.policy_status) -m int " + status + " }")
        }
        if s["custom-errors"] {
          show Filter("error_pages", backend.Name, join(s["custom-errors"], " "), path.backend.service.name)
        }
        if toSlice(s["custom-errors"]) contains "503" {
          show Filter("require_endpoints")
        } else {
          show Filter("fallback", backend.Name)
        }
      -%%}

  annotation-policy-800-mirror:
    template: |
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-escape" for QuoteFormat -%}
      {%- import "util-route-filters" for Filter -%}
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
        if prefix != "" {
          lines = append(lines, "http-request set-pathq " + QuoteFormat(prefix) + map[bool]string{true: "%[pathq]"}[prefix != url.Path])
        }
        if backend := URLBackend(a, "mirror-target", url, lines); backend != "" {
          show Filter("filter", "mirror", backend, 1, 1)
        }
      -%%}
