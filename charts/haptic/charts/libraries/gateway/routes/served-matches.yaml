# Ranks and intersects the matches of routes, to find the requests that an earlier revision of a route has served.
# waiting-rules.yaml and rivals.yaml use it.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-served-matches:
    template: |
      {%- import "util-gateway-matches" for Match, ReadMatches -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-route-filters" for ReadSteps -%}
      {%%
        // A match with its place in its route.
        type RuleMatch struct {
          Match *Match
          // The position of its rule in the route.
          Position int
          // The smallest wins a request.
          Rank string
        }

        // A regular expression has no path, because it is one of the conditions.
        var pathOf = func(match *Match) string {
          return fallback(match.Path, "/")
        }

        var conditionsOf = func(match *Match) []string {
          return ReadSteps(match.Conditions) | map(step => step.Text)
        }

        // Exact paths win over regular expressions, and those over prefixes. Then the longer path wins.
        var RankOf = func(match *Match, position int) string {
          kind := map[string]int{"=": 0, "~": 1, "": 2}[match.Marker]
          return sprintf("%d %04d %s %04d", kind, 9999 - len(match.Path), match.Precedence, position)
        }

        // The valid matches of a route, in the order in which they win.
        var RankedMatches = func(route RouteObject) []RuleMatch {
          byRank := map[string]RuleMatch{}
          for position, rule := range RulesOf(route) {
            if matches := ReadMatches(route, rule); not (matches | filter(each => each.Error != "")) {
              for i, match := range matches {
                byRank[RankOf(match, position) + i] = RuleMatch{match, position, RankOf(match, position)}
              }
            }
          }
          return keys(byRank) | map(rank => byRank[rank])
        }

        var coversPath = func(wide *Match, narrow *Match) bool {
          if wide.Marker == "=" {
            return narrow.Marker == "=" and narrow.Path == wide.Path
          }
          return hasPrefix(pathOf(narrow) + "/", pathOf(wide))
        }

        // Whether `wide` matches every request that `narrow` matches.
        var CoversMatch = func(wide *Match, narrow *Match) bool {
          own := conditionsOf(narrow)
          return coversPath(wide, narrow) and not (conditionsOf(wide) | reject(each => own contains each))
        }

        // The requests that both match, or nil. It is `current` itself if `earlier` covers it.
        var CommonMatch = func(current *Match, earlier *Match) *Match {
          switch {
          case CoversMatch(earlier, current):
            return current
          case CoversMatch(current, earlier):
            return earlier
          case not coversPath(current, earlier) and not coversPath(earlier, current):
            return nil
          }
          inner := earlier
          if coversPath(earlier, current) {
            inner = current
          }
          conditions := join(unique(append(conditionsOf(current), conditionsOf(earlier)...)), "")
          precedence := sort_strings([]string{current.Precedence, earlier.Precedence})[0]
          return &Match{Marker: inner.Marker, Path: inner.Path, Conditions: conditions, Precedence: precedence}
        }
      %%}
