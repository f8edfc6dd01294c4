# Tells base/route/claimed-guards.yaml whether a route's annotations give it guards of its own, or it inherits them.
templateSnippets:
  # Inherits: a, s
  annotation-policy-980-guard-origins:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-guard-origins" for AnnotationGuards, FromRoute, GuardOrigins, InheritedLists -%}
      {%%-
        for name in keys(s) {
          entry := extraContext.annotationSettings[name]
          isList := entry["type"] == "networks"
          if not (entry.guard or isList) or not s[name] {
            continue
          }
          layer := tostring(a.sources[name].layer)
          switch {
          case hasPrefix(layer, "HAProxyRoutePolicy "):
            // The setting counts as attached where its policy is, unless the route has a guard of its own.
            if origin := GuardOrigins[layer + "!"]; origin and GuardOrigins[AnnotationGuards] != FromRoute {
              GuardOrigins[AnnotationGuards] = origin
            }
          case hasPrefix(layer, "Gateway "):
            // Each route has its own copy of the Gateway's address list, so the copies get a common name.
            if listID := tostring(a.cache[name]); isList and listID and not InheritedLists[listID] {
              InheritedLists[listID] = layer + toJSON(s[name])
            }
          case layer != "extraContext.routeDefaults":
            GuardOrigins[AnnotationGuards] = FromRoute
          }
        }
      -%%}
