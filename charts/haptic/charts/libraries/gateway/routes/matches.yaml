# Reads the matches of an HTTPRoute or GRPCRoute, and publishes their entries in the maps of ../haproxy/maps.yaml.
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
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-names" for AgeRank, IsPath, NormalizePath -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route" for GuardedSpelling -%}
      {%- import "util-route-candidates" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // Marker         "=" for an exact path, "~" for a regular expression and "" for a prefix
        // Path           a prefix ends with a slash, and an HTTPRoute's regular expression has no path
        // Conditions     what gateway-match.lua must check
        // Precedence     among the matches of one path, the smallest wins
        // Error          why the match is invalid, or ""
        // Header, Value  set if an exact header is the only condition
        type Match struct { Marker, Path, Conditions, Precedence, Error, Header, Value string }

        // Adds a condition on the `subject`, which is "path", "header" or "query".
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

        // Adds the next criterion of precedence, in which a higher count wins.
        var preferMore = func(match *Match, count int) {
          match.Precedence += tostring(9999 - count)
        }

        // Only the first entry for a name counts.
        var requireAll = func(match *Match, subject string, entries []ValueMatch) {
          seen := map[string]bool{}
          for _, entry := range entries {
            name := entry.name
            if subject == "header" {
              name = toLower(name)
            }
            if not seen[name] {
              seen[name] = true
              require(match, subject, name, fallback(entry["type"], "Exact"), entry.value)
            }
          }
          preferMore(match, len(seen))
        }

        var readHTTPMatch = func(match *Match, spec RouteMatch) {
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

        // The expression for one segment of a gRPC path. An empty pattern matches any.
        var segmentPattern = func(pattern string) string {
          if pattern == "" {
            return "/[^/]+"
          }
          return "/(?:" + trimSuffix(trimPrefix(pattern, "^"), "$") + ")"
        }

        // The path of a gRPC request is /SERVICE/METHOD.
        var readGRPCMatch = func(match *Match, spec RouteMatch) {
          var call GRPCMethod = spec.method
          service, method := call.service, call.method
          match.Path = "/"
          if call["type"] == "RegularExpression" or service == "" and method != "" {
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
          var specs []RouteMatch = toSlice(rule.matches)
          if not specs {
            specs = []RouteMatch{nil}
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

        // gRPC calls prefer a GRPCRoute, and other requests an HTTPRoute with the same key.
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

        // Publishes a match for each hostname. `position` is that of the rule in its route, and `value` the encoded
        // route. A guarded path also takes its decoded spelling, unless another route has that.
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
              // No path has this scope, so the plain lookups miss. Its smaller rank wins the host's entry.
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
