# The oldest route serves a match that several routes have. Gateway API has no condition for the others, so they get
# an Event.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-claims:
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-hostname-precedence" for HostRank -%}
      {%- import "util-gateway-matches" for Match -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-filters" for ReadSteps -%}
      {%%
        // The smallest rank wins. On a TLS listener, a TCPRoute gets the connections that no TLSRoute takes.
        var RouteRank = func(route KubeObject) string {
          if route.kind == "TCPRoute" {
            return "~" + AgeRank(route)
          }
          return AgeRank(route)
        }

        // Claims the matches of a route's rule for each hostname, on all listeners that serve it.
        var ClaimMatches = func(route KubeObject, attachments []Attachment, position int, matches []*Match) {
          // For each hostname and match, its key on each listener.
          claims := map[string][]string{}
          family := replace(route.kind, "TCPRoute", "TLSRoute")
          for _, match := range matches {
            conditions := join(sort_strings(ReadSteps(match.Conditions) | map(step => step.Text)), "")
            for _, attachment := range attachments {
              for _, hostname := range attachment.Hostnames {
                subject := join([]string{family, hostname, match.Marker + match.Path, conditions}, " ")
                hostRank := HostRank(attachment.Route, attachment.Listener, hostname)
                key := sha256(attachment.Listener.id + hostRank + subject)[:24]
                shared.PublishRanked("gateway-matches", key, RouteRank(route), ObjectKey(route))
                claims[subject] = append(claims[subject], key)
              }
            }
          }
          record := map[string]any{"position": position, "claims": keys(claims) | map(subject => claims[subject])}
          shared.Publish("gateway-claims/" + ObjectKey(route), tostring(position), record)
        }
      %%}

  util-gateway-lost-matches:
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-records" -%}
      {%%
        var winnerOf = func(claimKey string) string {
          winner, _ := shared.Select("routes", "gateway-matches", claimKey)
          return tostring(winner)
        }

        var reportConflict = func(route KubeObject, position int, winner string) {
          // A dry run must not reveal the objects of other namespaces.
          other := "another route"
          if renderMode != "admission" or hasPrefix(winner, route.kind + "/" + route.metadata.namespace + "/") {
            other = winner
          }
          message := "spec.rules[%v]: %s has the same host and match, and the oldest route wins. Remove one."
          if not hasPrefix(winner, route.kind) {
            message = "spec.rules[%v]: %s has the same host, and a TLSRoute wins over a TCPRoute. Remove one."
          }
          recordEvent(route, "RouteConflict", sprintf(message, position, other))
        }

        // Records an Event for each rule with a match that other routes serve. A redirect on the HTTP listener may
        // leave a route only the HTTPS one, so a match must be lost on all listeners.
        var ReportLostMatches = func(route KubeObject) {
          own := ObjectKey(route)
          for _, rule := range shared.SelectValues("routes", "gateway-claims/" + own) {
            for _, claim := range rule.claims {
              if winners := toStringSlice(claim) | map(key => winnerOf(key)); winners not contains own {
                reportConflict(route, rule.position, winners[0])
                break
              }
            }
          }
        }
      %%}

  # Reports the requests that a route loses: takeovers (base/route/takeovers.yaml), and equal matches.
  status-patches-520-gateway-http-conflicts:
    requires: [httpRoutes]
    incremental:
      source: httpRoutes
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent]
    template: &report |
      {%- import "util-claim-losses" for PublishHandshake -%}
      {%- import "util-gateway-hidden-claims" for ReportListenersBelow -%}
      {%- import "util-gateway-lost-matches" -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-takeovers" for CheckClaims -%}
      {%%-
        var route any = item
        for claim in CheckClaims(route) {
          if hasPrefix(claim.host, "*") and not claim.yields {
            ReportListenersBelow(claim)
          }
          if claim.secrets != "" {
            PublishHandshake(claim, claim.secrets, false)
          }
          _ = render_glob "gateway-served-claim-*" inherit_context
        }
        ReportLostMatches(route)
      -%%}

  status-patches-521-gateway-grpc-conflicts:
    requires: [grpcRoutes]
    incremental:
      source: grpcRoutes
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent]
    template: *report

  status-patches-522-gateway-tls-conflicts:
    requires: [tlsRoutes]
    incremental:
      source: tlsRoutes
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent]
    template: *report

  status-patches-523-gateway-tcp-conflicts:
    requires: [tcpRoutes]
    incremental:
      source: tcpRoutes
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent]
    template: *report
