# Publishes a path of an Ingress as one of Traefik's rules, in place of the ingress library.
templateSnippets:
  util-traefik-ingress-paths:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-expressions" for ExpressionError -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for IsPath, NormalizePath -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-records" -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-fields" for CloseRoute, ReportClosed -%}
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%- import "util-traefik-matches" for PathExpression, RuleMatch -%}
      {%- import "util-traefik-publish-rules" for PublishMatch, Router, TopPriority -%}
      {%%
        // The router's PathType applies only to a path of the type ImplementationSpecific.
        var matchOf = func(path IngressPath, route RouteView, router IngressRouter) RuleMatch {
          match := RuleMatch{Host: route.host, PathType: "prefix", Path: NormalizePath(route.path)}
          if route.match == "regex" {
            match.PathType, match.Path = "regex", route.path
          } else if route.match == "exact" {
            match.PathType = "exact"
          } else if path.pathType != "Prefix" and path.path {
            match.PathType = router.PathType
            if match.PathType == "regex" {
              match.Path = PathExpression(route.path)
            }
          }
          return match
        }

        // Returns the matches for the path, and the rule that Traefik would write for it.
        var expand = func(path IngressPath, route RouteView, match RuleMatch) ([]RuleMatch, string) {
          matchers := map[string]string{"exact": "Path", "prefix": "PathPrefix", "regex": "PathRegexp"}
          matches, parts := []RuleMatch{match}, []string{}
          if match.Host != "" {
            parts = append(parts, "Host(`" + match.Host + "`)")
          }
          base := trimSuffix(match.Path, "/")
          if extraContext.traefik.strictPrefixMatching and match.PathType == "prefix" and base != "" {
            matches = []RuleMatch{
              {Host: match.Host, PathType: "exact", Path: base},
              {Host: match.Host, PathType: "prefix", Path: base + "/"},
            }
            parts = append(parts, sprintf("(Path(`%s`) || PathPrefix(`%s/`))", base, base))
          } else if path.path {
            parts = append(parts, matchers[match.PathType] + "(`" + route.path + "`)")
          }
          return matches, join(parts, " && ")
        }

        // Sets route.skip, so that the ingress library does not publish the route too.
        var PublishPath = func(
          ingress IngressObject, path IngressPath, route RouteView, rank string, router IngressRouter,
        ) {
          text := route.path
          if route.skip or route.passthrough or route.hostPattern or IsChallengePath(text) {
            return
          }
          match := matchOf(path, route, router)
          matches, written := expand(path, route, match)
          rule := Router{Ingress: ingress, Rank: rank, Ports: PortsOf(router.EntryPoints), Priority: len(written)}
          if route.match == "default" {
            rule.Priority, rule.HasPriority = -TopPriority, true
          } else if router.Priority != 0 {
            rule.Priority, rule.HasPriority = router.Priority, true
          }

          isValid := IsPath(match.Path)
          if match.PathType == "regex" {
            isValid = ExpressionError(text) == ""
          }
          if not isValid {
            problem := "The path " + toJSON(abbreviate(text, 200)) + " is invalid. Correct it"
            ReportClosed(ingress, "InvalidPath", problem)
            CloseRoute(route)
            matches = []RuleMatch{{Host: match.Host, PathType: "prefix", Path: "/"}}
          }
          rule.Route = Route{route.id, route.backend, toStringSlice(route.flags), route.policy}
          for each in matches {
            PublishMatch(rule, each)
          }
          route.skip = true
        }
      %%}
