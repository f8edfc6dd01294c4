# Implements extraContext.reserveHosts for routes. Each listener has its own reservations.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # Asks to reserve each hostname of a route for its namespace. The oldest route gets the reservation.
  route-inputs-560-gateway-http-reservations:
    requires: [httpRoutes]
    incremental:
      bindingsTemplate: '{ {% if extraContext.reserveHosts %}"httpRoutes": {}{% end %} }'
      group: gateway-reservations
      consumes: [gateway-parents]
      effects: [publishValue]
      runsWhenRejected: true
    template: &reserve |
      {%- import "util-gateway-attach" for Parents -%}
      {%- import "util-gateway-hostnames" for IsWildcard -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-reservations" for IsListenersSolver -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-reserve-hosts" for HostClaim, ReserveHosts -%}
      {%%-
        var route RouteObject = item
        claims := []HostClaim{}
        for _, attachment := range Parents(route) | flat_map(parent => parent.Attachments) {
          for hostname in attachment.Hostnames {
            // A route without hostnames does not reserve everything below its listener's wildcard.
            if (route.spec.hostnames or not IsWildcard(hostname)) and not IsListenersSolver(attachment) {
              claims = append(claims, HostClaim{
                scope: attachment.Listener.id, host: hostname, age: AgeRank(route),
                isShared: attachment.Gateway.isShared,
              })
            }
          }
        }
        ReserveHosts(route.metadata.namespace, claims)
      -%%}

  route-inputs-561-gateway-grpc-reservations:
    requires: [grpcRoutes]
    incremental:
      bindingsTemplate: '{ {% if extraContext.reserveHosts %}"grpcRoutes": {}{% end %} }'
      group: gateway-reservations
      consumes: [gateway-parents]
      effects: [publishValue]
      runsWhenRejected: true
    template: *reserve

  route-inputs-562-gateway-tls-reservations:
    requires: [tlsRoutes]
    incremental:
      bindingsTemplate: '{ {% if extraContext.reserveHosts %}"tlsRoutes": {}{% end %} }'
      group: gateway-reservations
      consumes: [gateway-parents]
      effects: [publishValue]
      runsWhenRejected: true
    template: *reserve

  util-gateway-reservations:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames, IsWildcard -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-host-reservation" for IsReservedForOthers -%}
      {%%
        // cert-manager creates its route in the listener's namespace, whichever namespace uses the host.
        var IsListenersSolver = func(attachment Attachment) bool {
          namespace := NamespaceOf(attachment.Listener.parent)
          return attachment.Route.metadata.namespace == namespace and IsSolverRoute(attachment.Route)
        }

        // A ListenerSet without an HTTP listener has its challenges on the Gateway's, if the Gateway allows that.
        var isListenerSetsSolver = func(attachment Attachment, hostname string) bool {
          if IsWildcard(hostname) or not IsSolverRoute(attachment.Route) {
            return false
          }
          namespace, _ := shared.Select("gateway-parents", "https-namespaces", attachment.Gateway.key + " " + hostname)
          return namespace == attachment.Route.metadata.namespace
        }

        // The reservations on the listener for a hostname and for the wildcards that cover it.
        var listenerReservations = func(attachment Attachment, hostname string) []any {
          reservations := []any{}
          for covering in CoveringHostnames(hostname) {
            key := attachment.Listener.id + " " + covering
            reservation, _ := shared.Select("gateway-reservations", "host-reservations", key)
            reservations = append(reservations, reservation)
          }
          if isListenerSetsSolver(attachment, hostname) {
            return reservations[:1]
          }
          return reservations
        }

        // On the shared address, Ingresses reserve hosts too. A hook sets the `namespace` that has the host as `owner`.
        var sharedReservations = func(attachment Attachment, hostname string) []any {
          owner := map[string]any{}
          _ = render_glob "gateway-host-owner-*" inherit_context
          reservations := []any{owner.reservation}
          for name in []string{hostname, regexp(`^[^.]+`).ReplaceAll(hostname, "*")} {
            reservation, _ := shared.Select("route-inputs", "host-reservations", "ingress " + name)
            if owner.namespace != attachment.Route.metadata.namespace or reservation.namespace == owner.namespace {
              reservations = append(reservations, reservation)
            }
          }
          return reservations
        }

        // The attachment without the hostnames that other namespaces have reserved. Each of those is reported.
        var WithoutReservedHosts = func(attachment Attachment) Attachment {
          if not extraContext.reserveHosts or IsListenersSolver(attachment) {
            return attachment
          }
          attachment.Hostnames = attachment.Hostnames | reject(func(hostname string) bool {
            reservations := listenerReservations(attachment, hostname)
            if attachment.Gateway.isShared and hostname != "" {
              reservations = append(reservations, sharedReservations(attachment, hostname)...)
            }
            return IsReservedForOthers(attachment.Route, hostname, reservations)
          })
          return attachment
        }
      %%}
