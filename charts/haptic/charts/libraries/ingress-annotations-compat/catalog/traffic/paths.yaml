# How a path of the type ImplementationSpecific matches: exactly, as a prefix, or as a regular expression.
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
      {%- import "util-path-types" for ApplyPathType, CheckLiteralPath, MatchExpression -%}
      {%%-
        route := routeContext.route
        if routeContext.settings["path-type"] and route.match == "prefix" and routeContext.path.pathType != "Prefix" {
          ApplyPathType(routeContext)
        }
        if route.pattern {
          MatchExpression(routeContext)
        } else if indexAny(route.path, "*|^[") >= 0 {
          CheckLiteralPath(routeContext)
        }
      -%%}

  util-path-types:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-expressions" for LiteralStart, ToPCRE -%}
      {%%
        // Changes a prefix match to the type that the setting names.
        var ApplyPathType = func(context RouteContext) {
          route := context.route
          switch pathType := tostring(context.settings["path-type"]); pathType {
          case "exact", "string-prefix":
            route.match = pathType
          case "regex":
            route.pattern = trimPrefix(route.path, "^")
          case "begin":
            route.pattern, route.isBegin = "(?i)" + sanitize_regex(route.path), true
          }
        }

        var isGuarded = func(context RouteContext) bool {
          s, sources := context.settings, context.annotations.sources
          return len(keys(s) | filter(name => s[name] and sources[name].security)) > 0
        }

        // Closes the literal start of the path, so that its requests do not fall through to a less protected route.
        var closePath = func(context RouteContext, problem string) {
          route := context.route
          // Reporting on a copy leaves the other paths of the Ingress open.
          origin := Origin{key: "The path " + toJSON(route.path), security: true}
          Report(merge(context.annotations, nil), origin, "InvalidPath", problem, false)
          start := LiteralStart(trimPrefix(route.path, "^"))
          route.length, route.pattern, route.closed = len(route.path), nil, true
          // Only a guarded route takes the requests from a rule that has the same path.
          if isGuarded(context) {
            route.match, route.path = "regex", "(?i)" + sanitize_regex(start)
          } else {
            route.match, route.path = "default", start
          }
        }

        // Makes the route match by route.pattern, or closes it if that is not supported.
        var MatchExpression = func(context RouteContext) {
          route := context.route
          if not IsRegex(route.pattern) or route.pattern contains " " {
            closePath(context, "it is not a supported regular expression")
            return
          }
          route.length = len(route.path)
          route.match, route.path, route.pattern = "regex", route.pattern, ToPCRE(route.pattern)
        }

        // Closes a guarded path that looks like an expression and was meant as one. Its guards would match nothing.
        var CheckLiteralPath = func(context RouteContext) {
          hasPathType := keys(context.ingress.metadata.annotations) | filter(key => hasSuffix(key, "/path-type"))
          // An invalid value leaves no setting.
          wantsExpression := hasPathType and fallback(context.settings["path-type"], "regex") == "regex"
          if wantsExpression and isGuarded(context) {
            problem := "it would be matched literally. Use path-type: regex and pathType: ImplementationSpecific"
            closePath(context, problem)
          }
        }
      %%}
