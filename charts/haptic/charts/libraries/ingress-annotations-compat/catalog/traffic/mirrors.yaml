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
        doc: Sends this URL a copy of each request that fits in 24 KiB with its headers.
      mirror-host:
        feature: mirrors
        type: host
        defaultDoc: the target's host
        doc: Host header of the mirrored requests.

templateSnippets:
  # Inherits: a, options, s
  annotation-policy-800-mirror:
    template: |
      {%%-
        if s["mirror-target"] {
          show render "annotation-mirror" inherit_context
        }
      -%%}

  # Inherits: a, options, s
  annotation-mirror:
    template: |
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotations" for Invalid, Report -%}
      {%- import "util-backend-guards" for BackendRules, Guards -%}
      {%- import "util-dot-segments" for RejectDotSegments -%}
      {%- import "util-escape" for QuoteFormat -%}
      {%- import "util-reach" for ReachProblem -%}
      {%- import "util-route-backends" for Mirror, MirrorStep -%}
      {%- import "util-service-names" for ServiceName, ServiceOfHost -%}
      {%- import "util-url-services" for ServiceOfURL -%}
      {%%-
        // The author of config-backend has chosen both its rules and the mirror.
        own := RejectDotSegments
        if not a.sources["config-backend"].layer {
          own += tostring(s["config-backend"])
        }
        if Guards(BackendRules(options.serverOpts)) | reject(rule => own contains rule) {
          problem := "it would copy the requests that a rule of the backend rejects. Remove it, or ask the operator"
          Report(a, a.sources["mirror-target"], "UnsupportedAnnotation", problem, true)
          return
        }
        url := ParseURL(s["mirror-target"])
        prefix := regexp(`/?\$request_uri$`).ReplaceAll(url.Path, "")
        if not regex_search(prefix, `^(/[-.~\w/%?&=]*)?$`) {
          Invalid(a, "mirror-target", "the path must be plain text, optionally followed by $request_uri")
          return
        }
        // The operator may mirror to any namespace.
        if url.Host != "" and a.sources["mirror-target"].layer != "extraContext.routeDefaults" {
          namespace := tostring(a.object.metadata.namespace)
          target := ServiceOfURL(namespace, url.Host, url.Port)
          if target.Name == "" {
            target = ServiceOfHost(url.Host)
          }
          if problem := ReachProblem(a.object, namespace, target); problem != "" {
            Report(a, a.sources["mirror-target"], "RefNotPermitted", "it " + problem, true)
            return
          }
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
