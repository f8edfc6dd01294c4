# Publishes a match of a rule, or a path of one of Traefik's Ingresses, as a candidate under the key HOST~: an entry in
# the list of routes that route-match.lua tries for the host. The published cells are:
#   route-inputs: traefik-ages          NAMESPACE HOST, with the age of its oldest such object
#   route-inputs: traefik-passthrough   HOST, with the namespace of the oldest object that asks for passthrough
#   routes: traefik-wide/NAMESPACE      the rules for a wildcard or for any host
#   routes: traefik-open-prefixes       HOST + PATH of the prefixes that may end within a segment
#   routes: traefik-prefix-owners/HOST  their namespaces
#
# Traefik orders all rules by one priority. The path maps cannot express that, nor a rule for only one port, nor a
# prefix `/a/` that excludes `/a`. Most real rules name one entry point, so sending only the unusual hosts through Lua
# would send nearly all.
#
# - Each alternative of a rule is a candidate in the list of its host, beside the expression paths of Ingresses. Lua
#   defines the result.
# - A priority orders the rules of one namespace. Between namespaces, the longer literal path and then the age decide,
#   as for Ingresses. So the claims that report takeovers stay true.
# - For each host, port and literal path, the render works out whether one rule always wins. `path-shortcuts.map` then
#   names that candidate, and the request enters no Lua.
#
# A rule has one entry with its steps, whichever way a request finds it. A change reruns the list of its host, and a
# rule without a host reruns those of its namespace. A guard in one namespace cannot cover another's routes by its
# priority. An entry point's Middlewares or `routeDefaults` can.
templateSnippets:
  util-traefik-rule-summary:
    template: |
      {%%
        // What shortcuts.yaml needs to know of a candidate.
        type RuleSummary record {
          namespace, host, hostPattern string
          // Only a path that starts with `start` can match. A final "?" stands for its end. With isPlain, all do.
          start string
          isPlain bool
          // `depth` decides between namespaces.
          priority, depth int
          ports []string
        }
      %%}

  util-traefik-publish-rules:
    template: |
      {%- import "util-announce-route" for AnnounceRoute, PublishedRoute -%}
      {%- import "util-expressions" for LiteralStart -%}
      {%- import "util-host-tls-cells" for ProposePassthrough -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route" for EncodeSharedRoute, Route -%}
      {%- import "util-route-candidates" for Candidate, PublishCandidate -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" -%}
      {%- import "util-traefik-matches" for PathPattern, RuleMatch -%}
      {%- import "util-traefik-outranked" for IsOutranked, PublishPrefix -%}
      {%- import "util-traefik-own-ports" for OwnPorts, PortFlags -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-rule-ranks" for PublishRankedRule -%}
      {%- import "util-traefik-rule-summary" -%}
      {%%
        // The largest number that JSON holds exactly.
        const TopPriority = 1 << 53 - 1

        type Router struct {
          // An Ingress, or the Ingress view of an IngressRoute, with its AgeRank.
          Ingress IngressObject
          Rank string
          // http, https, and the numbers of further ports.
          Ports []string
          // Without HasPriority, Priority is the length of the rule. Position orders an object's equal priorities.
          Priority, Position int
          HasPriority bool
          Route Route
        }

        // Without a priority, Traefik takes the length of the rule.
        var PriorityOf = func(rule RuleSpec) int {
          if not rule.priority {
            // The stars of **.DOMAIN do not count, so that it ranks below *.DOMAIN.
            return len(tostring(rule.match) | replace("`**.", "`.") | replace(`"**.`, `".`))
          }
          return int(max(-float64(TopPriority), min(tofloat(rule.priority), float64(TopPriority))))
        }

        // The literal text with which all matching paths start.
        var startOf = func(match RuleMatch) string {
          if match.PathType == "regex" {
            return LiteralStart(match.Path)
          }
          return match.Path
        }

        // The rule beats its namespace's other Ingresses on prefixes up to this length. In Traefik, those would have
        // the length of their rule as their priority.
        var reachOf = func(router Router, match RuleMatch) int {
          reach := router.Priority - len("Host(``) && PathPrefix(``)") - len(match.Host)
          if not router.HasPriority {
            reach = max(reach, len(trimSuffix(startOf(match), "/")) + 1)
          }
          return max(0, min(reach, 9999))
        }

        var encodeConditions = func(router Router, match RuleMatch) string {
          pattern := PathPattern(match.PathType, match.Path)
          conditions := Filter("if_path", pattern, toLower(startOf(match)), reachOf(router, match))
          if len(router.Ports) == 1 or OwnPorts("http", "https") {
            conditions += Filter("if_port", join(router.Ports, " "))
          }
          return conditions + match.Conditions + Filter("if_priority", router.Priority, match.PathType, match.Path)
        }

        var summarize = func(router Router, match RuleMatch) RuleSummary {
          start := startOf(match)
          summary := RuleSummary{
            namespace: router.Ingress.metadata.namespace, host: match.Host, hostPattern: match.HostPattern,
            start: start, isPlain: match.PathType != "regex" and match.Conditions == "" and start not contains "?",
            priority: router.Priority, depth: len(trimSuffix(start, "/")), ports: router.Ports,
          }
          if match.PathType == "exact" {
            summary.start += "?"
          } else if match.PathType == "regex" and match.Path contains "(?i" {
            summary.start = "/"
          }
          return summary
        }

        // For the route-inputs stage, where the router has no route yet.
        var AnnounceMatch = func(router Router, match RuleMatch) {
          if summary := summarize(router, match); summary.isPlain and match.PathType == "prefix" {
            PublishPrefix(router.Ingress, summary, sprintf("%017d", TopPriority - router.Priority))
          }
        }

        // Claims the requests, so that conflicts and takeovers are reported.
        var claimRequests = func(router Router, match RuleMatch, value string, rank string, isOutranked bool) {
          route, view := router.Route, RouteView{isRule: true, isOutranked: isOutranked}
          draft := RouteDraft{ID: route.ID, Backend: route.Backend, Steps: route.Steps, Flags: route.Flags}
          draft.Host, draft.Match, draft.Path = match.Host, match.PathType, match.Path
          draft.Closed = route.Backend == "service_unavailable"
          if match.Conditions != "" or router.Ports not contains "https" {
            public := router.Ports | reject(port => isdigit(port))
            view.conditions = sha256(match.Conditions + append(public, router.Ports...)[0])[:16]
          }
          if match.PathType == "exact" {
            // An exact path in the path maps wins at any age.
            rank = "~" + rank
          } else if match.PathType == "prefix" and not hasSuffix(match.Path, "/") {
            namespace := router.Ingress.metadata.namespace
            shared.Publish("traefik-open-prefixes", match.Host + match.Path, true)
            shared.Publish("traefik-prefix-owners/" + match.Host, namespace, namespace)
          }
          AnnounceRoute(&PublishedRoute{
            Ingress: router.Ingress, Route: &draft, View: view, Path: draft.Path, Value: value, Rank: rank,
          })
        }

        // Keeps another namespace's younger passthrough from taking the host's TLS connections.
        var keepDecrypting = func(router Router, host string) {
          namespace, found := shared.Select("route-inputs", "traefik-passthrough", host)
          if found and namespace != router.Ingress.metadata.namespace {
            MapEntry("ssl-passthrough.map", host, "ssl-loopback", router.Rank)
            ProposePassthrough(router.Ingress, host, router.Rank, true)
          }
        }

        // Publishes the candidate, its claim, its rank among guarded rules, and its host.
        var PublishMatch = func(router Router, match RuleMatch) {
          router.Priority = max(-TopPriority, min(router.Priority, TopPriority))
          if flags := PortFlags(router.Ports); flags {
            router.Route.Flags = unique(append(flags, router.Route.Flags...))
          }
          ingress, hostKey := router.Ingress, trimPrefix(match.Host, "*")
          namespace, owner := ingress.metadata.namespace, OwnerID(ingress.kind, ingress)
          value, summary, start := EncodeSharedRoute(router.Route), summarize(router, match), startOf(match)
          oldest, _ := shared.Select("route-inputs", "traefik-ages", namespace + " " + match.Host)
          age := tostring(fallback(oldest, router.Rank))
          precedence := sprintf("2 %017d %s %04d", TopPriority - router.Priority, router.Rank, router.Position)

          PublishCandidate(Candidate{
            Key: hostKey + "~", Conditions: encodeConditions(router, match), Route: value,
            Owner: owner, Age: router.Rank, Precedence: precedence,
            Details: map[string]any{
              "namespace": namespace, "age": age, "prefix": hostKey + trimSuffix(start, "/") + "/",
              "literal": map[string]any{"host": hostKey, "start": toLower(start)}, "rule": summary,
            },
          })
          isOutranked := IsOutranked(ingress, summary)
          claimRequests(router, match, value, age + " " + precedence, isOutranked)
          if not isOutranked {
            PublishRankedRule(owner, summary, age, router.Route.Steps, not hasSuffix(router.Route.ID, "/invalid"))
          }
          if hostKey != "" {
            MapEntry("host.map", hostKey, hostKey, router.Rank)
          }
          if hostKey == "" or hostKey != match.Host {
            shared.Publish("traefik-wide/" + namespace, toJSON(summary), summary)
            MapEntry("annotation-data.map", "wide-rules/" + namespace, "1", namespace)
          }
          if start == "/" and router.Ports contains "https" {
            keepDecrypting(router, match.Host)
          }
        }
      %%}
