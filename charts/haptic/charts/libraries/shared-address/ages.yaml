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
        const mapName = "shared-reservations.map"
        keepAge := func(key string, age string) {
          MapEntry(mapName, key, age, key + " " + age)
        }
        ownKeys := []string{}
        for claim in claims | filter(each => each.isShared and not regex_search(each.host, `\s`)) {
          key := claim.scope + "|" + claim.host + "|" + item.metadata.namespace
          if recorded := previousMapValue(mapName, key); recorded != "" and recorded < tostring(claim.age) {
            claim["age"] = recorded
          }
          keepAge(key, claim.age)
          ownKeys = append(ownKeys, key)
        }
        if not hasSuffix(tostring(item.kind), "Route") {
          return
        }
        routeKey := item.kind + "/" + item.metadata.namespace + "/" + item.metadata.name
        // A route without a listener has no claims, so it repeats its last ones.
        if not claims {
          lastKeys := split(previousMapValue(mapName, routeKey), " ")
          ownKeys = lastKeys | filter(key => previousMapValue(mapName, key) != "")
          for key in ownKeys {
            keepAge(key, previousMapValue(mapName, key))
          }
        }
        if ownKeys {
          MapEntry(mapName, routeKey, join(ownKeys, " "), routeKey)
        }
      -%%}

  global-settings-511-shared-reservations:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        if extraContext.reserveHosts {
          const mapName = "shared-reservations.map"
          ofIngresses := incremental_ranked_text_fragment("route-inputs", mapName)
          planRegistry.MapFields(mapName, map[string]any{"plain": true})
          ofRoutes := incremental_ranked_text_fragment("gateway-reservations", mapName)
          RegisterMap(mapName, ofIngresses + ofRoutes, false)
        }
      -%%}
