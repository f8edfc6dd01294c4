# The behavior of the HAProxy Kubernetes Ingress Controller that the table in coverage.yaml cannot express.
templatingSettings:
  extraContext:
    haproxytech:
      # Ingresses of these classes match paths as in that controller even without its annotations. "" is no class.
      classes: []

templateSnippets:
  # Converts the values that have another form in that controller to HAPTIC's settings.
  # Inherits: a, s
  annotation-dialect-500-haproxytech:
    template: |
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-expressions" for ToPCRE -%}
      {%%-
        annotations := a
        // Its cors-allow-origin is "*", which is HAPTIC's default, or an expression.
        if pattern := dig_string(s, "*", "cors-origin-pattern"); pattern != "*" {
          if IsRegex(pattern) {
            Derive(annotations, "cors-origin-pattern", "cors-allow-origin-regex", ToPCRE(pattern))
          } else {
            Invalid(annotations, "cors-origin-pattern", "the value is invalid. Use * or a regular expression")
          }
        }

        if milliseconds := s["cors-max-duration"]; milliseconds {
          Derive(annotations, "cors-max-duration", "cors-max-age", toint(milliseconds) / 1000)
        }

        // Its request-redirect is [SCHEME://]HOST[:PORT], and keeps the rest of the URL.
        target := tostring(s["request-redirect"])
        if regex_search(target, `^(https?://)?[-.\w]+(:\d+)?$`) {
          if target not contains "://" {
            target = "$scheme://" + target
          }
          Derive(annotations, "request-redirect", "temporary-redirect", target + "$request_uri")
          Derive(annotations, "request-redirect", "temporary-redirect-code", 302)
        } else if target != "" {
          problem := "the value is invalid. Use a host, optionally with a scheme and port"
          Invalid(annotations, "request-redirect", problem)
        }
      -%%}

  # That controller takes an ImplementationSpecific path for a plain string prefix. This applies to Ingresses with its
  # annotations or classes, and to all Ingresses while it is the only other controller whose library is enabled.
  # Inherits: ingress, options, path, route
  ingress-claim-600-haproxytech:
    template: |
      {%- import "util-annotation-class" for ClassName -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        hasOwnType := options.annotations.settings["path-type"]
        if route.match != "prefix" or path.pathType != "ImplementationSpecific" or hasOwnType {
          return
        }
        sources, dialects := options.annotations.sources, keys(extraContext.annotationDialects)
        isOnlyDialect := dialects not contains "nginx-ingress" and dialects not contains "haproxy-ingress"
        hasClass := toStringSlice(extraContext.haproxytech.classes) contains ClassName(ingress)
        hasAnnotations := keys(sources) | filter(setting => sources[setting].library == "haproxytech")
        if isOnlyDialect or hasClass or hasAnnotations {
          route.match = "string-prefix"
        }
      -%%}
