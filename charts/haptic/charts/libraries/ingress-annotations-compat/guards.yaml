# Builds guards from settings, whether annotations or a policy gave them. A feature prints its steps in a snippet of one
# of these stages, which sees `guard` and its settings `s`:
#   route-guard-request-*  checks of the client's address and of the request's shape
#   route-guard-limit-*    limits; they run before authentication, unless they count by consumer
#   route-guard-auth-*     ways to authenticate, of which all or one must pass
templateSnippets:
  util-waf-records:
    template: |
      {%%
        // A WAF policy that a route asks for. `source` names its HAProxyRoutePolicy, and is absent for annotations.
        type WAFChoice record { name, source string; detects bool }
      %%}

  util-route-guards:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-route-filters" for StepsAdvice, StepsPattern -%}
      {%- import "util-waf-records" for WAFChoice -%}
      {%%
        type Guard struct {
          Settings map[string]any
          // For the helpers that report problems and read Secrets.
          Context Annotations
          // The namespace whose budgets the guards use, and the AgeRank of the route's object.
          Namespace, Rank string
          // NAMESPACE/NAME of a policy, whose routes share its limits.
          Scope string
          // The path of the OAuth resource metadata.
          MetadataPath string
          // A guard of the route identifies the consumer.
          HasConsumer bool
        }

        // Each of these three returns the steps of its stage.
        var RequestGuards = func(guard Guard) string {
          s := guard.Settings
          return join_tokens(render_glob "route-guard-request-*" inherit_context, StepsPattern, StepsAdvice)
        }

        var LimitGuards = func(guard Guard) string {
          s := guard.Settings
          return join_tokens(render_glob "route-guard-limit-*" inherit_context, StepsPattern, StepsAdvice)
        }

        var AuthenticationChecks = func(guard Guard) string {
          s := guard.Settings
          return join_tokens(render_glob "route-guard-auth-*" inherit_context, StepsPattern, StepsAdvice)
        }

        var CountsConsumers = func(guard Guard) bool {
          s := guard.Settings
          return s["rate-limit-key"] == "consumer"
        }

        // What the HAProxyRoutePolicies of a rule add to its annotations.
        type RulePolicies struct {
          Guards string
          // Limits by consumer, which follow the last authentication.
          ConsumerLimits string
          Authenticates, HasConsumer bool
          ConcurrencyLimits int
          // Whether the rule has timeouts.request.
          HasDeadline bool
          // The ids of the policies that guard the whole Gateway or listener.
          Inherited []string
          WAFs []WAFChoice
          // They replace those of annotations.
          Settings, Sources map[string]any
        }
      %%}

  util-route-authorization:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Networks -%}
      {%- import "util-route-access" for AllowStep, AuthorizeStep -%}
      {%%
        // Combines the checks with the allow list. The steps are contiguous, so no hook's check joins them.
        var Authorize = func(context Annotations, s map[string]any, checks string) string {
          if s["allowlist-source-range"] {
            checks = AllowStep(Networks(context, "allowlist-source-range")) + checks
          }
          if checks == "" {
            return ""
          }
          if s.satisfy == "any" {
            // The first step runs the checks of earlier hooks, which must not become alternatives.
            return AuthorizeStep("all") + checks + AuthorizeStep("any")
          }
          return checks + AuthorizeStep("all")
        }
      %%}
