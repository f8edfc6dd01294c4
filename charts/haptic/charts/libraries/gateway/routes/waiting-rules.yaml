# Publishes a rule that waits for policies. Requests that the route served keep their earlier rule, with its backends,
# filters and guards, and must also pass the guards that the edit adds. The others answer 503.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-served-matches:
    template: |
      {%- import "util-gateway-matches" for Match, ReadMatches -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-filters" for ReadSteps -%}
      {%%
        type RuleMatch struct {
          Match *Match
          // The position of its rule in the route.
          Position int
          // The smallest wins a request.
          Rank string
        }

        // An expression is one of the conditions.
        var pathOf = func(match *Match) string {
          return fallback(match.Path, "/")
        }

        var conditionsOf = func(match *Match) []string {
          return ReadSteps(match.Conditions) | map(step => step.Text)
        }

        var RankOf = func(match *Match, position int) string {
          kind := map[string]int{"=": 0, "~": 1, "": 2}[match.Marker]
          return sprintf("%d %04d %s %04d", kind, 9999 - len(match.Path), match.Precedence, position)
        }

        // The valid matches of a route, in the order in which they win.
        var RankedMatches = func(route RouteObject) []RuleMatch {
          byRank := map[string]RuleMatch{}
          for position, rule := range toSlice(fallback(route.spec.rules, []any{nil})) {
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

        var CoversMatch = func(wide *Match, narrow *Match) bool {
          own := conditionsOf(narrow)
          return coversPath(wide, narrow) and not (conditionsOf(wide) | reject(each => own contains each))
        }

        // The requests that both match, or nil.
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

  util-gateway-added-guards:
    template: |
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-filters" for ReadSteps, Step, StepDefinition -%}
      {%%
        var GuardSteps = func(draft RouteDraft) []Step {
          return ReadSteps(draft.FirstSteps + draft.Steps + draft.FilterGuards) | filter(func(step Step) bool {
            return StepDefinition(step.Name).guard == true or StepDefinition(step.Name).affectsGuards == true
          })
        }

        var WAFFlags = func(draft RouteDraft) []string {
          return draft.Flags | filter(flag => hasPrefix(flag, "waf"))
        }

        var WithAddedGuards = func(earlier RouteDraft, current RouteDraft) RouteDraft {
          known := GuardSteps(earlier) | map(step => step.Text)
          if guards := GuardSteps(current); guards | reject(step => known contains step.Text) {
            // Checks can be alternatives, so all are repeated. A repeated limit would count twice.
            guards = guards | reject(step => known contains step.Text and StepDefinition(step.Name).limit == true)
            earlier.Steps = join(guards | map(step => step.Text), "") + earlier.Steps
          }
          if added := WAFFlags(current); added and not WAFFlags(earlier) {
            earlier.Flags = append(append([]string{}, earlier.Flags...), added...)
          } else if added and join(added, ",") != join(WAFFlags(earlier), ",") {
            // A route has one WAF.
            earlier.Closed = true
          }
          return earlier
        }
      %%}

  # A separate snippet, so that other rules do not pay for its imports.
  # Inherits: attachment, draft, matches, options, position, wait
  gateway-waiting-rule:
    template: |
      {%- import "util-gateway-added-guards" for WithAddedGuards -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-matches" for Match -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-rivals" for CloseForRival, RivalMatches, WonAgainst -%}
      {%- import "util-gateway-rules" for DraftOf, PublishTranslated, RuleID, TranslateRule, WithSession -%}
      {%- import "util-gateway-served-matches" -%}
      {%- import "util-gateway-unknown-fields" for AppliesToItem, ClosingMessage, UnknownFields -%}
      {%- import "util-gateway-validate" for RuleError -%}
      {%- import "util-gateway-waits" for HasHostname -%}
      {%- import "util-route" for Route -%}
      {%%-
        // `served` has the earlier route and the hostnames that both revisions have. `added` has the other hostnames.
        served, added, earlierMatches := attachment, attachment, []RuleMatch{}
        served.Hostnames = nil
        if wait.Earlier {
          served.Route, earlierMatches = wait.Earlier, RankedMatches(wait.Earlier)
          // Entries for a narrower hostname would hide the route's other rules.
          served.Hostnames = attachment.Hostnames | filter(each => HasHostname(served.Route, each))
        }
        added.Hostnames = attachment.Hostnames | reject(each => served.Hostnames contains each)
        currentMatches := RankedMatches(attachment.Route)

        keep := func(target Attachment, match *Match, earlier RuleMatch) {
          rule := toSlice(fallback(served.Route.spec.rules, []any{nil}))[earlier.Position]
          if not isNil(rule.sessionPersistence) {
            rule = WithSession(served.Route, earlier.Position, merge(rule, nil))
          }
          id := RuleID(served.Route, earlier.Position)
          kept := WithAddedGuards(DraftOf(served, id, rule, map[string]any{}), draft)
          unknown := UnknownFields(served.Route) | filter(each => AppliesToItem(each, "rules", earlier.Position))
          kept.Closed = kept.Closed or RuleError(rule) != "" or ClosingMessage(unknown) != ""
          translated, _ := TranslateRule(served, id, rule, kept, earlier.Match)
          PublishTranslated(target, position, match, kept, translated)
        }

        // The flag tells the controller's reports and `haptic explain` that nothing is wrong with the route.
        closed := Route{ID: draft.ID, Backend: "service_unavailable", Flags: []string{"waiting"}}

        // The earlier rule served only the requests that no other route took from it.
        keepOwnRequests := func(match *Match, earlier RuleMatch) {
          target := served
          target.Hostnames = nil
          keepsRank := RankOf(match, 0) == RankOf(earlier.Match, 0)
          for hostname in served.Hostnames {
            wasServed := true
            for rival in RivalMatches(served, hostname, currentMatches, keepsRank, options) {
              if taken := CommonMatch(match, rival.Match); taken != nil and WonAgainst(rival, served.Route, earlier) {
                CloseForRival(served, rival.Hostname, position, taken, closed)
                tookAll := taken == match and rival.Hostname == hostname
                wasServed = wasServed and not tookAll
              }
            }
            if wasServed {
              target.Hostnames = append(target.Hostnames, hostname)
            }
          }
          keep(target, match, earlier)
        }

        for match in matches {
          winners := currentMatches | filter(each => each.Rank < RankOf(match, position))
          rest := attachment
          for earlier in earlierMatches {
            common := CommonMatch(match, earlier.Match)
            if common != nil and not (winners | filter(each => CoversMatch(each.Match, common))) {
              keepOwnRequests(common, earlier)
            }
            if common == match {
              rest = added
              break
            }
          }
          // Without an entry, the new requests would reach a wider rule.
          PublishTranslated(rest, position, match, draft, closed)
        }
      -%%}
