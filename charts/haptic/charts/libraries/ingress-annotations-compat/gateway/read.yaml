# Reads the annotations of a Gateway API route. Those of its Gateway are its defaults.
requires: [gatewayClasses, gateways, referenceGrants]
templatingSettings:
  extraContext:
    annotations:
      # Patterns of settings that HTTPRoutes and GRPCRoutes take, whatever their `kinds` in the catalog.
      routeSettings: []

templateSnippets:
  util-gateway-annotations:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotations" for Invalid, Report -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route-features" for AppliesTo -%}
      {%- import "util-route-layers" for Layer -%}
      {%%
        // Whether this kind of route can have the setting.
        var isSupported = func(annotations Annotations, setting string) bool {
          for pattern in toStringSlice(extraContext.annotations.routeSettings) {
            if glob_match([]string{setting}, pattern) and not IsStreamRoute(annotations.object) {
              return true
            }
          }
          entry := coalesce(extraContext.annotationSettings[setting], annotations.sources[setting])
          return AppliesTo(entry, annotations.kind)
        }

        var reportUnsupported = func(annotations Annotations, setting string) {
          origin, kind := annotations.sources[setting], annotations.kind
          // Defaults that a route's kind cannot use are meant for other routes.
          if origin.layer == "extraContext.routeDefaults" or origin.layer and not origin.security {
            return
          }
          advice := "Remove it"
          // A policy is no alternative for a setting that this kind of route cannot have at all.
          if origin.field and not IsStreamRoute(annotations.object) and not AppliesTo(origin, "HTTPRoute") {
            advice = "Use spec." + origin.field + " of an HAProxyRoutePolicy"
          }
          problem := "the annotation is not supported on " + kind + "s. " + advice
          if isDerived := origin.setting != setting; isDerived {
            // If a bundled hook has derived the setting, its own annotation is reported.
            if origin.feature {
              return
            }
            isSecurity := origin.security or extraContext.annotationSettings[setting].security
            origin = merge(origin, Origin{key: fallback(origin.key, "A hook"), security: isSecurity})
            problem = "it sets " + setting + ", which is not supported on " + kind + "s"
          }
          Report(annotations, origin, "UnsupportedAnnotation", problem, not origin.security)
        }

        // The annotations of a route, without the settings that its kind cannot take.
        var ReadRouteAnnotations = func(object KubeObject, gateway KubeObject) Annotations {
          source := "Gateway " + gateway.metadata.namespace + "/" + gateway.metadata.name
          layer := Layer{source, gateway.metadata.namespace, to_str_map(gateway.metadata.annotations)}
          annotations := ReadLayers(object.kind, object, layer)
          for setting in keys(annotations.settings) | reject(name => isSupported(annotations, name)) {
            if annotations.settings[setting] {
              reportUnsupported(annotations, setting)
            }
            delete(annotations.settings, setting)
          }
          // The host of the URL is a variable.
          if regex_search(tostring(annotations.settings["auth-url"]), `^[^/]+//\$`) {
            Invalid(annotations, "auth-url", "on a " + object.kind + ", the URL must name the auth service")
          }
          return annotations
        }

        // Returns a copy in which the settings of policies replace those of annotations.
        var WithPolicySettings = func(annotations Annotations, settings any, sources any) Annotations {
          // A route's author knows which responses must not be shared, so a policy only adds to that.
          overrides := merge(settings, nil)
          for name in []string{"cache-key", "cache-exclude-paths", "cache-exclude-content-types"} {
            if overrides[name] and annotations.settings[name] {
              overrides[name] = append(toStringSlice(overrides[name]), toStringSlice(annotations.settings[name])...)
            }
          }
          turnsCacheOff := not fallback(annotations.settings["cache-enable"], true)
          if turnsCacheOff and not annotations.sources["cache-enable"].layer {
            delete(overrides, "cache-enable")
          }
          var combined Annotations = merge(annotations, nil)
          combined.settings = merge(annotations.settings, overrides)
          combined.sources = merge(annotations.sources, sources)
          return combined
        }
      %%}
