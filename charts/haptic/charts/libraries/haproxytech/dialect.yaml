templatingSettings:
  extraContext:
    haproxytech:
      # Ingresses of these classes match paths as in that controller even without its annotations. "" is no class.
      classes: []

templateSnippets:
  # Inherits: a, s
  annotation-dialect-500-haproxytech:
    template: |
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-expressions" for ToPCRE -%}
      {%%-
        if origin := s | dig_string("*", "cors-origin-pattern"); origin != "*" {
          if IsRegex(origin) {
            Derive(a, "cors-origin-pattern", "cors-allow-origin-regex", ToPCRE(origin))
          } else {
            Invalid(a, "cors-origin-pattern", "the value is invalid. Use * or a regular expression")
          }
        }
        if time := s["cors-max-duration"]; time {
          Derive(a, "cors-max-duration", "cors-max-age", toint(time) / 1000)
        }
        if target := tostring(s["request-redirect"]); regex_search(target, `^(https?://)?[-.\w]+(:\d+)?$`) {
          if target not contains "://" {
            target = "$scheme://" + target
          }
          Derive(a, "request-redirect", "temporary-redirect", target + "$request_uri")
          Derive(a, "request-redirect", "temporary-redirect-code", 302)
        } else if target != "" {
          Invalid(a, "request-redirect", "the value is invalid. Use a host, optionally with a scheme and port")
        }
      -%%}

  # That controller takes an ImplementationSpecific path for a plain string prefix. This applies to Ingresses with its
  # annotations or classes, and to all Ingresses while it is the only other controller whose library is enabled.
  # Inherits: ingress, options, path, route
  ingress-claim-600-haproxytech:
    template: |
      {%- import "util-annotation-class" for ClassName -%}
      {%%-
        hasOwnType := options.annotations.settings["path-type"]
        if route.match != "prefix" or path.pathType != "ImplementationSpecific" or hasOwnType {
          return
        }
        sources, dialects := options.annotations.sources, keys(extraContext.annotationDialects)
        isOnlyDialect := dialects not contains "nginx-ingress" and dialects not contains "haproxy-ingress"
        hasClass := toStringSlice(extraContext.haproxytech.classes) contains ClassName(ingress)
        if isOnlyDialect or hasClass or keys(sources) | filter(setting => sources[setting].library == "haproxytech") {
          route["match"] = "string-prefix"
        }
      -%%}
