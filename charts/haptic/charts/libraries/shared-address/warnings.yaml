# Admission warns of an edit that takes requests from routes. base/route/takeovers.yaml covers other namespaces.
templateSnippets:
  # The other API or another Gateway may have the host. The hand-over has its own consent, and its own Events.
  # Inherits: claim, obstacle
  claim-obstacle-100-shared-address:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-shared-serving-outcome" for ServingOutcome -%}
      {%- import "util-shared-types" for AttachedRoutes, OutcomeOf -%}
      {%%-
        if claim.address {
          return
        }
        outcome, found := OutcomeOf(claim.host)
        if claim.server {
          outcome = ServingOutcome(claim.host)
        }
        isServedByItsGateway := claim.server and outcome.gateway == claim.server and not outcome.obstacle
        if not found or isServedByItsGateway {
          return
        }
        if claim.server {
          obstacle["isHidden"] = true
        } else if not outcome.obstacle {
          // The claim is an Ingress's, and a Gateway has the host.
          routes := AttachedRoutes(claim.host)
          obstacle["isHidden"], obstacle["isAgreed"] = true, true
          obstacle["isSilent"] = map_extract(routes, "namespace") contains claim.namespace
        }
      -%%}

  # On the shared HTTPS port, an Ingress's TLS settings can affect the route's host.
  # Inherits: claim
  gateway-served-claim-500-shared-address:
    template: |
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-handshake-sources" for PublishHandshakeSources -%}
      {%%-
        isOnHTTPS := PublicPort(claim.port) == toint(extraContext.publicPorts.https)
        if claim.address == "" and claim.host != "" and isOnHTTPS {
          PublishHandshakeSources(claim)
        }
      -%%}

  # Publishes the names of a route's guards. It comes last, so that it sees the steps of all hooks.
  # Inherits: attachment, object, route
  gateway-route-zzz-shared-guards:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-guard-names" for GuardNames -%}
      {%%-
        if not attachment.Gateway.isShared {
          return
        }
        steps := tostring(route.firstSteps) + tostring(route.policy) + tostring(route.filterGuards)
        for name in GuardNames(steps, toStringSlice(route.flags)) {
          shared.Publish("shared-guards/" + ObjectKey(object), name, name)
        }
      -%%}

  # Warns of an Ingress that takes a host from the routes that served it.
  status-patches-603-shared-displaced-routes:
    requires: [ingresses]
    incremental: {source: ingresses, consumes: [routes, shared-hosts], effects: [recordEvent]}
    template: |
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-shared-claims" for IngressKey -%}
      {%- import "util-shared-record" for ReadRecord -%}
      {%- import "util-shared-types" -%}
      {%%-
        if renderMode != "admission" {
          return
        }
        // A dry run must not reveal the objects of other namespaces.
        describe := func(route RouteClaim) string {
          if route.namespace != item.metadata.namespace {
            return "another namespace's route"
          }
          guards := shared.SelectValues("routes", "shared-guards/" + route.key)
          if not guards {
            return route.key
          }
          return sprintf("%s (%s)", route.key, join(unique(guards), ", "))
        }
        for _, host := range shared.SelectValues("routes", "shared-hosts/" + IngressKey(item)) {
          outcome, found := OutcomeOf(host)
          // The host or wildcard whose routes had the requests. Rules without a host take only from one another.
          names := CoveringHostnames(host) | filter(name => (name or not host) and ReadRecord(name).Server != "")
          if not names or found and not outcome.obstacle {
            continue
          }
          server := ReadRecord(names[0]).Server
          routes := AttachedRoutes(names[0]) | filter(each => each.gateway == server)
          if routes {
            const format = "This Ingress takes the whole host %q. " +
              "These routes and their access checks stop applying: %s."
            recordEvent(item, "RoutesDisplaced", sprintf(format, host, join(unique(routes | map(describe)), ", ")))
          }
        }
      -%%}

  # Warns of an edit to a Gateway or ListenerSet after which hosts lose their listener.
  status-patches-604-shared-gateways:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gateways, consumes: [routes], effects: [recordEvent]}
    template: &stopped |
      {%- import "util-gateway" for ObjectKey -%}
      {%%-
        if renderMode != "admission" {
          return
        }
        if hosts := toStringSlice(shared.SelectValues("routes", "shared-stopped/" + ObjectKey(item))); hosts {
          names := hosts[:min(len(hosts), 20)] | map(host => regexp(`^$`).ReplaceAll(host, "*"))
          const format = "After this edit, routes of these hosts are not served (%d in all): %s."
          recordEvent(item, "HostStopped", sprintf(format, len(hosts), join(names, ", ")))
        }
      -%%}

  status-patches-605-shared-listener-sets:
    requires: [gatewayClasses, gateways, referenceGrants, listenerSets]
    incremental: {source: listenerSets, consumes: [routes], effects: [recordEvent]}
    template: *stopped
