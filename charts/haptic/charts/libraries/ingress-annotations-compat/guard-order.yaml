# Each annotation-policy-* snippet prints steps of the route model, which run in this order. It sees the context `a`,
# its settings `s`, and `route`, `rank` and `ingress`, which may also be a Gateway API route. Only an Ingress has a
# `path`. The bundled ones also use `routeGuard` and `rulePolicies`, whose types are in guards.yaml.
templateSnippets:
  # An option such as auth-realm suggests that the route is protected. A default is meant for the routes that are.
  # Inherits: a, rulePolicies, s
  annotation-policy-010-guard-options:
    template: |
      {%- import "util-annotations" for Report -%}
      {%- import "util-route-features" for FeatureOf -%}
      {%%-
        catalog := extraContext.annotationSettings
        guardsOf := func(feature any, among any) []string {
          return keys(among) | filter(name => catalog[name].guard and catalog[name].feature == feature)
        }
        for name in keys(s) | filter(name => s[name] and FeatureOf(catalog[name]).authenticates) {
          // Another rule of the route may have the filter.
          if catalog[name].narrows or catalog[name].coversFilters and a.kind == "HTTPRoute" {
            continue
          }
          origin, feature := a.sources[name], catalog[name].feature
          isDefault := origin.layer or s["host-defaults"]
          if origin.setting == name and not isDefault and not a.closed and not guardsOf(feature, a.sources) {
            problem := "it needs a valid annotation for " + join(guardsOf(feature, catalog), " or ")
            isProtected := rulePolicies.Authenticates
            origin = merge(origin, map[string]any{"security": not isProtected})
            Report(a, origin, "InvalidAnnotationValue", problem, isProtected)
          }
        }
      -%%}

  # Inherits: routeGuard
  annotation-policy-200-access:
    template: |
      {%- import "util-route-guards" for RequestGuards -%}
      {{- RequestGuards(routeGuard) -}}

  # Inherits: routeGuard
  annotation-policy-300-rate-limits:
    template: |
      {%- import "util-route-guards" for CountsConsumers, LimitGuards -%}
      {%%-
        if not CountsConsumers(routeGuard) {
          show LimitGuards(routeGuard)
        }
      -%%}

  # The annotation-auth-* snippets are the ways to authenticate that only annotations have.
  # Inherits: a, path, route, routeContext, routeGuard, s
  annotation-policy-400-authorization:
    template: |
      {%- import "util-annotation-challenges" for ServesOnlyChallenges -%}
      {%- import "util-route-authorization" for Authorize -%}
      {%- import "util-route-filters" for StepsAdvice, StepsPattern -%}
      {%- import "util-route-guards" for AuthenticationChecks -%}
      {%%-
        checks := tostring(route.addressCheck)
        if not ServesOnlyChallenges(path, s) {
          checks += AuthenticationChecks(routeGuard)
          checks += join_tokens(render_glob "annotation-auth-*" inherit_context, StepsPattern, StepsAdvice)
        }
        show Authorize(routeGuard.Context, s, checks)
      -%%}

  # The consumer is known only after authentication.
  # Inherits: routeGuard, rulePolicies
  annotation-policy-420-consumer-limits:
    template: |
      {%- import "util-route-guards" for CountsConsumers, LimitGuards -%}
      {%%-
        show rulePolicies.ConsumerLimits
        if CountsConsumers(routeGuard) {
          show LimitGuards(routeGuard)
        }
      -%%}

  # A rule's ExternalAuth filter, before a redirect or a fixed response can answer.
  # Inherits: route, s
  annotation-policy-430-filter-guards:
    template: |
      {%- import "util-auth-paths" for WithPathAsSent -%}
      {%%-
        if s["auth-path-as-sent"] {
          show WithPathAsSent(tostring(route.filterGuards))
        } else {
          show route.filterGuards
        }
      -%%}

  # A default is meant for the routes that have the main annotation. A closed route has a more urgent Event.
  # Inherits: a, ingress, path, s
  annotation-policy-990-unused-options:
    template: |
      {%- import "util-route-features" for MissingSettings -%}
      {%%-
        if a.closed or s["host-defaults"] {
          return
        }
        for name in keys(s) | filter(name => s[name] and a.sources[name].setting == name) {
          if not a.sources[name].layer and MissingSettings(a, name) {
            _ = render "annotation-unused-option" inherit_context
          }
        }
      -%%}

  # Inherits: a, ingress, name, path
  annotation-unused-option:
    template: |
      {%- import "util-read-annotations" for ReadService -%}
      {%- import "util-route-features" for MissingSettings -%}
      {%%-
        missing := MissingSettings(a, name)
        // Some dialects read the main annotation from the Service.
        if serviceName := path.backend.service.name; serviceName {
          own := ReadService(ingress, serviceName)
          if missing | filter(each => own.settings[each]) {
            return
          }
        }
        problem := ": it has no effect without an annotation for " + join(missing, " or ") + ". Add one, or remove it."
        recordEvent(a.object, "AnnotationUnused", tostring(a.sources[name].key) + problem)
      -%%}

  # Inherits: a, route
  route-authorization-conflict:
    template: |
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%- import "util-route-token-keys" for NeedsBearerHeader -%}
      {%%-
        // An authorize step requires all the checks since the previous one, or with "any" one of them.
        required, checks := []string{}, []string{}
        for step in ReadSteps(route.policy) {
          if NeedsBearerHeader(step) {
            checks = append(checks, "jwt")
          } else if StepDefinition(step.Name).check {
            checks = append(checks, step.Name)
          } else if step.Name == "authorize" {
            if step.Values not contains "any" or len(checks) == 1 {
              required = append(required, checks...)
            }
            checks = []string{}
          }
        }
        if required contains "basic_auth" and required contains "jwt" {
          problem := "Basic authentication and JWT both read the Authorization header, so no request can pass both."
          advice := " Remove one, or set both in one place with satisfy: any."
          recordEvent(a.object, "AuthenticationConflict", problem + advice)
        }
      -%%}
