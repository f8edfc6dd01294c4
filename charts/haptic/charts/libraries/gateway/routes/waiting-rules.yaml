# Publishes a rule that waits for policies. Requests that the route served keep their earlier rule, with its backends,
# filters and guards, and must also pass the guards that the edit adds. The others answer 503.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-waiting-rule:
    template: |
      {%- import "util-gateway-added-guards" for WithAddedGuards -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-matches" for Match -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-rivals" for CloseForRival, RivalMatches, WonAgainst -%}
      {%- import "util-gateway-route-options" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-gateway-rules" for DraftOf, PublishTranslated, RuleID, TranslateRule, WithSession -%}
      {%- import "util-gateway-served-matches" -%}
      {%- import "util-gateway-unknown-fields" -%}
      {%- import "util-gateway-validate" for RuleError -%}
      {%- import "util-gateway-waits" for HasHostname -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%%
        // Translates the rule that `earlier` belongs to, with the guards that the `current` draft adds.
        var translateEarlier = func(served Attachment, earlier RuleMatch, current RouteDraft) (RouteDraft, Route) {
          rule := RulesOf(served.Route)[earlier.Position]
          if not isNil(rule.sessionPersistence) {
            rule = WithSession(served.Route, earlier.Position, merge(rule, nil))
          }
          id := RuleID(served.Route, earlier.Position)
          draft := WithAddedGuards(DraftOf(served, id, rule, RouteOptions{}), current)
          unknown := UnknownFields(served.Route) | filter(each => AppliesToItem(each, "rules", earlier.Position))
          draft.Closed = draft.Closed or RuleError(rule) != "" or ClosingMessage(unknown) != ""
          translated, _ := TranslateRule(served, id, rule, draft, earlier.Match)
          return draft, translated
        }

        // `position`, `matches` and `draft` describe the edited rule. `earlierRoute` is the revision that the listener
        // served, or nil.
        var PublishWaitingRule = func(
          attachment Attachment, position int, matches []*Match, draft RouteDraft, earlierRoute RouteObject,
          options RouteOptions,
        ) {
          // `served` has the earlier route and the hostnames that both revisions have. `added` has the other hostnames.
          served, added, earlierMatches := attachment, attachment, []RuleMatch{}
          served.Hostnames = nil
          if earlierRoute {
            served.Route, earlierMatches = earlierRoute, RankedMatches(earlierRoute)
            // Entries for a narrower hostname would hide the route's other rules.
            served.Hostnames = attachment.Hostnames | filter(each => HasHostname(served.Route, each))
          }
          added.Hostnames = attachment.Hostnames | reject(each => served.Hostnames contains each)
          currentMatches := RankedMatches(attachment.Route)

          // The flag tells the controller's reports and `haptic explain` that nothing is wrong with the route.
          closed := Route{ID: draft.ID, Backend: "service_unavailable", Flags: []string{"waiting"}}

          // Closes the requests of `match` that other routes took from the earlier rule. Returns false if that is all.
          closeRivalsRequests := func(hostname string, match *Match, earlier RuleMatch) bool {
            keepsRank, wasServed := RankOf(match, 0) == RankOf(earlier.Match, 0), true
            for rival in RivalMatches(served, hostname, currentMatches, keepsRank, options) {
              if taken := CommonMatch(match, rival.Match); taken != nil and WonAgainst(rival, served.Route, earlier) {
                CloseForRival(served, rival.Hostname, position, taken, closed)
                tookAll := taken == match and rival.Hostname == hostname
                wasServed = wasServed and not tookAll
              }
            }
            return wasServed
          }

          // Publishes the earlier rule for the requests of `match` that it served.
          keepEarlierRule := func(match *Match, earlier RuleMatch) {
            target := served
            target.Hostnames = nil
            for hostname in served.Hostnames {
              if closeRivalsRequests(hostname, match, earlier) {
                target.Hostnames = append(target.Hostnames, hostname)
              }
            }
            kept, translated := translateEarlier(served, earlier, draft)
            PublishTranslated(target, position, match, kept, translated)
          }

          for match in matches {
            winners := currentMatches | filter(each => each.Rank < RankOf(match, position))
            unserved := attachment
            for earlier in earlierMatches {
              common := CommonMatch(match, earlier.Match)
              if common != nil and not (winners | filter(each => CoversMatch(each.Match, common))) {
                keepEarlierRule(common, earlier)
              }
              // The earlier match covers this one, so only the added hostnames have new requests.
              if common == match {
                unserved = added
                break
              }
            }
            // Without an entry, the new requests would reach a wider rule.
            PublishTranslated(unserved, position, match, draft, closed)
          }
        }
      %%}
