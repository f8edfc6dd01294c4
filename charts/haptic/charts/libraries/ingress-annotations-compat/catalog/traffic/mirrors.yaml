# Mirrors: sends a copy of each request to another server, and discards its response.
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
  # Inherits: routeContext, s
  annotation-policy-800-mirror:
    template: |
      {%- import "util-mirror-step" for BuildMirror -%}
      {%%-
        if s["mirror-target"] {
          show BuildMirror(routeContext)
        }
      -%%}

  util-mirror-step:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-urls" for ParseURL, URL, URLBackend -%}
      {%- import "util-annotations" for Invalid, Report -%}
      {%- import "util-backend-guards" for BackendRules, Guards -%}
      {%- import "util-dot-segments" for RejectDotSegments -%}
      {%- import "util-escape" for QuoteFormat -%}
      {%- import "util-reach" for ReachProblem -%}
      {%- import "util-route-backends" for Mirror, MirrorStep -%}
      {%- import "util-service-names" for ServiceName, ServiceOfHost -%}
      {%- import "util-url-services" for ServiceOfURL -%}
      {%%
        // The copy is sent before the backend's rules run. These are the access checks that it would skip.
        var skippedGuards = func(context RouteContext) []string {
          // The author of config-backend has chosen both its rules and the mirror.
          accepted := RejectDotSegments
          if not context.annotations.sources["config-backend"].layer {
            accepted += tostring(context.settings["config-backend"])
          }
          return Guards(BackendRules(context.options.serverOpts)) | reject(rule => accepted contains rule)
        }

        // Why the route may not send requests to the URL, or "". The operator may mirror to any namespace.
        var targetProblem = func(context RouteContext, url URL) string {
          annotations := context.annotations
          if url.Host == "" or annotations.sources["mirror-target"].layer == "extraContext.routeDefaults" {
            return ""
          }
          namespace := annotations.object.metadata.namespace
          service := ServiceOfURL(namespace, url.Host, url.Port)
          if service.Name == "" {
            service = ServiceOfHost(url.Host)
          }
          return ReachProblem(annotations.object, namespace, service)
        }

        // The rules that address the copy. `fixedPath` is the URL's path without a final $request_uri.
        var rewriteRules = func(host string, url URL, fixedPath string) []string {
          rules := []string{"http-request set-header Host " + QuoteFormat(host)}
          if fixedPath == "" {
            return rules
          }
          setPath := "http-request set-pathq " + QuoteFormat(fixedPath)
          if fixedPath == url.Path {
            return append(rules, setPath)
          }
          return append(rules, RejectDotSegments, setPath + "%[pathq]")
        }

        // Returns the step that mirrors all requests, or "" after reporting a problem.
        var BuildMirror = func(context RouteContext) string {
          s, annotations := context.settings, context.annotations
          origin := annotations.sources["mirror-target"]
          if skippedGuards(context) {
            problem := "it would copy the requests that a rule of the backend rejects. Remove it, or ask the operator"
            Report(annotations, origin, "UnsupportedAnnotation", problem, true)
            return ""
          }
          url := ParseURL(s["mirror-target"])
          fixedPath := regexp(`/?\$request_uri$`).ReplaceAll(url.Path, "")
          if not regex_search(fixedPath, `^(/[-.~\w/%?&=]*)?$`) {
            Invalid(annotations, "mirror-target", "the path must be plain text, optionally followed by $request_uri")
            return ""
          }
          if problem := targetProblem(context, url); problem != "" {
            Report(annotations, origin, "RefNotPermitted", "it " + problem, true)
            return ""
          }
          rules := rewriteRules(s["mirror-host"] | fallback(url.Authority), url, fixedPath)
          backend := URLBackend(annotations, "mirror-target", url, rules)
          if backend == "" {
            return ""
          }
          return MirrorStep(Mirror{Backend: backend, Numerator: 1, Denominator: 1})
        }
      %%}
