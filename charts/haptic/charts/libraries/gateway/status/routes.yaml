# Writes status.parents of a route.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-route-status:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" for Parent -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%%
        // The CRDs' limit of status.parents.
        const maxParents = 32

        // What holds for a route on all of its parents.
        type RouteStatus struct {
          // They turn Accepted and ResolvedRefs false.
          Rejected, Unresolved Fault
          // Errors has a message for each invalid rule, and Denials those for which admission rejects the route.
          Errors, Denials, Warnings []string
        }

        var conditionsFor = func(route RouteObject, parent Parent, status *RouteStatus) []any {
          problem := fallback(parent.Rejected, status.Rejected)
          accepted := Condition(route, "Accepted", problem)
          if status.Warnings and not problem {
            accepted = TrueCondition(route, "Accepted", "Accepted", abbreviate(join(status.Warnings, "; "), 1024))
          }
          conditions := []any{accepted, Condition(route, "ResolvedRefs", status.Unresolved)}
          if status.Errors and not problem and len(status.Errors) < len(route.spec.rules) {
            message := abbreviate("Dropped Rule " + join(status.Errors, "; "), 1024)
            conditions = append(conditions, TrueCondition(route, "PartiallyInvalid", "UnsupportedValue", message))
          }
          return conditions
        }

        // Writes an entry for each parent.
        var PatchRouteStatus = func(route RouteObject, parents []Parent, status *RouteStatus) {
          entries := []any{}
          for _, parent := range parents[:min(len(parents), maxParents)] {
            entries = append(entries, map[string]any{
              "parentRef": parent.Ref,
              "controllerName": extraContext.gatewayClass.controllerName,
              "conditions": conditionsFor(route, parent, status),
            })
          }
          PatchStatusEntries(route, "parents", entries)
          // The shared-address library decides later who gets a host, and may then correct these entries.
          attachments := parents | flat_map(parent => parent.Attachments)
          if attachments and not status.Rejected and not (attachments | reject(each => each.Gateway.isShared)) {
            shared.Publish("shared-route-status", ObjectKey(route), entries)
          }
        }
      %%}
