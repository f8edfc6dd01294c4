# Reads the catalog. docs/reference/route-features.md describes its entries.
templateSnippets:
  util-route-features:
    template: |
      {%%
        // An entry is a setting of the catalog, or an annotation with the fields of its setting.
        var FeatureOf = func(entry any) any {
          return extraContext.routeFeatures[tostring(entry.feature)]
        }

        // Some settings describe one object's own hosts and paths, so no other object inherits them.
        var IsInherited = func(entry any) bool {
          return fallback(FeatureOf(entry).inherited, true)
        }

        // A user's own annotation without a feature applies wherever its hooks run.
        var AppliesTo = func(entry any, kind string) bool {
          kinds := coalesce(entry.kinds, FeatureOf(entry).kinds)
          return toStringSlice(kinds | fallback([]string{"Ingress", "HTTPRoute", "GRPCRoute"})) contains kind
        }

        // The settings of which one must be present for this one to have an effect, if none is.
        var MissingSettings = func(a any, name string) []string {
          feature := FeatureOf(extraContext.annotationSettings[name])
          wanted := toStringSlice(coalesce(a.sources[name].enabledBy, feature.enabledBy))
          for other in wanted {
            // One that is turned off is deliberate, and a faulty one has its own Event.
            if a.sources[other] or a.settings[other] or toStringSlice(a.reported) contains other {
              return nil
            }
          }
          return wanted
        }

        // The settings of a context that a user has declared.
        var UserSettings = func(a any) map[string]any {
          own := map[string]any{}
          for name in keys(a.settings) {
            entry := coalesce(extraContext.annotationSettings[name], a.sources[name])
            if extraContext.bundledRouteFeatures not contains tostring(entry.feature) {
              own[name] = a.settings[name]
            }
          }
          return own
        }

        // The settings in `s` that turn a guard on.
        var ActiveGuards = func(s any) []string {
          return keys(s) | filter(name => s[name] and extraContext.annotationSettings[name].guard)
        }

        // Whether one of the guards in `s` has a feature with this property, such as "authenticates".
        var HasGuardThat = func(s any, property string) bool {
          for name in ActiveGuards(s) {
            if FeatureOf(extraContext.annotationSettings[name])[property] {
              return true
            }
          }
          return false
        }
      %%}
