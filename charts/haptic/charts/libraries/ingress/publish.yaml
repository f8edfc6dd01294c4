# Publishes a finished route as entries of the maps in which HAProxy looks up a request's host and path.
# If several routes publish one key, the smallest rank wins. A rank starts with the age of the Ingress, and each "~"
# in front of it makes the route yield to those with fewer.
templateSnippets:
  ingress-publish-route:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-announce-route" for AnnounceRoute, PublishedRoute -%}
      {%- import "util-entry-claim" for EntryClaim -%}
      {%- import "util-names" for IsPath, NormalizePath -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-publish-expression" for PublishExpression -%}
      {%- import "util-route" for EncodeSharedRoute, GuardedSpelling, Route -%}
      {%- import "util-route-draft" for ReadView -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Whether a literal path can be served. Its problems become Events, and the webhook denies an invalid one.
        var checkPath = func(ingress resources.ingresses.T, path string) bool {
          subject := "The path " + toJSON(abbreviate(path, 200))
          if not IsPath(path) or regex_search(path, `[?#]|/\.\.?(/|$)`) {
            rules := "A path starts with /, has at most 1024 bytes, and contains no control characters, ?, # or " +
              "dot segments."
            if renderMode == "admission" {
              fail("spec.rules[].http.paths[].path: " + subject + " is invalid. " + rules)
            }
            recordEvent(ingress, "InvalidPath", subject + " is not served. " + rules)
            return false
          }
          if indexAny(path, "*|^[") >= 0 {
            recordEvent(ingress, "LiteralPath", subject + " looks like a pattern, but is matched literally.")
          }
          return true
        }

        // The key of a prefix ends with a slash, so that it matches whole segments.
        var pathKey = func(match string, path string) string {
          if match == "exact" or match == "string-prefix" {
            return path
          }
          return trimSuffix(path, "/") + "/"
        }

        // Publishes the route's map entries, and returns its claim if it is valid. A hook that sets match to "regex",
        // or sets hostPattern, must have validated the expression.
        var PublishRoute = func(ingress resources.ingresses.T, view RouteView, rank string) []EntryClaim {
          route := ReadView(view)
          hostKey, path := trimPrefix(route.Host, "*"), NormalizePath(route.Path)
          hasValidPath := route.Match == "regex" or checkPath(ingress, path)
          if not hasValidPath or IsReserved(ingress, route.Host) {
            return []EntryClaim{}
          }
          value := EncodeSharedRoute(Route{route.ID, route.Backend, route.Flags, route.Steps})
          if hostKey != "" {
            MapEntry("host.map", hostKey, hostKey, rank)
          }
          published := &PublishedRoute{
            Ingress: ingress, Route: &route, View: view, Path: path, Value: value, Rank: rank,
          }
          AnnounceRoute(published)

          cell, key := "path-prefix.map", hostKey + pathKey(route.Match, path)
          if route.Match == "exact" {
            cell = "path-exact.map"
          } else if route.Match == "default" {
            // A rule for / wins over a default backend of any age.
            rank = "~" + rank
          }
          if route.Match == "regex" or route.HostPattern {
            // This cell is no map. It only finds two routes with the same expression.
            cell, key = "expression-claims", replace(route.HostPattern + hostKey + route.Path, " ", `\x20`)
            PublishExpression(published, rank)
          } else if decoded := GuardedSpelling(path, value); decoded != "" {
            MapEntry(cell, hostKey + pathKey(route.Match, decoded), value, "~~" + rank)
          }
          MapEntry(cell, key, value, rank)

          if route.PrefixClaim and not route.HostPattern {
            cell, key = "path-prefix.map", hostKey + pathKey("prefix", NormalizePath(route.PrefixClaim))
            MapEntry(cell, key, value, rank)
          }
          return []EntryClaim{EntryClaim{cell: cell, key: key, line: key + " " + value + "\n"}}
        }
      %%}

  util-announce-route:
    template: |
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-records" for RouteView -%}
      {%- import "util-sign-in-hosts" for PublishSignInHosts -%}
      {%%
        type PublishedRoute struct {
          Ingress IngressObject
          Route *RouteDraft
          View RouteView
          // The path as requests are looked up, the encoded route, and the rank of its map entries.
          Path, Value, Rank string
        }

        // The ingress-announce-* hooks see `published`, and claim the route's requests and its host.
        var AnnounceRoute = func(published *PublishedRoute) {
          if route := published.Route; route.Steps contains "sign_in," {
            PublishSignInHosts([]string{route.Host}, route.Steps, published.Rank)
          }
          _ = render_glob "ingress-announce-*" inherit_context
        }
      %%}
