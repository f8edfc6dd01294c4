# Tells base/route/claimed-guards.yaml whether a route's annotations give it guards of its own, or it inherits them.
templateSnippets:
  # Inherits: a, s
  annotation-policy-980-guard-origins:
    template: |
      {%- import "util-guard-origins" for AnnotationGuards, FromRoute, GuardOrigins, InheritedLists -%}
      {%%-
        for name in keys(s) {
          entry := extraContext.annotationSettings[name]
          isList := entry["type"] == "networks"
          if not (entry.guard or isList) or not s[name] {
            continue
          }
          layer := tostring(a.sources[name].layer)
          isFromGateway := hasPrefix(layer, "Gateway ")
          if hasPrefix(layer, "HAProxyRoutePolicy ") {
            if origin := GuardOrigins[layer + "!"]; origin and GuardOrigins[AnnotationGuards] != FromRoute {
              GuardOrigins[AnnotationGuards] = origin
            }
          } else if not isFromGateway and layer != "extraContext.routeDefaults" {
            GuardOrigins[AnnotationGuards] = FromRoute
          } else if id := tostring(a.cache[name]); isFromGateway and isList and id and not InheritedLists[id] {
            InheritedLists[id] = layer + toJSON(s[name])
          }
        }
      -%%}
