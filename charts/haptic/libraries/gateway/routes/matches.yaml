templateSnippets:
  util-gateway-matches:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-hostnames" for HostEntry, HostKey -%}
      {%- import "util-names" for AgeRank, IsPath, NormalizePath -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // Marker is "=" for an exact path, "~" for a regular expression and "" for a prefix. Conditions is what
        // gateway-match.lua must check. Among the matches of one path, the smallest Precedence wins.
        type Match struct { Marker, Path, Conditions, Precedence, Error string }

        var require = func(match *Match, subject string, name string, comparison string, value string) {
          if comparison != "Exact" and comparison != "RegularExpression" {
            match.Error = "the match type " + toJSON(comparison) + " is not supported"
          } else if comparison == "RegularExpression" and regex_error(value) != "" {
            match.Error = regex_error(value)
          }
          match.Conditions += Filter(subject, name, comparison, value)
        }

        var preferMore = func(match *Match, count int) {
          match.Precedence += tostring(9999 - count)
        }

        // Only the first entry for a name counts.
        var requireAll = func(match *Match, subject string, entries any) {
          seen := map[string]bool{}
          for _, entry := range entries {
            name := tostring(entry.name)
            if subject == "header" {
              name = toLower(name)
            }
            if not seen[name] {
              seen[name] = true
              require(match, subject, name, fallback(entry["type"], "Exact"), tostring(entry.value))
            }
          }
          preferMore(match, len(seen))
        }

        var readHTTPMatch = func(match *Match, spec any) {
          comparison, value := tostring(fallback(spec.path["type"], "PathPrefix")), tostring(fallback(spec.path.value, "/"))
          switch comparison {
          case "Exact":
            match.Marker, match.Path = "=", NormalizePath(value)
          case "PathPrefix":
            match.Path = trimSuffix(NormalizePath(value), "/") + "/"
          default:
            match.Marker = "~"
            require(match, "path", "", comparison, value)
            preferMore(match, len(value))
          }
          if spec.method {
            require(match, "method", "", "Exact", spec.method)
            preferMore(match, 1)
          } else {
            preferMore(match, 0)
          }
        }

        var segmentPattern = func(pattern string) string {
          if pattern == "" {
            return "/[^/]+"
          }
          return "/(?:" + trimSuffix(trimPrefix(pattern, "^"), "$") + ")"
        }

        // The path of a gRPC request is /SERVICE/METHOD.
        var readGRPCMatch = func(match *Match, spec any) {
          service, method := tostring(spec.method.service), tostring(spec.method.method)
          match.Path = "/"
          if spec.method["type"] == "RegularExpression" or service == "" and method != "" {
            require(match, "path", "", "RegularExpression", segmentPattern(service) + segmentPattern(method))
          } else if service != "" {
            match.Path = "/" + trimPrefix(service, ".") + "/" + method
            if method != "" {
              match.Marker = "="
            }
          }
          preferMore(match, len(service))
          preferMore(match, len(method))
        }

        // A rule without matches matches everything.
        var ReadMatches = func(route any, rule any) []*Match {
          specs := toSlice(rule.matches)
          if not specs {
            specs = []any{nil}
          }
          matches := []*Match{}
          for _, spec := range specs {
            match := &Match{}
            if route.kind == "GRPCRoute" {
              readGRPCMatch(match, spec)
            } else {
              readHTTPMatch(match, spec)
            }
            requireAll(match, "header", spec.headers)
            requireAll(match, "query", spec.queryParams)
            if match.Marker != "~" and match.Path != "/" and not IsPath(trimSuffix(match.Path, "/")) {
              match.Error = "the path " + toJSON(match.Path) + " must start with a slash and contain no control characters"
            }
            matches = append(matches, match)
          }
          return matches
        }

        // `position` is that of the rule in its route.
        var PublishMatch = func(attachment Attachment, position int, match *Match, target string) {
          age := AgeRank(attachment.Route)
          for _, hostname := range attachment.Hostnames {
            scope := HostKey(hostname, attachment.Listener.id)
            key := match.Marker + scope + match.Path
            if match.Conditions == "" {
              HostEntry(hostname, attachment.Listener.id, scope, "2")
              MapEntry("gateway-paths.map", key, target, age)
              continue
            }
            // No path has this scope, so the native lookups miss and the matcher runs.
            HostEntry(hostname, attachment.Listener.id, "conditional", "1")
            rank := sprintf("%s %s %04d", match.Precedence, age, position)
            shared.PublishRanked("gateway-matches/" + key, match.Conditions, rank, map[string]any{"rank": rank, "value": match.Conditions + ":" + target})
            shared.PublishRanked("gateway-match-owners", key, age, ObjectKey(attachment.Route))
            shared.Publish("gateway-match-keys/" + ObjectKey(attachment.Route), key, key)
          }
        }

        // Several routes can have conditional matches on one path. The oldest of them sorts and numbers them all.
        var NumberMatches = func(route any) {
          for _, key := range shared.SelectValues("routes", "gateway-match-keys/" + ObjectKey(route)) {
            if owner, _ := shared.Select("routes", "gateway-match-owners", key); owner == ObjectKey(route) {
              for i, entry := range shared.SelectValues("routes", "gateway-matches/" + key) | sort_by([]string{"rank"}) {
                MapEntry("gateway-matches.map", i + "|" + key, entry.value, key)
              }
            }
          }
        }
      %%}

  # Declares the group, so that its map renders without any route CRD.
  features-500-gateway-matches:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {bindingsTemplate: "{}", group: gateway-matches, effects: [publishValue]}
    template: '{{- "" -}}'

  features-501-gateway-http-matches:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    incremental: {source: httpRoutes, group: gateway-matches, consumes: [routes], effects: [publishValue]}
    template: &number |
      {%- import "util-gateway-matches" for NumberMatches -%}
      {%- NumberMatches(item) -%}

  features-502-gateway-grpc-matches:
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental: {source: grpcRoutes, group: gateway-matches, consumes: [routes], effects: [publishValue]}
    template: *number
