# HAProxy Ingress's default path type, begin: /admin also matches /admin.php and /Admin.
templatingSettings:
  extraContext:
    haproxyIngress:
      # Ingresses of these classes have that controller's default path-type, begin. "" stands for no class.
      classes: []

templateSnippets:
  # Applies to the paths that leave their type to the controller.
  # Inherits: ingress, options, path, route
  ingress-claim-550-haproxy-ingress:
    template: |
      {%- import "util-haproxy-ingress-begin" for MatchBeginning -%}
      {%%-
        hasDefaultType := route.match == "prefix" and path.pathType != "Prefix" and route.path != "/"
        if extraContext.haproxyIngress.classes and hasDefaultType and not options.annotations.settings["path-type"] {
          MatchBeginning(ingress, route)
        }
      -%%}

  util-haproxy-ingress-begin:
    template: |
      {%- import "util-annotation-class" for ClassName -%}
      {%- import "util-names" for IsPath, NormalizePath -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // For an Ingress of a listed class, makes the route match every path that starts with its own, in any case.
        var MatchBeginning = func(ingress resources.ingresses.T, route RouteView) {
          if toStringSlice(extraContext.haproxyIngress.classes) not contains ClassName(ingress) {
            return
          }
          // An invalid path stays a prefix, so that it is reported.
          start := NormalizePath(route.path)
          const queryOrDotSegment = `[?#]|/\.\.?(/|$)`
          if not IsPath(start) or regex_search(start, queryOrDotSegment) {
            return
          }
          pattern := "(?i)" + sanitize_regex(start)
          route.match, route.path, route.pattern = "regex", pattern, pattern
          // It still competes with other rules as the prefix that it was.
          route.length, route.prefixClaim, route.isBegin = len(start), start, true
        }
      %%}
