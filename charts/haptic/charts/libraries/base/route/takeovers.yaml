# Finds takeovers: requests that one namespace's claim matches, but that another namespace's route gets. For example,
# shop.example.com/admin takes requests from shop.example.com/, and shop.example.com from *.example.com. The first claim
# is the `taker` and the second the `loser`. Start at CheckClaims. claims.yaml describes the claims and their cells.
templateSnippets:
  util-takeovers:
    template: |
      {%- import "util-claim-losses" -%}
      {%- import "util-guard-origins" for FromRoute -%}
      {%- import "util-host-ranks" for HostRankOf, IsOutranked, OutrankingClaims -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-claim" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // Each claim-obstacle-* snippet sees a `claim`, and may fill in `obstacle`.
        var obstacleTo = func(claim RequestClaim) Obstacle {
          obstacle := Obstacle{}
          _ = render_glob "claim-obstacle-*" inherit_context
          return obstacle
        }

        // The claims whose keys are in a cell.
        var listedClaims = func(cell string) []RequestClaim {
          claims := []RequestClaim{}
          for key in shared.SelectValues("routes", cell) {
            claims = append(claims, SelectClaim(key))
          }
          return claims
        }

        var lackingGuards = func(taker RequestClaim, guards []ClaimedGuard) []ClaimedGuard {
          kept := taker.guards | map(guard => guard.id)
          return guards | reject(guard => kept contains guard.id)
        }

        // A wildcard without guards of its own loses nothing to a route that has the same inherited guards.
        var isInheritingWildcard = func(claim RequestClaim) bool {
          return hasPrefix(claim.host, "*") and claim.guardOrigin != FromRoute
        }

        // Whether a closed route can be expected to have the inherited guards of this Gateway once it opens.
        var willInherit = func(taker RequestClaim, server string) bool {
          return taker.isClosed and taker.server == server and taker.annotationsHash == ""
        }

        // An Ingress's expression that yields to the prefix that it starts with has the Event RouteConflict.
        var hasConflictEvent = func(taker RequestClaim, loser RequestClaim) bool {
          isPeer := loser.host == taker.host and loser.path == taker.path and not taker.server
          if not isPeer or not loser.conditions or taker.conditions or taker.exactPath {
            return false
          }
          _, found := shared.Select("routes", "path-prefix.map", trimPrefix(taker.host, "*") + taker.path)
          return found
        }

        // Publishes the loss, unless it is no takeover. `lost` has the match of the requests that go to `taker`.
        var take = func(taker RequestClaim, loser RequestClaim, lost RequestClaim) {
          if loser.namespace == taker.namespace or loser.yields {
            return
          }
          lacking := lackingGuards(taker, loser.guards)
          obstacle := Obstacle{by: taker.namespace, event: "Another namespace's rule takes some requests"}
          if isInheritingWildcard(loser) {
            if not lacking or willInherit(taker, loser.server) {
              return
            }
            // A closed route opens without a review when its Secret arrives, so each version of it needs consent.
            if taker.isClosed and taker.server == loser.server {
              obstacle.event, obstacle.variant = "", " closed " + taker.annotationsHash
              obstacle.closedTaker = ClaimKey(taker)
            }
          }
          if obstacleTo(loser).isHidden {
            return
          }
          if hasConflictEvent(taker, loser) {
            obstacle.event = ""
          }
          loser = merge(loser, nil)
          loser.guards = lacking
          PublishLoss(loser, merge(lost, RequestClaim{host: taker.host}), obstacle)
        }

        // The matches of a large route have most of their prefixes in common.
        var claimsByPrefix = map[string][]RequestClaim{}

        // The oldest claim with conditions, and then the one without. `prefix` has the form SCOPE HOST/PATH.
        var claimsAt = func(prefix string) []RequestClaim {
          claims := []RequestClaim{}
          if key, found := shared.Select("routes", "conditional-claims", prefix); found {
            claims = append(claims, SelectClaim(key))
          }
          if plain, found := shared.Select("routes", "request-claims", prefix + PlainKeyEnd); found {
            claims = append(claims, plain)
          }
          if claims {
            claims = claims | reject(each => IsOutranked(each))
          }
          claimsByPrefix[prefix] = claims
          return claims
        }

        // The other claims on `host` that match this one's requests, the most specific first.
        var claimsAbove = func(claim RequestClaim, host string) []RequestClaim {
          above := []RequestClaim{}
          place := claim.scope + " " + host
          if claim.exactPath != "" and (claim.conditions != "" or host != claim.host) {
            plain := RequestClaim{scope: claim.scope, host: host, path: claim.path, exactPath: claim.exactPath}
            if other := SelectClaim(ClaimKey(plain)); other and not IsOutranked(other) {
              above = append(above, other)
            }
          }
          for path in Prefixes(claim.path) {
            others, isKnown := claimsByPrefix[place + path]
            if not isKnown {
              others = claimsAt(place + path)
            }
            for other in others {
              isPeer := host == claim.host and path == claim.path and claim.exactPath == ""
              if isPeer and other.conditions == claim.conditions {
                continue
              }
              above = append(above, other)
              isOwnWildcard := other.namespace == claim.namespace and hasPrefix(host, "*")
              if other.conditions == "" and not isOwnWildcard {
                return above
              }
            }
          }
          return above
        }

        // Whether the claim gets the requests that `other`, one of its claimsAbove, matches too.
        var winsOver = func(claim RequestClaim, other RequestClaim) bool {
          if other.host != claim.host {
            return true
          }
          if HostRankOf(claim) != HostRankOf(other) {
            return HostRankOf(claim) < HostRankOf(other)
          }
          if other.beatsPrefixes and claim.exactPath == "" {
            return claim.beatsPrefixes and claim.precedence < other.precedence
          }
          return other.path != claim.path or other.exactPath != claim.exactPath or claim.precedence < other.precedence
        }

        // Publishes what the claim takes from the wider claims on `host`. `heir` is the namespace that would get all
        // the claim's requests without it, or "" if none is known yet. Returns the heir after `host`.
        var takeFromAbove = func(claim RequestClaim, host string, heir string) string {
          for other in claimsAbove(claim, host) {
            if heir != "" and heir != claim.namespace {
              break
            }
            // The namespace's own wider rule may keep inherited guards that this one drops.
            isExposed := other.namespace != claim.namespace and (heir == "" or isInheritingWildcard(other))
            if isExposed and winsOver(claim, other) {
              take(claim, other, claim)
            }
            if other.conditions == "" {
              heir = other.namespace
            }
          }
          return heir
        }

        // Whether the claim is on a ListenerSet's listener that takes the wildcard's hosts from the Gateway's listener.
        var isOnListenerSet = func(claim RequestClaim, wildcard string, listener RequestClaim) bool {
          if listener.scope == claim.scope or listener.server != claim.server or listener.port != claim.port {
            return false
          }
          hasListenerSet := claim.parents and claim.parents[len(claim.parents) - 1] != claim.server
          return hasListenerSet and hasSuffix(trimPrefix(claim.listenerHost, "*."), wildcard[1:])
        }

        // Takes the claims of the wildcard on one listener that get no more requests for the claim's host.
        var takeWholeClaims = func(claim RequestClaim, wildcard string, listener RequestClaim) {
          isSameListener := listener.scope == claim.scope
          isBehindListenerSet := isOnListenerSet(claim, wildcard, listener)
          prefix := claim.path
          if listener.server != claim.server or isBehindListenerSet or (isSameListener and claim.passesThrough) {
            prefix = "/"
          } else if not isSameListener or claim.exactPath != "" {
            return
          }
          cell := "guard-groups/" + listener.scope + " " + wildcard + prefix
          var groups []GuardGroup = shared.SelectValues("routes", cell)
          for group in groups {
            // The ListenerSet itself is a takeover only if the wildcard has guards that its routes cannot inherit.
            if group.namespace == claim.namespace or (isBehindListenerSet and group.guardOrigin != "") {
              continue
            }
            isInherited := group.guardOrigin != FromRoute
            if isInherited and (not lackingGuards(claim, group.guards) or willInherit(claim, listener.server)) {
              continue
            }
            for other in listedClaims("guarded-claims/" + group.key) {
              if hasPrefix(other.path, prefix) {
                take(claim, other, other)
              }
            }
          }
        }

        type GuardedWildcard struct { Name string; Listeners []RequestClaim }

        // What all claims of one host and listener have to check.
        type Surroundings struct { Wildcards []GuardedWildcard; ExpressionLengths []int }

        var surroundingsOf = func(claim RequestClaim) Surroundings {
          wildcards := []GuardedWildcard{}
          for depth, domain := 1, claim.host; domain contains "."; depth++ {
            domain = domain[index(domain, ".") + 1:]
            name := "*." + domain
            if name == claim.host {
              continue
            }
            cell := "guarded-listeners/" + claim.address + " " + name
            var listeners []RequestClaim = shared.SelectValues("routes", cell)
            // An Ingress's wildcard stands for one label, and loses a host to a Gateway only by a hand-over.
            listeners = listeners | filter(each => each.server or (depth == 1 and not claim.server))
            listeners = listeners | filter(each => each.server != claim.server or each.port == claim.port)
            if listeners {
              wildcards = append(wildcards, GuardedWildcard{name, listeners})
            }
          }
          if claim.scope == "" {
            return Surroundings{Wildcards: wildcards}
          }
          lengths := shared.SelectValues("routes", "expression-lengths/" + claim.scope + " " + claim.host)
          return Surroundings{wildcards, lengths | map(each => toint(each))}
        }

        // A prefix looks for the expressions that beat it, because an expression would have to read every prefix.
        var loseToExpressions = func(claim RequestClaim, lengths []int) {
          isPrefix := not claim.beatsPrefixes and claim.exactPath == ""
          rank := HostRankOf(claim)
          if claim.yields or (not isPrefix and rank == "") {
            return
          }
          path := toLower(claim.path)
          for length in lengths | filter(each => each <= len(path)) {
            for taker in listedClaims("expression-starts/" + claim.scope + " " + claim.host + path[:length]) {
              wins := HostRankOf(taker) < rank or (HostRankOf(taker) == rank and isPrefix)
              if wins and taker.namespace != claim.namespace and not obstacleTo(taker).isHidden {
                take(taker, claim, claim)
              }
            }
          }
        }

        var knownSurroundings = map[string]Surroundings{}

        var reportTakeovers = func(claim RequestClaim) {
          place := claim.scope + " " + claim.host
          if knownSurroundings not contains place {
            knownSurroundings[place] = surroundingsOf(claim)
          }
          surroundings := knownSurroundings[place]
          for taker in OutrankingClaims(claim) {
            take(taker, claim, claim)
          }
          heir := takeFromAbove(claim, claim.host, "")
          for wildcard in surroundings.Wildcards {
            for listener in wildcard.Listeners {
              takeWholeClaims(claim, wildcard.Name, listener)
            }
            heir = takeFromAbove(claim, wildcard.Name, heir)
          }
          if surroundings.ExpressionLengths {
            loseToExpressions(claim, surroundings.ExpressionLengths)
          }
        }

        // Reports a misspelled or invalid ConsentAnnotation.
        var checkConsent = func(object KubeObject) {
          for key in keys(object.metadata.annotations) | filter(key => key contains "/allow-takeover") {
            value := tostring(object.metadata.annotations[key])
            if key != ConsentAnnotation and key contains "haproxy-haptic.org/" {
              recordEvent(object, "InvalidConsent", sprintf("%s has no effect. Use %s.", key, ConsentAnnotation))
            } else if key == ConsentAnnotation and regexp(`^true$|[^a-z0-9*,\s-]`).Match(value) {
              recordEvent(object, "InvalidConsent", key + " takes namespaces, separated by commas, or *.")
            }
          }
        }

        // Reports what the object's claims lose to other namespaces, and take from them. Returns those that are served.
        var CheckClaims = func(object KubeObject) []RequestClaim {
          if object.metadata.annotations {
            checkConsent(object)
          }
          served := []RequestClaim{}
          for claim in listedClaims("claim-keys/" + OwnerID(object.kind, object)) {
            isOwn := claim.owner.kind == object.kind and claim.namespace == object.metadata.namespace and
              claim.owner.metadata.name == object.metadata.name
            if not isOwn {
              continue
            }
            obstacle := obstacleTo(claim)
            if obstacle.isHidden or obstacle.isTLSOnly {
              PublishLoss(claim, claim, obstacle)
            }
            if obstacle.isHidden {
              continue
            }
            served = append(served, claim)
            // Rules without a host compete only with each other, and all of them yield.
            if claim.host != "" {
              reportTakeovers(claim)
            }
          }
          return served
        }
      %%}
