# Applies the HAProxyRoutePolicies of one rule on one listener:
#
# 1. levels.yaml finds them, from the Gateway's down to the one that the rule's filter names.
# 2. If one is invalid or does not fit the rule (conflicts.yaml), the rule answers 503.
# 3. The guards of all others add up (rule-guards.yaml).
# 4. Each other section, such as `cache`, comes from the most specific policy that has it (sections.yaml).
requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
templateSnippets:
  # Writes the result to the context's Draft and Policies.
  # Inherits: policyContext
  rule-policies-500-apply:
    template: |
      {%- import "util-apply-policies" for ApplyPolicies -%}
      {%- ApplyPolicies(policyContext) -%}

  util-apply-policies:
    template: |
      {%- import "util-add-policy-guards" for AddPolicyGuards -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-apply-policy-sections" for ApplySections -%}
      {%- import "util-find-policy-levels" for FindLevels -%}
      {%- import "util-gateway" for ObjectKey, Problem -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-policy-context" for PolicyContext -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-policy-conflicts" for FindHTTPConflict, RestrictToStream -%}
      {%- import "util-route-policy-levels" for LoadPolicies, PolicyLevels, TargetsRoute -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%- import "util-route-policy-targets" for ReportClosed -%}
      {%%
        // The policies of one rule, while they are applied.
        type ruleState struct {
          Context *PolicyContext
          Levels *PolicyLevels
          Policies []RoutePolicy
          // One policy may limit the consumers that another policy or an annotation identifies.
          HasConsumer bool
          // For the route's status: the first missing reference, and the problem of a policy that targets this rule.
          FirstUnresolved Fault
          RuleProblem string
        }

        // Why the rule cannot have the policy, or "".
        var findProblem = func(state *ruleState, policy RoutePolicy) string {
          route := state.Context.Attachment.Route
          if policy.problem and not policy.isWaiting {
            return policy.problem.message
          }
          if IsStreamRoute(route) {
            return RestrictToStream(policy, route, state.Levels, state.Policies)
          }
          usedCounters := state.Context.Policies.ConcurrencyLimits
          return FindHTTPConflict(policy, route, state.Levels, state.HasConsumer, usedCounters)
        }

        // A missing object may be applied next, so admission only warns of a new route. An edit could close one that
        // works.
        var mayWait = func(route RouteObject) bool {
          stored := renderSubject.stored
          return renderSubject.mode == "admission" and (isNil(stored) or toJSON(stored.spec) == toJSON(route.spec))
        }

        // Makes the rule answer 503, and reports that in the way that fits the policy's level.
        var failClosed = func(state *ruleState, policy RoutePolicy, cause string) {
          route, draft, levels := state.Context.Attachment.Route, state.Context.Draft, state.Levels
          problem := "HAProxyRoutePolicy " + policy.id + ": " + cause
          isFromFilter := levels.Filter contains policy.id
          isOwnProblem := policy.problem and cause == policy.problem.message
          // An invalid policy reports itself. A valid one learns only here that it does not fit.
          if not isOwnProblem {
            ReportClosed(policy.id, route, cause)
            // Admission then denies the policy. A Gateway's is exempt, or any tenant's route could block it.
            if isFromFilter or TargetsRoute(levels, policy) {
              shared.Publish("route-policy-conflicts/" + policy.id, ObjectKey(route), problem)
            }
          }
          if policy.unresolved and not state.FirstUnresolved {
            state.FirstUnresolved = Problem(policy.unresolved.reason, problem)
          }
          switch {
          case isFromFilter and isOwnProblem and policy.isWaiting and mayWait(route):
            draft.Closed, draft.Invalid, draft.Unresolved = true, "", nil
          case isFromFilter:
            draft.Invalid, draft.Unresolved = problem, policy.unresolved
          case levels.Rule contains policy.id:
            state.RuleProblem = problem
            effect := ". The rule " + state.Context.Rule.name + " returns 503."
            recordEvent(route, "InvalidRoutePolicy", problem + effect, "error")
          default:
            draft.Closed = true
            recordEvent(route, "InvalidRoutePolicy", problem + ". The route returns 503.", "error")
          }
        }

        // Adds the guards of each usable policy, and returns those policies by id.
        var applyGuards = func(state *ruleState) map[string]RoutePolicy {
          applied, draft := map[string]RoutePolicy{}, state.Context.Draft
          for policy in state.Policies {
            if cause := findProblem(state, policy); cause != "" {
              failClosed(state, policy, cause)
              continue
            }
            // The sections of a waiting policy count too. Governance rules must judge them before the rule opens.
            applied[policy.id] = policy
            if policy.isWaiting {
              failClosed(state, policy, policy.problem.message)
              continue
            }
            AddPolicyGuards(state.Context, state.Levels, policy)
            state.Context.Policies.HasConsumer = state.HasConsumer
            // A rule whose filter names a policy is invalid until that policy is applied.
            if state.Levels.Filter contains policy.id {
              draft.Invalid, draft.Unresolved = "", nil
            }
          }
          return applied
        }

        var ApplyPolicies = func(context *PolicyContext) {
          levels, draft := FindLevels(context), context.Draft
          state := &ruleState{Context: context, Levels: levels, Policies: LoadPolicies(levels)}
          state.HasConsumer = HasGuardThat(context.Annotations.settings, "identifiesConsumer")
          for policy in state.Policies {
            state.HasConsumer = state.HasConsumer or HasGuardThat(policy.guards, "identifiesConsumer")
          }
          applied := applyGuards(state)
          draft.Unresolved = fallback(draft.Unresolved, state.FirstUnresolved)
          // An invalid rule leaves its route accepted. But admission would deny the route, which cannot fix the policy.
          if state.RuleProblem != "" and renderSubject.mode == "admission" {
            draft.Closed = true
          } else if draft.Invalid == "" {
            draft.Invalid = state.RuleProblem
          }
          ApplySections(context, levels, applied)
        }
      %%}
