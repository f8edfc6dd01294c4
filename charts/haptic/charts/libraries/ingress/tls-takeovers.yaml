# Tells the webhook which certificates and TLS settings of other namespaces a host is served with, so that it can find
# a change that alters another namespace's handshakes. base/route/claims.yaml has the cells that it compares.
templateSnippets:
  util-handshake-sources:
    template: |
      {%- import "util-claim-losses" for PublishHandshake -%}
      {%- import "util-host-tls" for HostTLS -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-tls-offers" for OfferToProtect, SelectOffer -%}
      {%- import "util-tls-wildcards" for IsInTLSSettings, WildcardOf -%}
      {%%
        var ingressDecision = func(name string) HostTLS {
          decision, _ := shared.Select("routes", "host-tls", name)
          return decision
        }

        // On the shared address, a listener's certificate comes first.
        var servedDecision = func(name string) HostTLS {
          if templateSnippets contains "util-shared-certificates" {
            if decision, found := shared.Select("shared-hosts", "host-tls", name); found {
              return decision
            }
          }
          return ingressDecision(name)
        }

        // Whether HAProxy prefers the wildcard's ECDSA certificate to the RSA certificate of the claim's host.
        var prefersWildcard = func(claim RequestClaim, wildcard HostTLS) bool {
          if not wildcard or wildcard.certificates.lacksECDSA {
            return false
          }
          source := wildcard.certificates.source
          // Only the claim of a Gateway's route has a server.
          if not claim.server {
            return source != "listener" and not OfferToProtect(claim.host, nil)
          }
          _, isExcluded := shared.Select("shared-hosts", "excluded-hosts", source + " " + claim.host)
          return not isExcluded and (source == "listener" or not OfferToProtect(claim.host, nil))
        }

        // The decisions that a handshake for the claim's host may use. `exact` is that of the host itself, or nil.
        var usedDecisions = func(claim RequestClaim, exact HostTLS) []HostTLS {
          own := exact
          if not own and not claim.server {
            own = ingressDecision(WildcardOf(claim.host))
          }
          if not own or own.certificates.lacksECDSA {
            if wildcard := servedDecision(WildcardOf(claim.host)); not own or prefersWildcard(claim, wildcard) {
              return []HostTLS{own, wildcard} | filter(decision => decision)
            }
          }
          return []HostTLS{own}
        }

        // Publishes what other namespaces contribute to the handshake for a claim's host on the shared ports.
        var PublishHandshakeSources = func(claim RequestClaim) {
          host, namespace := claim.host, claim.namespace
          exact := servedDecision(host)
          foreign := []string{}
          for decision in usedDecisions(claim, exact) {
            secrets := split(decision.certificates.value, "+") | reject(id => hasPrefix(id, namespace + "/"))
            foreign = append(foreign, secrets...)
            if decision.settings.namespace != namespace and decision.settings.value != "" {
              foreign = append(foreign, decision.settings.value)
            }
          }

          // Whether they replace a certificate or settings that the namespace has for the host.
          replacesOwn := false
          if exact and not claim.server {
            isBorrowed := []string{"wildcard", "default"} contains exact.certificates.source
            if exact.certificates.namespace != namespace and not isBorrowed and host != WildcardOf(host) {
              replacesOwn = SelectOffer("tls-valid", host).namespace == namespace
            }
            if exact.settings.namespace != namespace and IsInTLSSettings(namespace + " " + host) {
              foreign, replacesOwn = append(foreign, "without its settings"), true
            }
          }
          if foreign {
            PublishHandshake(claim, join(foreign, " "), replacesOwn)
          }
        }
      %%}
