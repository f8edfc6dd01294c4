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
      {%- import "util-gateway" for Condition, ObjectKey, Problem -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-shared-claims" for HandedOverHosts, HandOverAnnotation -%}
      {%- import "util-shared-serving-outcome" for ServingOutcome -%}
      {%- import "util-shared-types" -%}
      {%%-
        hosts, listed := shared.SelectValues("routes", "shared-hosts/" + ObjectKey(item)), HandedOverHosts(item)
        detached := shared.SelectValues("routes", "shared-detached-hosts/" + ObjectKey(item))
        for _, host := range detached {
          if outcome, _ := OutcomeOf(host); outcome.isStopped {
            const format = "The host %q answers 404, because no listener accepts its routes. See this route's status."
            recordEvent(item, "HostStopped", sprintf(format, host))
            listed = listed | reject(each => each == host)
          }
        }
        for host in listed | reject(each => hosts contains each) {
          format := "%s lists %q, which is no host of this route on the shared address. List its hostnames."
          if toStringSlice(item.spec.hostnames) contains host {
            format = "%s lists %q, but no listener on the shared address accepts the route for it. See its status."
          }
          recordEvent(item, "HandOverPending", sprintf(format, HandOverAnnotation, abbreviate(host, 253)))
        }
        lost := []string{}
        for _, host := range hosts {
          outcome, _ := OutcomeOf(host)
          key := join_key(" ", ObjectKey(item), outcome.gateway, host)
          // A dry run must not reveal the objects of other namespaces.
          gateway, obstacle := "another Gateway", "it is not ready. See this route's Events"
          if renderMode != "admission" {
            gateway, obstacle = outcome.gateway, outcome.obstacle
          }
          if _, isAttached := shared.Select("routes", "shared-attachments", key); not isAttached {
            const format = "The host %q belongs to %s. Attach this route to that Gateway."
            recordEvent(item, "HostReserved", sprintf(format, host, gateway))
            // A route without hostnames still applies to its own Gateway's hosts.
            if host != "" {
              lost = append(lost, sprintf(format, host, gateway))
            }
          } else if outcome.obstacle and listed contains tostring(host) {
            recordEvent(item, "HandOverPending", sprintf("Ingresses keep the host %q, because %s.", host, obstacle))
          } else if outcome.obstacle and host != "" {
            if serving := ServingOutcome(host); serving.obstacle or serving.gateway != outcome.gateway {
              const format = "Ingresses serve the host %q until their namespace lists it in a route's annotation %s."
              recordEvent(item, "HostServedByIngress", sprintf(format, host, HandOverAnnotation))
            }
          } else if outcome.displaced and not outcome.isKept and renderMode == "admission" {
            fail(sprintf("An Ingress of another namespace has the host %q. Its owner must hand it over.", host))
          }
        }
        if lost and len(lost) == len(hosts) {
          if entries, found := shared.Select("routes", "shared-route-status", ObjectKey(item)); found {
            unserved := Condition(item, "Programmed", Problem("HostReserved", lost[0]))
            PatchStatusEntries(item, "parents", toSlice(entries) | map(func(entry any) any {
              conditions := append([]any{}, toSlice(entry.conditions)...)
              return merge(entry, map[string]any{"conditions": append(conditions, unserved)})
            }))
          }
        }
      -%%}

  status-patches-602-shared-grpc-routes:
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental: {source: grpcRoutes, consumes: [routes, shared-hosts], effects: [recordEvent, statusPatch]}
    template: *report
