# Publishes what a claim loses, for the webhook and as an Event. claims.yaml describes the cells.
templateSnippets:
  util-claim-losses:
    template: |
      {%- import "util-route-claim" -%}
      {%%
        // Why a claim gets no requests, or with `isTLSOnly` none over TLS. `event` is the start of an Event's message.
        // A loss with a `variant` includes no other loss. `closedTaker` is the key of a claim with unknown guards.
        type Obstacle record { isHidden, isTLSOnly, isAgreed, isSilent bool; by, event, variant, closedTaker string }

        // The claim that wins this ClaimKey, or nil.
        var SelectClaim = func(key string) RequestClaim {
          claim, _ := shared.Select("routes", "request-claims", key)
          return claim
        }

        var reportLoss = func(loser RequestClaim, obstacle Obstacle) {
          const format = "%s for %q. If that is intended, list %s in the annotation %s."
          target := loser.host + fallback(loser.exactPath, fallback(trimSuffix(loser.path, "/"), "/"))
          // A dry run must not reveal other namespaces.
          taker := "the namespace"
          if renderMode != "admission" and obstacle.by != "" {
            taker += " " + obstacle.by
          }
          recordEvent(loser.owner, "RouteTakenOver", sprintf(format, obstacle.event, target, taker, ConsentAnnotation))
        }

        // Publishes that `loser` does not get the requests with the host and match of `lost`.
        var PublishLoss = func(loser RequestClaim, lost RequestClaim, obstacle Obstacle) {
          lost = merge(lost, RequestClaim{scope: loser.scope})
          keyOf := func(claim RequestClaim) string { return loser.namespace + " " + ClaimKey(claim) }
          // The keys of the losses that would include this one.
          wider := Prefixes(lost.path) |
            map(prefix => keyOf(RequestClaim{scope: lost.scope, host: lost.host, path: prefix}))
          loss := merge(loser, map[string]any{
            "host": lost.host, "path": lost.path, "exactPath": lost.exactPath, "isTLSOnly": obstacle.isTLSOnly,
            "claim": ClaimKey(loser), "within": append(wider, keyOf(loser)), "closedTaker": obstacle.closedTaker,
            "yields": loser.yields or obstacle.isSilent, "isProtected": loser.isProtected and not obstacle.isAgreed,
          })
          key := keyOf(lost) + obstacle.variant
          if obstacle.isTLSOnly {
            key += " tls"
          }
          shared.Publish("losses", key, loss)
          hasConsent := loser.consents contains "*" or loser.consents contains obstacle.by
          if obstacle.event != "" and not loser.yields and not hasConsent {
            reportLoss(loser, obstacle)
          }
        }

        // Publishes what other namespaces contribute to the TLS handshake of the claim's host. `value` changes whenever
        // the handshake does. `replacesOwn` says that the host's own certificate or settings lose.
        var PublishHandshake = func(claim RequestClaim, value string, replacesOwn bool) {
          shared.Publish("handshakes", claim.namespace + " " + claim.scope + " " + claim.host, map[string]any{
            "namespace": claim.namespace, "host": claim.host, "value": value, "consents": claim.consents,
            "isProtected": claim.isProtected and replacesOwn,
          })
        }
      %%}
