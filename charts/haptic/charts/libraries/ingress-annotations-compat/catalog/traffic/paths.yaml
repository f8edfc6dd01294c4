templatingSettings:
  extraContext:
    routeFeatures:
      paths:
        title: Paths
        doc: Changes which requests a path matches.
        kinds: [Ingress]
    annotationSettings:
      path-type:
        feature: paths
        values: [exact, prefix, string-prefix, begin, regex]
        doc: How ImplementationSpecific paths match. A string prefix ignores segment boundaries. Begin also ignores
          case. Expressions match from the start of the path.
        defaultDoc: "`prefix`"

templateSnippets:
  # A dialect may set route.pattern, an expression that matches from the start of the path, in an earlier snippet.
  # Inherits: routeContext
  annotation-match-500-path-type:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-expressions" for LiteralStart, ToPCRE -%}
      {%%-
        s, route, annotations := routeContext.settings, routeContext.route, routeContext.annotations
        if route.match == "prefix" and routeContext.path.pathType != "Prefix" {
          switch tostring(s["path-type"]) {
          case "exact", "string-prefix":
            route.match = s["path-type"]
          case "regex":
            route.pattern = trimPrefix(route.path, "^")
          case "begin":
            route.pattern, route.isBegin = "(?i)" + sanitize_regex(route.path), true
          }
        }
        if not route.pattern and indexAny(route.path, "*|^[") < 0 {
          return
        }
        isGuarded := keys(s) | filter(name => s[name] and annotations.sources[name].security)
        problem := "it is not a supported regular expression"
        if not route.pattern {
          hasPathType := keys(routeContext.ingress.metadata.annotations) |
            filter(key => hasSuffix(key, "/path-type"))
          wantsPattern := hasPathType and fallback(s["path-type"], "regex") == "regex"
          if not (isGuarded and wantsPattern) {
            return
          }
          problem = "it would be matched literally. Use path-type: regex and pathType: ImplementationSpecific"
        }
        route.length = len(route.path)
        if route.pattern and IsRegex(route.pattern) and route.pattern not contains " " {
          route.match, route.path, route.pattern = "regex", route.pattern, ToPCRE(route.pattern)
          return
        }

        // The literal start is closed, so that its requests do not fall through to a less protected route. Only a
        // guarded route takes them from a rule that has the same path.
        origin := map[string]any{"key": "The path " + toJSON(route.path), "security": true}
        Report(merge(annotations, nil), origin, "InvalidPath", problem, false)
        start := LiteralStart(trimPrefix(route.path, "^"))
        route.path, route.match, route.pattern, route.closed = start, "default", nil, true
        if isGuarded {
          route.path, route.match = "(?i)" + sanitize_regex(start), "regex"
        }
      -%%}
