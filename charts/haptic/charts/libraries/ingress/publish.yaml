templateSnippets:
  ingress-publish-route:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-announce-route" for AnnounceRoute, PublishedRoute -%}
      {%- import "util-names" for IsPath, NormalizePath -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route" for EncodeSharedRoute, GuardedSpelling, Route -%}
      {%- import "util-route-draft" for ReadView -%}
      {%%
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

        var pathKey = func(match string, path string) string {
          if match == "exact" or match == "string-prefix" {
            return path
          }
          return trimSuffix(path, "/") + "/"
        }

        // Publishes the route's map entries, and returns its claim if it is valid. A snippet that sets match to
        // "regex", or sets hostPattern, must have validated the expression.
        var PublishRoute = func(ingress resources.ingresses.T, view map[string]any, rank string) []any {
          route := ReadView(view)
          hostKey, path := trimPrefix(route.Host, "*"), NormalizePath(route.Path)
          if route.Match != "regex" and not checkPath(ingress, path) or IsReserved(ingress, route.Host) {
            return []any{}
          }
          value := EncodeSharedRoute(Route{route.ID, route.Backend, route.Flags, route.Steps})
          if hostKey != "" {
            MapEntry("host.map", hostKey, hostKey, rank)
          }
          AnnounceRoute(&PublishedRoute{
            Ingress: ingress, Route: &route, View: view, Path: path, Value: value, Rank: rank,
          })
          cell, key := "path-prefix.map", hostKey + pathKey(route.Match, path)
          if route.Match == "exact" {
            cell = "path-exact.map"
          } else if route.Match == "default" {
            // A rule for / wins over a default backend of any age.
            rank = "~" + rank
          }
          if route.Match == "regex" or route.HostPattern {
            cell, key = "expression-claims", replace(route.HostPattern + hostKey + route.Path, " ", `\x20`)
            _ = render "ingress-publish-expression" inherit_context
          } else if decoded := GuardedSpelling(path, value); decoded != "" {
            MapEntry(cell, hostKey + pathKey(route.Match, decoded), value, "~~" + rank)
          }
          MapEntry(cell, key, value, rank)
          if route.PrefixClaim and not route.HostPattern {
            cell, key = "path-prefix.map", hostKey + pathKey("prefix", NormalizePath(route.PrefixClaim))
            MapEntry(cell, key, value, rank)
          }
          return []any{map[string]any{"cell": cell, "key": key, "line": key + " " + value + "\n"}}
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

        // The ingress-announce-* snippets see `published`, and claim the route's requests and its host.
        var AnnounceRoute = func(published *PublishedRoute) {
          if route := published.Route; route.Steps contains "sign_in," {
            PublishSignInHosts([]string{route.Host}, route.Steps, published.Rank)
          }
          _ = render_glob "ingress-announce-*" inherit_context
        }
      %%}
