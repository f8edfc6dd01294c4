# A route depends on the keys of its own references, so another namespace's ReferenceGrant does not render it again.
# Listeners resolve their references before this group runs, with GrantProblem.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  route-inputs-505-gateway-grants:
    incremental: {source: referenceGrants, group: route-inputs, effects: [publishValue]}
    template: |
      {%- import "util-gateway" for Group, Reference -%}
      {%- import "util-gateway-grants" for GrantKey -%}
      {%%-
        var grant any = item
        for from in toSlice(grant.spec.from) | filter(each => each.group == Group) {
          for to in toSlice(grant.spec.to) {
            target := Reference{tostring(to.group), tostring(to.kind), grant.metadata.namespace, tostring(to.name)}
            shared.Publish("gateway-grants", GrantKey(tostring(from.kind), tostring(from.namespace), target), true)
          }
        }
      -%%}

  util-gateway-grants:
    template: |
      {%- import "util-gateway" for GrantProblem, Problem, Reference -%}
      {%- import "util-gateway-records" -%}
      {%%
        // A target without a name stands for all objects of its kind.
        var GrantKey = func(kind string, namespace string, to Reference) string {
          return toJSON([]string{kind, namespace, to.Group, to.Kind, to.Namespace, to.Name})
        }

        var RouteGrantProblem = func(route KubeObject, to Reference) Fault {
          if to.Namespace == route.metadata.namespace or replacedSnippets contains "util-gateway" {
            return GrantProblem(route, to)
          }
          for name in []string{to.Name, ""} {
            key := GrantKey(route.kind, route.metadata.namespace, Reference{to.Group, to.Kind, to.Namespace, name})
            if _, isGranted := shared.Select("route-inputs", "gateway-grants", key); isGranted {
              return nil
            }
          }
          problem := "No ReferenceGrant in the namespace " + to.Namespace + " allows the reference to "
          return Problem("RefNotPermitted", problem + to.Kind + " " + to.Name)
        }
      %%}

  # A grant for an ExternalName or a mirror may name any kind of route, also an Ingress.
  # Inherits: from, to
  service-consent-500-grants:
    template: |
      {%%-
        isSource := func(each any) bool {
          return each.group == from.Group and each.kind == from.Kind and each.namespace == from.Namespace
        }
        isTarget := func(each any) bool {
          return tostring(each.group) == "" and each.kind == "Service" and (not each.name or each.name == to.Name)
        }
        for grant in toSlice(resources.referenceGrants.Fetch(to.Namespace)) {
          if toSlice(grant.spec.from) | filter(isSource) and toSlice(grant.spec.to) | filter(isTarget) {
            show "true"
          }
        }
      -%%}
