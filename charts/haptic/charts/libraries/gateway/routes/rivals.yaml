# A rival is another route that took some of a waiting route's requests before the edit. If the edit moves /admin from
# a rival into the route for /, then the earlier rule for / must not get these requests. See waiting-rules.yaml.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-rivals:
    template: |
      {%- import "util-gateway" for AllowsNamespace -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-hostname-precedence" for HostRank -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames, Covers, IsWildcard -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-matches" for Match, PublishMatch -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-revisions" for RefersTo -%}
      {%- import "util-gateway-route-options" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-gateway-served-matches" for RankedMatches, RankOf, RuleMatch -%}
      {%- import "util-names" for AgeRank, NormalizePath -%}
      {%- import "util-route" for EncodeSharedRoute, Route -%}
      {%%
        // Reading more matches could exhaust the route's work budget.
        const maxRivalMatches = 200

        // One match of a rival. The smallest Rank wins a request.
        type Rival struct {
          Match *Match
          Hostname, Rank string
        }

        var rankAmongRoutes = func(route RouteObject, match *Match) string {
          return RankOf(match, 0) + AgeRank(route)
        }

        // Whether the rival took the requests that it had in common with the route's `own` match.
        var WonAgainst = func(rival Rival, route RouteObject, own RuleMatch) bool {
          return rival.Rank < rankAmongRoutes(route, own.Match)
        }

        var isAttached = func(route RouteObject, listener Listener) bool {
          return RefersTo(route, listener) and
            AllowsNamespace(listener.namespaces, "Same", NamespaceOf(listener.parent), route.metadata.namespace)
        }

        // A cheap test before a peer's matches are read, because hundreds of routes can share a hostname. An unchanged
        // peer still wins its longer paths by itself.
        var mayOverlap = func(peer RouteObject, paths []string, hasChanged bool) bool {
          for _, rule := range peer.spec.rules {
            var specs []RouteMatch = toSlice(rule.matches)
            for spec in specs {
              if not spec.path.value or spec.path["type"] == "RegularExpression" {
                return true
              }
              other := NormalizePath(spec.path.value)
              for path in paths {
                if hasPrefix(path, other) or hasChanged and hasPrefix(other + "/", path) {
                  return true
                }
              }
            }
            if not rule.matches {
              return true
            }
          }
          return false
        }

        // The other routes of this kind that had one of the values in a field: the unchanged and the changed ones.
        var peersWith = func(route RouteObject, field string, values []string) ([]RouteObject, []RouteObject) {
          alias := toLower(trimSuffix(route.kind, "Route")) + "Routes"
          unchanged, changed := servedPeers(alias, route.metadata.namespace, route.metadata.name, field, values)
          return unchanged, changed
        }

        // The rivals that had the same hostname on the listener.
        var rivalsForHostname = func(attachment Attachment, hostname string, paths []string, keepsRank bool) []Rival {
          hostnames := []string{hostname}
          if hostname == attachment.Listener.hostname {
            hostnames = append(CoveringHostnames(hostname), "")
          }
          unchanged, changed := peersWith(attachment.Route, "spec.hostnames[*]", hostnames)
          peers := changed | filter(each => mayOverlap(each, paths, true))
          // An unchanged peer still wins by itself against a match that has kept its rank.
          if not keepsRank {
            peers = append(peers, (unchanged | filter(each => mayOverlap(each, paths, false)))...)
          }
          rivals := []Rival{}
          ownHostRank := HostRank(attachment.Route, attachment.Listener, hostname)
          for peer in peers {
            hostRank := HostRank(peer, attachment.Listener, hostname)
            if len(rivals) <= maxRivalMatches and hostRank <= ownHostRank and isAttached(peer, attachment.Listener) {
              for each in RankedMatches(peer) {
                // A more specific hostname wins whatever its match is.
                rank := ""
                if hostRank == ownHostRank {
                  rank = rankAmongRoutes(peer, each.Match)
                }
                rivals = append(rivals, Rival{each.Match, hostname, rank})
              }
            }
          }
          return rivals
        }

        // A narrower hostname wins whatever its paths are, so its route matters only once it has changed.
        var rivalsBelowWildcard = func(attachment Attachment, wildcard string, paths []string) []Rival {
          parentName := NameOf(attachment.Listener.parent)
          _, changed := peersWith(attachment.Route, "spec.parentRefs[*].name", []string{parentName})
          rivals := []Rival{}
          peers := changed | filter(each => mayOverlap(each, paths, true) and isAttached(each, attachment.Listener))
          for peer in peers {
            for hostname in peer.spec.hostnames {
              if len(rivals) <= maxRivalMatches and hostname != wildcard and Covers(wildcard, hostname) {
                for each in RankedMatches(peer) {
                  rivals = append(rivals, Rival{each.Match, hostname, ""})
                }
              }
            }
          }
          return rivals
        }

        var findRivals = func(attachment Attachment, hostname string, own []RuleMatch, keepsRank bool) []Rival {
          paths := unique(own | map(each => fallback(each.Match.Path, "/")))
          rivals := rivalsForHostname(attachment, hostname, paths, keepsRank)
          if IsWildcard(hostname) {
            rivals = append(rivals, rivalsBelowWildcard(attachment, hostname, paths)...)
          }
          if len(rivals) > maxRivalMatches {
            // Fail closed, with a rival that wins every request.
            return []Rival{{&Match{Path: "/"}, hostname, ""}}
          }
          return rivals
        }

        // The earlier matches of the other routes for a hostname. `options` keeps them for the route's further rules.
        var RivalMatches = func(
          attachment Attachment, hostname string, own []RuleMatch, keepsRank bool, options RouteOptions,
        ) []Rival {
          if IsStreamRoute(attachment.Route) {
            return nil
          }
          key := "rivals " + attachment.Listener.id + " " + hostname + " " + tostring(keepsRank)
          if isNil(options[key]) {
            options[key] = findRivals(attachment, hostname, own, keepsRank)
          }
          return options[key].([]Rival)
        }

        // Publishes `closed` for requests that a rival took. Any route that still has this very match wins against it.
        var CloseForRival = func(attachment Attachment, hostname string, position int, match *Match, closed Route) {
          youngest := merge(attachment.Route.metadata, map[string]any{"creationTimestamp": "99999"})
          attachment.Route = merge(attachment.Route, map[string]any{"metadata": youngest})
          attachment.Hostnames = []string{hostname}
          PublishMatch(attachment, position, match, EncodeSharedRoute(closed))
        }
      %%}
