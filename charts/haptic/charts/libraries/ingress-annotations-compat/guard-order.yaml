# The order of a route's guards. Each annotation-policy-* snippet prints steps, which run in the order of the snippets'
# names. It sees the annotations `a`, their settings `s`, and `route`, `rank` and `ingress`, which may also be a route
# of Gateway API. Only an Ingress has a `path`. guards.yaml has the types of `routeGuard` and `rulePolicies`.
templateSnippets:
  # Checks of the client's address and of the request's shape.
  # Inherits: routeGuard
  annotation-policy-200-access:
    template: |
      {%- import "util-route-guards" for RequestGuards -%}
      {{- RequestGuards(routeGuard) -}}

  # Limits that need no identity come before authentication, which they protect.
  # Inherits: routeGuard
  annotation-policy-300-rate-limits:
    template: |
      {%- import "util-route-guards" for CountsConsumers, LimitGuards -%}
      {%%-
        if not CountsConsumers(routeGuard) {
          show LimitGuards(routeGuard)
        }
      -%%}

  # Authentication and the allow list. The annotation-auth-* snippets are the checks that only annotations have.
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
