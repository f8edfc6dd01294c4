# Tells Ingresses and routes which of their hosts they do not serve, and why.
# Admission denies an Ingress for another namespace's host. If age decided, it also denies the route, because an
# object's age does not tell when it gained a host.
templateSnippets:
  status-patches-600-shared-ingresses:
    requires: [ingresses]
    incremental: {source: ingresses, consumes: [routes, shared-hosts], effects: [recordEvent]}
    template: |
      {%- import "util-shared-claims" for IngressKey -%}
      {%- import "util-shared-types" -%}
      {%%-
        for _, host := range shared.SelectValues("routes", "shared-hosts/" + IngressKey(item)) {
          outcome, found := OutcomeOf(host)
          if outcome.displaced contains item.metadata.namespace {
            message := sprintf("A Gateway serves the host %q for another namespace. Use another host.", host)
            if renderMode == "admission" {
              fail(message)
            }
            recordEvent(item, "HostReserved", message)
          } else if found and not outcome.obstacle and not outcome.isStopped {
            const format = "A Gateway serves the host %q, so its rules here get no requests. You can delete them."
            recordEvent(item, "HostHandedOver", sprintf(format, host))
          }
        }
      -%%}

  status-patches-601-shared-http-routes:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    incremental: {source: httpRoutes, consumes: [routes, shared-hosts], effects: [recordEvent, statusPatch]}
    template: &report |
      {%- import "util-shared-route-events" for ReportRouteHosts -%}
      {%- ReportRouteHosts(item) -%}

  status-patches-602-shared-grpc-routes:
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental: {source: grpcRoutes, consumes: [routes, shared-hosts], effects: [recordEvent, statusPatch]}
    template: *report

  util-shared-route-events:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Condition, ObjectKey, Problem -%}
      {%- import "util-gateway-records" for RouteObject -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-shared-claims" for HandedOverHosts, HandOverAnnotation -%}
      {%- import "util-shared-serving-outcome" for ServingOutcome -%}
      {%- import "util-shared-types" -%}
      {%%
        // Reports and returns the route's hosts that nothing serves.
        var reportStoppedHosts = func(route RouteObject) []string {
          stopped := []string{}
          for _, host := range shared.SelectValues("routes", "shared-detached-hosts/" + ObjectKey(route)) {
            if outcome, _ := OutcomeOf(host); outcome.isStopped {
              const format = "The host %q answers 404, because no listener accepts its routes. See this route's status."
              recordEvent(route, "HostStopped", sprintf(format, host))
              stopped = append(stopped, host)
            }
          }
          return stopped
        }

        // For a host in the hand-over annotation that the route does not claim.
        var reportUnclaimedHost = func(route RouteObject, host string) {
          format := "%s lists %q, which is no host of this route on the shared address. List its hostnames."
          if route.spec.hostnames contains host {
            format = "%s lists %q, but no listener on the shared address accepts the route for it. See its status."
          }
          recordEvent(route, "HandOverPending", sprintf(format, HandOverAnnotation, abbreviate(host, 253)))
        }

        // Reports why the route does not serve a host that it claims. Returns the message if another Gateway has the
        // host, and otherwise "". `isListed`: the route's hand-over annotation has the host.
        var reportClaimedHost = func(route RouteObject, host string, isListed bool) string {
          outcome, _ := OutcomeOf(host)
          // A dry run must not reveal the objects of other namespaces.
          gateway, obstacle := "another Gateway", "it is not ready. See this route's Events"
          if renderMode != "admission" {
            gateway, obstacle = outcome.gateway, outcome.obstacle
          }
          key := join_key(" ", ObjectKey(route), outcome.gateway, host)
          if _, isAttached := shared.Select("routes", "shared-attachments", key); not isAttached {
            message := sprintf("The host %q belongs to %s. Attach this route to that Gateway.", host, gateway)
            recordEvent(route, "HostReserved", message)
            return message
          }
          if outcome.obstacle and isListed {
            recordEvent(route, "HandOverPending", sprintf("Ingresses keep the host %q, because %s.", host, obstacle))
          } else if outcome.obstacle and host != "" {
            if serving := ServingOutcome(host); serving.obstacle or serving.gateway != outcome.gateway {
              const format = "Ingresses serve the host %q until their namespace lists it in a route's annotation %s."
              recordEvent(route, "HostServedByIngress", sprintf(format, host, HandOverAnnotation))
            }
          } else if outcome.displaced and not outcome.isKept and renderMode == "admission" {
            fail(sprintf("An Ingress of another namespace has the host %q. Its owner must hand it over.", host))
          }
          return ""
        }

        // Adds the condition Programmed: False for each of the route's parents.
        var markUnserved = func(route RouteObject, message string) {
          entries, found := shared.Select("routes", "shared-route-status", ObjectKey(route))
          if not found {
            return
          }
          unserved, marked := Condition(route, "Programmed", Problem("HostReserved", message)), []any{}
          for entry in toSlice(entries) {
            conditions := append([]any{}, toSlice(entry.conditions)...)
            marked = append(marked, merge(entry, map[string]any{"conditions": append(conditions, unserved)}))
          }
          PatchStatusEntries(route, "parents", marked)
        }

        var ReportRouteHosts = func(route RouteObject) {
          hosts := toStringSlice(shared.SelectValues("routes", "shared-hosts/" + ObjectKey(route)))
          stopped := reportStoppedHosts(route)
          listed := HandedOverHosts(route) | reject(each => stopped contains each)
          for host in listed | reject(each => hosts contains each) {
            reportUnclaimedHost(route, host)
          }
          losses := []string{}
          for host in hosts {
            // A route without hostnames still applies to its own Gateway's hosts.
            if loss := reportClaimedHost(route, host, listed contains host); loss != "" and host != "" {
              losses = append(losses, loss)
            }
          }
          if losses and len(losses) == len(hosts) {
            markUnserved(route, losses[0])
          }
        }
      %%}
