# Reports the requests and certificates that a Traefik route loses to other objects, as base/route/claims.yaml does for
# Ingresses, and publishes its hosts for the shared address. Traefik's kinds get only Events, no status.
templateSnippets:
  status-patches-800-traefik:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("ingresses", "IngressRoutes", "IngressRouteTCPs") -}}
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent]
    template: |
      {%- import "ingress-conflicts" for ReportConflict -%}
      {%- import "util-handshake-sources" for PublishHandshakeSources -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-takeovers" for CheckClaims -%}
      {%- import "util-traefik-lost-guards" for ReportLostGuards -%}
      {%- import "util-traefik-takeovers" for CheckRuleClaims -%}
      {%%-
        CheckRuleClaims(item)
        ReportLostGuards(item)
        if source == "ingresses" {
          return
        }
        certificates, _ := shared.Select("routes", "traefik-certificate-claims", OwnerID(item.kind, item))
        for claim in toSlice(certificates) {
          if winner, _ := shared.Select("routes", claim.cell, claim.key); winner != claim.line {
            ReportConflict(item, claim, winner)
          }
        }
        for claim in CheckClaims(item) | filter(each => each.host) | unique_by("host") {
          PublishHandshakeSources(claim)
        }
      -%%}

  util-traefik-takeovers:
    template: |
      {%- import "util-claim-losses" for Obstacle, PublishLoss, SelectClaim -%}
      {%- import "util-object-records" -%}
      {%- import "util-route-claim" for ClaimKey, RequestClaim -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // /apiv2 takes requests from Traefik's prefix /api, which CheckClaims cannot see by comparing segments.
        var reportTakenPrefix = func(claim RequestClaim) {
          owners := shared.SelectValues("routes", "traefik-prefix-owners/" + claim.host)
          if not (owners | reject(each => each == claim.namespace)) {
            return
          }
          for length := len(claim.path) - 2; length > 1; length-- {
            prefix := claim.path[:length]
            if _, found := shared.Select("routes", "traefik-open-prefixes", claim.host + prefix); not found {
              continue
            }
            plain := SelectClaim(ClaimKey(RequestClaim{host: claim.host, path: prefix + "/"}))
            key, _ := shared.Select("routes", "conditional-claims", " " + claim.host + prefix + "/")
            for loser in []RequestClaim{plain, SelectClaim(key)} | filter(each => each and not each.yields) {
              if loser.namespace != claim.namespace and not hasPrefix(claim.path, loser.path) {
                const event = "Another namespace's rule takes some requests"
                PublishLoss(loser, claim, Obstacle{by: claim.namespace, event: event})
              }
            }
            if plain {
              return
            }
          }
        }

        // Within a namespace, equal matches are usual, because priorities or entry points tell them apart.
        var reportDuplicate = func(object KubeObject, winner RequestClaim) {
          const format = "A route of another namespace already serves %q. Remove one of the two."
          message := sprintf(format, winner.host + winner.path)
          areIngresses := object.kind == "Ingress" and winner.owner.kind == "Ingress"
          if areIngresses and extraContext.denyDuplicateIngresses and renderSubject.mode == "admission" {
            fail(message)
          }
          recordEvent(object, "RouteConflict", message)
        }

        // The ingress library reports the duplicates within its own maps.
        var isInPathMaps = func(claim RequestClaim) bool {
          meta := claim.owner.metadata
          _, hasRules := shared.Select("route-inputs", "traefik-ages", meta.namespace + " " + claim.host)
          return claim.owner.kind == "Ingress" and not hasRules
        }

        // Reports each match of the object that another namespace has too, or that takes requests from its prefix.
        var CheckRuleClaims = func(object KubeObject) {
          for key in shared.SelectValues("routes", "claim-keys/" + OwnerID(object.kind, object)) {
            winner := SelectClaim(key)
            if winner.namespace == object.metadata.namespace {
              reportTakenPrefix(winner)
            } else if not isInPathMaps(winner) or not isInPathMaps(RequestClaim{owner: object, host: winner.host}) {
              reportDuplicate(object, winner)
            }
          }
        }
      %%}

  features-610-traefik-shared-hosts:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {%- if templateSnippets contains "shared-ingress-hosts" -%}
          {{- Sources("IngressRoutes", "IngressRouteTCPs", "TLSStores") -}}
        {%- else -%}
          {}
        {%- end -%}
      group: shared-hosts
      consumes: [routes]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: '{{- render "shared-ingress-hosts" default "" -}}'
