# Tells base/route/claims.yaml which requests each route claims, so that it can report a takeover: one namespace gets
# requests that another namespace's route would serve.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-request-claims:
    template: |
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-claims" for RouteRank -%}
      {%- import "util-gateway-hostname-precedence" for HostRank -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-matches" for Match -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-publish-claim" for PublishClaims -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-route-filters" for DecodeField, ReadSteps -%}
      {%%
        // Publishes a claim on the requests of `match` for each hostname, with the guards of the translated rule.
        var ClaimRequests = func(attachment Attachment, match *Match, translated Route) {
          route, gateway, listener := attachment.Route, attachment.Gateway, attachment.Listener
          claim := RequestClaim{
            server: gateway.key, scope: listener.id, parents: []string{gateway.key, listener.parent},
            listenerHost: listener.hostname, port: tostring(listener.port), path: match.Path, precedence: "2",
          }
          if not gateway.isShared {
            claim.address = gateway.key
            isForeignListenerSet := listener.parent != gateway.key and
              NamespaceOf(listener.parent) != route.metadata.namespace
            if isForeignListenerSet {
              claim.secrets = join(listener.certificates | map(ref => ref.namespace + "/" + ref.name), " ")
            }
          }
          if match.Conditions != "" {
            // A header's value may be a credential.
            claim.conditions, claim.precedence = sha256(match.Conditions)[:16], "0" + match.Precedence
          } else if route.kind == "GRPCRoute" {
            claim.conditions, claim.precedence = "grpc", "1"
          }
          if match.Marker == "=" {
            claim.exactPath = match.Path
          } else if match.Marker == "~" {
            // The first condition holds the regular expression.
            claim.path, claim.beatsPrefixes = DecodeField(ReadSteps(match.Conditions)[0].Values[1]), true
          }
          claim.isClosed = translated.Backend == "service_unavailable" and translated.Steps == ""
          hosts := attachment.Hostnames
          // With routeHostnamePrecedence, the listener's own hostname needs a claim with another rank.
          if rank := HostRank(route, listener, listener.hostname); rank != "" and hosts contains listener.hostname {
            ranked, host := merge(claim, map[string]any{"hostRank": rank}), listener.hostname
            PublishClaims(route, ranked, []string{host}, translated.Steps, translated.Flags, rank + RouteRank(route))
            hosts = hosts | reject(each => each == host)
          }
          PublishClaims(route, claim, hosts, translated.Steps, translated.Flags, RouteRank(route))
        }
      %%}

  # Notes that the guards of ExternalAuth filters come from the route, and not from its Gateway or a default.
  # Inherits: route
  gateway-route-010-guard-origins:
    template: |
      {%- import "util-guard-origins" for FromRoute, NoteGuardOrigin -%}
      {%%-
        if route.filterGuards {
          NoteGuardOrigin(route.filterGuards, FromRoute)
        }
      -%%}

  # A request uses only the routes of the most specific listener for its host.
  util-gateway-hidden-claims:
    template: |
      {%- import "util-claim-losses" -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-claim" -%}
      {%%
        // The cell in which ../listeners/sockets.yaml publishes the listeners of the claim's port.
        var cellOf = func(claim RequestClaim) string {
          return "port-listeners/" + claim.server + " " + claim.port
        }

        // The obstacle that another namespace's listener is to the claim's requests for `host`, or nil.
        var obstacleOf = func(claim RequestClaim, listener Listener, host string) Obstacle {
          by := NamespaceOf(listener.parent)
          // The same match on that listener.
          twin := SelectClaim(ClaimKey(merge(claim, RequestClaim{scope: listener.id, host: host})))
          // An invalid listener hides only those of other namespaces.
          isInert := listener.keepsClaim and claim.address != "" and by == NamespaceOf(claim.parents[1])
          if by == claim.namespace or twin.namespace == claim.namespace or isInert {
            return nil
          }
          const format = "Another namespace's listener for %q on port %s takes the requests"
          return Obstacle{isHidden: true, by: by, event: sprintf(format, listener.hostname, claim.port)}
        }

        var moreSpecificListener = func(claim RequestClaim) Listener {
          for name in CoveringHostnames(claim.host) {
            if name == claim.listenerHost {
              break
            } else if listener, found := shared.Select("routes", cellOf(claim), "host " + name); found {
              return listener
            }
          }
          return nil
        }

        // All matches of one host and listener have the same one.
        var knownListeners = map[string]Listener{}

        // The obstacle if another namespace's more specific listener gets the claim's requests, or nil.
        var HidingListener = func(claim RequestClaim) Obstacle {
          place := claim.scope + " " + claim.host
          if knownListeners not contains place {
            knownListeners[place] = moreSpecificListener(claim)
          }
          if listener := knownListeners[place]; listener {
            return obstacleOf(claim, listener, claim.host)
          }
          return nil
        }

        // Publishes the hosts that a guarded wildcard route loses to other namespaces' listeners.
        var ReportListenersBelow = func(claim RequestClaim) {
          // The routes of every listener inherit these guards.
          if claim.guardOrigin == "" {
            return
          }
          var listeners []Listener = shared.SelectValues("routes", cellOf(claim) + " " + claim.host)
          for listener in listeners {
            if obstacle := obstacleOf(claim, listener, listener.hostname); obstacle {
              PublishLoss(claim, merge(claim, RequestClaim{host: listener.hostname}), obstacle)
            }
          }
        }
      %%}

  # Marks a claim as hidden if a more specific listener gets its requests.
  # Inherits: claim, obstacle
  claim-obstacle-400-listeners:
    template: |
      {%- import "util-gateway-hidden-claims" for HidingListener -%}
      {%%-
        if not claim.server or claim.host == claim.listenerHost or obstacle.isHidden {
          return
        } else if found := HidingListener(claim); found {
          obstacle["isHidden"], obstacle["by"], obstacle["event"] = true, found.by, found.event
        }
      -%%}
