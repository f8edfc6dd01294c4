# Makes a very large quarantined route answer 503 without exhausting the controller's memory.
# A route has an entry for each combination of a match, a hostname and a listener, so a small object can need very many.
# A rejected route with more than a served one can have gets only these entries. It publishes none of the claims from
# which conflicts and takeovers are reported, because they take most of the memory.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-closed-form:
    template: |
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-matches" for Match, PublishMatch -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-rules" for RuleID -%}
      {%- import "util-route" for EncodeSharedRoute, Route -%}
      {%%
        const maxClaimedEntries = 25000
        // The largest route on all listeners of a Gateway: 128 matches, 16 hostnames and 64 listeners.
        const maxEntries = 128 * 16 * 64

        var countMatches = func(route RouteObject) int {
          count := 0
          for _, rule := range route.spec.rules {
            count += max(1, len(toSlice(rule.matches)))
          }
          return count
        }

        // Whether the route has too many entries to publish a claim for each.
        var IsLarge = func(route RouteObject, attachments []Attachment) bool {
          hostnames := 0
          for attachment in attachments {
            hostnames += len(attachment.Hostnames)
          }
          return not IsStreamRoute(route) and countMatches(route) * hostnames > maxClaimedEntries
        }

        // The first attachments, as far as their entries fit the controller's memory.
        var WithinClosedLimit = func(route RouteObject, attachments []Attachment) []Attachment {
          matches, entries := countMatches(route), 0
          for position, attachment := range attachments {
            if entries += matches * len(attachment.Hostnames); entries > maxEntries {
              const format = "The route fails closed on only %d of its %d listeners. Other routes may serve its " +
                "requests on the rest. Split the route."
              recordEvent(route, "PartlyClosed", sprintf(format, position, len(attachments)), "error")
              return attachments[:position]
            }
          }
          return attachments
        }

        // Publishes a 503 for each match of the rule at `position`.
        var CloseMatches = func(route RouteObject, attachments []Attachment, position int, matches []*Match) {
          value := EncodeSharedRoute(Route{ID: RuleID(route, position), Backend: "service_unavailable"})
          for attachment in attachments {
            for match in matches {
              PublishMatch(attachment, position, match, value)
            }
          }
        }
      %%}
