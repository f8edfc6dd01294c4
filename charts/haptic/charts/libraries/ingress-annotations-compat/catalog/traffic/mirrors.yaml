templatingSettings:
  extraContext:
    routeFeatures:
      mirrors:
        title: Mirrors
        doc: Sends copies of requests to another server.
        kinds: [Ingress]
    annotationSettings:
      mirror-target:
        feature: mirrors
        type: url
        doc: Gets a copy of each request whose body has up to about 23 KiB.
      mirror-host: {feature: mirrors, type: host, doc: Host header of the copies.}

templateSnippets:
  annotation-policy-800-mirror:
    template: |
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-dot-segments" for RejectDotSegments -%}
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
          lines = append(lines, RejectDotSegments, "http-request set-pathq " + QuoteFormat(prefix) + "%[pathq]")
        } else if prefix != "" {
          lines = append(lines, "http-request set-pathq " + QuoteFormat(prefix))
        }
        if backend := URLBackend(a, "mirror-target", url, lines); backend != "" {
          show MirrorStep(Mirror{Backend: backend, Numerator: 1, Denominator: 1})
        }
      -%%}
