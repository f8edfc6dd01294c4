# Answers questions about the catalog. A feature, such as CORS, groups settings, such as cors-max-age. Each file in
# backend/, guards/ and traffic/ declares its own. docs/reference/route-features.md describes the fields.
templateSnippets:
  util-route-features:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%%
        // An entry of extraContext.routeFeatures.
        type Feature record { kinds, enabledBy []string; inherited, authenticates, identifiesConsumer bool }

        // `entry` is a setting of the catalog, or an annotation, which has the fields of its setting.
        var FeatureOf = func(entry Origin) Feature {
          return extraContext.routeFeatures[tostring(entry.feature)]
        }

        // Some settings describe one object's own hosts and paths, so no other object inherits them.
        var IsInherited = func(entry Origin) bool {
          return fallback(FeatureOf(entry).inherited, true)
        }

        // Whether objects of this kind can use the entry. Without a feature, it applies wherever annotation hooks run.
        var AppliesTo = func(entry Origin, kind string) bool {
          kinds := coalesce(entry.kinds, FeatureOf(entry).kinds)
          return toStringSlice(kinds | fallback([]string{"Ingress", "HTTPRoute", "GRPCRoute"})) contains kind
        }

        // The settings that could turn this one on, such as cors-enable for cors-max-age. Nil if one is present.
        var MissingSettings = func(annotations Annotations, name string) []string {
          feature := FeatureOf(extraContext.annotationSettings[name])
          switches := toStringSlice(coalesce(annotations.sources[name].enabledBy, feature.enabledBy))
          for other in switches {
            // One that is turned off is deliberate, and a faulty one has its own Event.
            if annotations.sources[other] or annotations.settings[other] or annotations.reported contains other {
              return nil
            }
          }
          return switches
        }

        // The settings that belong to no bundled feature, because a user has declared them.
        var UserSettings = func(annotations Annotations) map[string]any {
          own := map[string]any{}
          for name in keys(annotations.settings) {
            var entry Origin = coalesce(extraContext.annotationSettings[name], annotations.sources[name])
            if extraContext.bundledRouteFeatures not contains tostring(entry.feature) {
              own[name] = annotations.settings[name]
            }
          }
          return own
        }

        // The names of the settings that turn a guard on.
        var ActiveGuards = func(settings any) []string {
          return keys(settings) | filter(name => settings[name] and extraContext.annotationSettings[name].guard)
        }

        // Whether the feature of an active guard has this property, such as "authenticates".
        var HasGuardThat = func(settings any, property string) bool {
          for name in ActiveGuards(settings) {
            if FeatureOf(extraContext.annotationSettings[name])[property] {
              return true
            }
          }
          return false
        }
      %%}
