# Reads the catalog. docs/reference/route-features.md describes its entries.
templateSnippets:
  util-route-features:
    template: |
      {%%
        // An entry is a setting of the catalog, or an annotation with the fields of its setting.
        var FeatureOf = func(entry any) any {
          return extraContext.routeFeatures[tostring(entry.feature)]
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
