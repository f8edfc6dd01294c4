requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-matches:
    template: |
      {%- import "util-expressions" for ExpressionError -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-header-matches" for DescribeHeader -%}
      {%- import "util-gateway-hostname-precedence" for KeyHostname -%}
      {%- import "util-gateway-hostnames" for HostEntry, HostKey -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-names" for AgeRank, IsPath, NormalizePath -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route" for GuardedSpelling -%}
      {%- import "util-route-candidates" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // Marker is "=" for an exact path, "~" for a regular expression and "" for a prefix. Conditions is what
        // gateway-match.lua must check. Among the matches of one path, the smallest Precedence wins.
        // Header and Value are set if an exact header is the only condition.
        type Match struct { Marker, Path, Conditions, Precedence, Error, Header, Value string }

        var require = func(match *Match, subject string, name string, comparison string, value string) {
          isPattern := comparison == "RegularExpression"
          match.Header, match.Value = "", ""
          if subject == "header" and not isPattern and match.Conditions == "" {
            match.Header, match.Value = name, value
          }
          if not isPattern and comparison != "Exact" {
            match.Error = "the match type " + toJSON(comparison) + " is not supported"
          } else if isPattern and ExpressionError(value) != "" {
            match.Error = ExpressionError(value)
          } else if subject == "path" {
            match.Conditions += WholePathCondition(value)
          } else {
            match.Conditions += ValueCondition(subject, name, value, isPattern)
          }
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
          comparison := tostring(fallback(spec.path["type"], "PathPrefix"))
          value := tostring(fallback(spec.path.value, "/"))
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
            match.Conditions += MethodCondition(spec.method)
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
        var ReadMatches = func(route KubeObject, rule RouteRule) []*Match {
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
              match.Error = "the path " + toJSON(match.Path) + " must start with / and contain no control characters"
            }
            matches = append(matches, match)
          }
          return matches
        }

        var publishPath = func(route KubeObject, key string, value string, rank string) {
          if route.kind == "GRPCRoute" {
            MapEntry("gateway-paths.map", "grpc|" + key, value, rank)
            rank = "~" + rank
          }
          MapEntry("gateway-paths.map", key, value, rank)
        }

        // All matches of a route would repeat the entry of each hostname.
        var hasHostEntry = map[string]bool{}

        var publishHost = func(hostname string, listener string, value string, rank string) {
          if key := hostname + " " + listener + " " + rank; not hasHostEntry[key] {
            hasHostEntry[key] = true
            HostEntry(hostname, listener, value, rank)
          }
        }

        // `position` is that of the rule in its route, and `value` the encoded route.
        var PublishMatch = func(attachment Attachment, position int, match *Match, value string) {
          route := attachment.Route
          ranks := map[string]string{match.Path: AgeRank(route)}
          if decoded := GuardedSpelling(match.Path, value); decoded != "" {
            ranks[decoded] = "~~" + AgeRank(route)
          }
          for _, common := range attachment.Hostnames {
            hostname := KeyHostname(route, attachment.Listener, common)
            scope := HostKey(hostname, attachment.Listener.id)
            for path, rank := range ranks {
              key := match.Marker + scope + path
              if match.Conditions == "" {
                publishHost(hostname, attachment.Listener.id, scope, "2")
                publishPath(route, key, value, rank)
                continue
              }
              // No path has this scope, so the plain lookups miss.
              publishHost(hostname, attachment.Listener.id, "conditional", "1")
              PublishCandidate(Candidate{
                Key: key,
                Conditions: match.Conditions,
                Route: value,
                Owner: OwnerID(route.kind, route),
                Age: sprintf("%s %04d", rank, position),
                Precedence: match.Precedence,
                Details: DescribeHeader(key, match.Header, match.Value),
              })
            }
          }
        }
      %%}

  features-501-gateway-http-lists:
    requires: [httpRoutes]
    incremental:
      source: httpRoutes
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
      runsWhenRejected: true
    template: &lists |
      {%- import "util-route-owner" for HasListRequest, OwnerID -%}
      {%%-
        var route any = item
        if owner := OwnerID(route.kind, route); HasListRequest(owner) {
          _ = render "gateway-lists" inherit_context
        }
      -%%}

  features-502-gateway-grpc-lists:
    requires: [grpcRoutes]
    incremental:
      source: grpcRoutes
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
      runsWhenRejected: true
    template: *lists

  # Inherits: owner, route
  gateway-lists:
    requires: []
    template: |
      {%- import "util-gateway-header-matches" for ListHeaders -%}
      {%- import "util-route-candidates" for ListCandidates -%}
      {%- import "util-route-userlist" for ListPasswords -%}
      {%%-
        ListCandidates(owner, func(members []any) string {
          ListHeaders(members)
          return join(map_extract(members, "id"), ",")
        })
        ListPasswords(owner, route)
      -%%}
