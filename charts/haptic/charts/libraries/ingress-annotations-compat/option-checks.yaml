# Reports an option, such as auth-realm, whose main annotation is missing. Defaults are exempt, because they are meant
# for the routes that have the main annotation.
templateSnippets:
  # An option of a login suggests that the route is protected, so without that login the route is closed.
  # Inherits: routeContext, rulePolicies, s
  annotation-policy-010-guard-options:
    template: |
      {%- import "util-option-checks" for CheckGuardOption -%}
      {%- import "util-route-features" for FeatureOf -%}
      {%%-
        catalog := extraContext.annotationSettings
        for name in keys(s) | filter(name => s[name] and FeatureOf(catalog[name]).authenticates) {
          CheckGuardOption(routeContext, name, rulePolicies.Authenticates)
        }
      -%%}

  # Any other option gets a warning. A closed route has a more urgent Event.
  # Inherits: a, routeContext, s
  annotation-policy-990-unused-options:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-option-checks" for ReportUnusedOption -%}
      {%- import "util-route-features" for MissingSettings -%}
      {%%-
        if a.closed or s["host-defaults"] {
          return
        }
        for name in keys(s) | filter(name => s[name] and a.sources[name].setting == name) {
          if a.sources[name].layer {
            continue
          }
          if missing := MissingSettings(a, name); missing {
            ReportUnusedOption(routeContext, name, missing)
          }
        }
      -%%}

  util-option-checks:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-read-annotations" for ReadService -%}
      {%%
        // Those of the `names` that turn on the guard to which the option belongs.
        var guardsFor = func(option Origin, names []string) []string {
          catalog := extraContext.annotationSettings
          return names | filter(name => catalog[name].guard and catalog[name].feature == option.feature)
        }

        // `isProtected`: a policy or filter authenticates the route's clients, so it stays open.
        var CheckGuardOption = func(context RouteContext, name string, isProtected bool) {
          annotations := context.annotations
          var option Origin = extraContext.annotationSettings[name]
          // The guard may come from a Gateway's policy, or from a filter of another rule.
          if option.narrows or option.coversFilters and annotations.kind == "HTTPRoute" {
            return
          }
          origin := annotations.sources[name]
          isDefault := origin.layer or context.settings["host-defaults"]
          if origin.setting != name or isDefault or annotations.closed or guardsFor(option, keys(annotations.sources)) {
            return
          }
          guards := guardsFor(option, keys(extraContext.annotationSettings))
          problem := "it needs a valid annotation for " + join(guards, " or ")
          origin = merge(origin, Origin{security: not isProtected})
          Report(annotations, origin, "InvalidAnnotationValue", problem, isProtected)
        }

        // The option `name` has an effect only with one of the `missing` settings.
        var ReportUnusedOption = func(context RouteContext, name string, missing []string) {
          // Some dialects read the main annotation from the Service.
          if serviceName := context.path.backend.service.name; serviceName {
            ofService := ReadService(context.ingress, serviceName)
            if missing | filter(each => ofService.settings[each]) {
              return
            }
          }
          annotations := context.annotations
          problem := ": it has no effect without an annotation for " + join(missing, " or ") + "."
          message := annotations.sources[name].key + problem + " Add one, or remove it."
          recordEvent(annotations.object, "AnnotationUnused", message)
        }
      %%}
