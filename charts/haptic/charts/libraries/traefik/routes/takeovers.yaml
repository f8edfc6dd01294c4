# Connects Traefik's routes to base/route/claims.yaml and to the shared address. Traefik's kinds get no status.
templateSnippets:
  status-patches-800-traefik:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("IngressRoutes", "IngressRouteTCPs") -}}
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent]
    template: |
      {%- import "ingress-conflicts" for ReportConflict -%}
      {%- import "util-handshake-sources" for PublishHandshakeSources -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-takeovers" for CheckClaims -%}
      {%%-
        var object any = item
        owner := OwnerID(object.kind, object)
        certificates, _ := shared.Select("routes", "traefik-certificate-claims", owner)
        for claim in toSlice(certificates) {
          if winner, _ := shared.Select("routes", claim.cell, claim.key); winner != claim.line {
            ReportConflict(object, claim, winner)
          }
        }
        for key in shared.SelectValues("routes", "claim-keys/" + owner) {
          winner, _ := shared.Select("routes", "request-claims", key)
          if winner.namespace != object.metadata.namespace {
            const format = "An older route of another namespace already serves %q. Remove one of the two."
            recordEvent(object, "RouteConflict", sprintf(format, tostring(winner.host) + winner.path))
          }
        }
        for claim in CheckClaims(object) | filter(each => each.host) | unique_by("host") {
          PublishHandshakeSources(claim)
        }
      -%%}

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
