# Turns one rule of a route, on one listener, into an entry of the route model.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-rules:
    template: |
      {%- import "util-acme" for IsChallengeRule -%}
      {%- import "util-gateway" for ObjectKey, Problem -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for ErrorBackend, IsStreamRoute -%}
      {%- import "util-gateway-claims" for RouteRank -%}
      {%- import "util-gateway-filters" for RuleAction -%}
      {%- import "util-gateway-hostname-precedence" for KeyHostname -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-matches" for Match, PublishMatch -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-request-claims" for ClaimRequests -%}
      {%- import "util-gateway-route-options" -%}
      {%- import "util-gateway-rule-session" for AddSession -%}
      {%- import "util-gateway-validate" for PolicyReference, RuleError -%}
      {%- import "util-route" for EncodeSharedRoute, Route -%}
      {%- import "util-route-draft" for ReadView, RouteDraft, WriteRuleView -%}
      {%- import "util-route-records" for RouteView -%}
      {%- import "util-sign-in-hosts" for PublishSignInHosts -%}
      {%%
        const maxEncodedLength = 200000

        var isGuard = func(routeFilter RouteFilter) bool {
          return routeFilter["type"] == "ExternalAuth"
        }

        // Names a rule in access logs and metrics, such as httproute/shop/web/0.
        var RuleID = func(route RouteObject, position int) string {
          return toLower(ObjectKey(route)) + "/" + position
        }

        // The rule's guards and settings, without its backends. Each gateway-route-* snippet sees the route's `object`,
        // its `attachment`, the `rule` and the `options`, and changes `route`, which base/route/draft.yaml describes.
        var DraftOf = func(attachment Attachment, id string, rule RouteRule, options RouteOptions) RouteDraft {
          name, invalid := PolicyReference(rule)
          initial := RouteDraft{ID: id, PolicyName: name, Invalid: invalid, IsChallenge: IsChallengeRule(rule)}
          if name != "" {
            initial.Invalid = "the HAProxyRoutePolicy " + toJSON(name) + " does not exist"
            initial.Unresolved = Problem("PolicyNotFound", initial.Invalid)
          }
          if guards := rule.filters | filter(each => isGuard(each)); guards and RuleError(rule) == "" {
            initial.FilterGuards = RuleAction(attachment, RouteRule{filters: guards}, "").Steps
          }
          object, route := attachment.Route, RouteView{}
          WriteRuleView(route, initial)
          _ = render_glob "gateway-route-*" inherit_context
          result := ReadView(route)
          // A missing dependency leaves the route accepted, or DNS controllers would delete its records.
          if result.Unresolved {
            options.unresolved = result.Unresolved
          } else if result.Closed {
            options.closed = true
          }
          if steps := result.FirstSteps + result.Steps; steps contains "sign_in," {
            PublishSignInHosts(attachment.Hostnames, steps, RouteRank(object))
          }
          return result
        }

        // Changes and returns `rule`, which must be a copy.
        var WithSession = func(route RouteObject, position int, rule RouteRule) RouteRule {
          AddSession(route, position, rule)
          return rule
        }

        // The backend and all steps for the requests of `match`. The second result is false if the rule is too large.
        var TranslateRule = func(
          attachment Attachment, id string, rule RouteRule, draft RouteDraft, match *Match,
        ) (Route, bool) {
          if draft.Closed or draft.Invalid {
            return Route{ID: id, Backend: "service_unavailable"}, true
          }
          if draft.BackendSettings {
            rule = merge(rule, RouteRule{backendSettings: draft.BackendSettings})
          }
          if rule.filters | filter(each => isGuard(each)) {
            // The draft has their steps.
            rule = merge(rule, RouteRule{filters: rule.filters | reject(each => isGuard(each))})
          }
          action := RuleAction(attachment, rule, match.Path)
          if len(draft.FilterGuards) + len(action.Steps) + len(match.Conditions) > maxEncodedLength {
            return Route{ID: id, Backend: ErrorBackend(attachment.Route)}, false
          }
          steps := draft.FirstSteps + action.CORS + draft.Steps + draft.FilterGuards + action.Steps + draft.LastSteps
          return Route{id, action.Backend, draft.Flags, steps}, true
        }

        // Publishes the map entries that send the requests of `match` to the translated rule.
        var PublishTranslated = func(
          attachment Attachment, position int, match *Match, draft RouteDraft, translated Route,
        ) {
          ClaimRequests(attachment, match, translated)
          if IsStreamRoute(attachment.Route) {
            for _, common := range attachment.Hostnames {
              hostname := KeyHostname(attachment.Route, attachment.Listener, common)
              HostEntry(hostname, attachment.Listener.id, EncodeSharedRoute(translated), RouteRank(attachment.Route))
            }
            return
          }
          PublishMatch(attachment, position, match, EncodeSharedRoute(translated))
          // The rule's steps answer these paths themselves.
          for path in draft.Documents {
            translated.Backend = "service_unavailable"
            PublishMatch(attachment, position, &Match{Marker: "=", Path: path}, EncodeSharedRoute(translated))
          }
        }
      %%}
