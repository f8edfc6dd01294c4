# With reserveHosts, a namespace's reservation keeps its age while any of its objects makes it, so it survives a rename.
# Only the next render reads shared-reservations.map:
#   SCOPE|HOST|NAMESPACE  the age
#   KIND/NAMESPACE/NAME   a route's keys, which it keeps while it has no listener
templateSnippets:
  # May lower the `age` of the `claims` of `item`, which have a `scope` and a `host`.
  # Inherits: claims
  host-reservation-ages-500-shared-address:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%-
        const name = "shared-reservations.map"
        own := []string{}
        for claim in claims | filter(each => each.isShared and not regex_search(each.host, `\s`)) {
          key := claim.scope + "|" + claim.host + "|" + item.metadata.namespace
          if recorded := previousMapValue(name, key); recorded != "" and recorded < tostring(claim.age) {
            claim["age"] = recorded
          }
          MapEntry(name, key, claim.age, key + " " + claim.age)
          own = append(own, key)
        }
        if not hasSuffix(tostring(item.kind), "Route") {
          return
        }
        route := item.kind + "/" + item.metadata.namespace + "/" + item.metadata.name
        if not claims {
          own = split(previousMapValue(name, route), " ") | filter(key => previousMapValue(name, key) != "")
          for key in own {
            MapEntry(name, key, previousMapValue(name, key), key + " " + previousMapValue(name, key))
          }
        }
        if own {
          MapEntry(name, route, join(own, " "), route)
        }
      -%%}

  global-settings-511-shared-reservations:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        if extraContext.reserveHosts {
          const name = "shared-reservations.map"
          ofIngresses := incremental_ranked_text_fragment("route-inputs", name)
          planRegistry.MapFields(name, map[string]any{"plain": true})
          RegisterMap(name, ofIngresses + incremental_ranked_text_fragment("gateway-reservations", name), false)
        }
      -%%}
