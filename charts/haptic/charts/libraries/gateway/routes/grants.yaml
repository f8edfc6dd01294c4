# Checks a route's references to other namespaces against an index of the ReferenceGrants.
# A route depends on the keys of its own references, so another namespace's ReferenceGrant does not render it again.
# Listeners resolve their references before this group runs, with GrantProblem.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-grant-records:
    requires: []
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        type ReferenceGrant record { spec GrantSpec }
        type GrantSpec record { from, to []ObjectRef }
      %%}

  # Publishes a key for each pair of a grant's `from` and `to`.
  route-inputs-505-gateway-grants:
    incremental: {source: referenceGrants, group: route-inputs, effects: [publishValue]}
    template: |
      {%- import "util-gateway" for Group, Reference -%}
      {%- import "util-gateway-grant-records" -%}
      {%- import "util-gateway-grants" for GrantKey -%}
      {%%-
        var grant ReferenceGrant = item
        for from in grant.spec.from | filter(each => each.group == Group) {
          for to in grant.spec.to {
            target := Reference{to.group, to.kind, item.metadata.namespace, to.name}
            shared.Publish("gateway-grants", GrantKey(from.kind, from.namespace, target), true)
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

        // Like GrantProblem, but from the index. A user's copy of GrantProblem still decides.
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

  # Prints "true" if a grant lets an ExternalName or a mirror use the Service. It may name any kind, also Ingress.
  # Inherits: from, to
  service-consent-500-grants:
    template: |
      {%- import "util-gateway-grant-records" -%}
      {%%-
        var grants []ReferenceGrant = toSlice(resources.referenceGrants.Fetch(to.Namespace))
        for grant in grants {
          sources := grant.spec.from | filter(each => each.group == from.Group and each.kind == from.Kind)
          sources = sources | filter(each => each.namespace == from.Namespace)
          targets := grant.spec.to | filter(each => each.group == "" and each.kind == "Service")
          targets = targets | filter(each => not each.name or each.name == to.Name)
          if sources and targets {
            show "true"
          }
        }
      -%%}
