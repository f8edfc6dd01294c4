# Applies the HAProxyRoutePolicies of one rule on one listener:
#
# 1. levels.yaml finds them, from the Gateway's down to the one that the rule's filter names.
# 2. If one is invalid or does not fit the rule (conflicts.yaml), the rule answers 503.
# 3. The guards of all others add up.
# 4. Each other section, such as `cache`, comes from the most specific policy that has it (sections.yaml).
requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
templateSnippets:
  # Writes the result to the context's Draft and Policies.
  # Inherits: policyContext
  rule-policies-500-apply:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-find-policy-levels" for FindLevels -%}
      {%- import "util-gateway" for ObjectKey, Problem -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-policy-conflicts" for FindHTTPConflict, RestrictToStream -%}
      {%- import "util-route-policy-levels" for LoadPolicies, TargetsRoute -%}
      {%- import "util-route-policy-targets" for ReportClosed -%}
      {%%-
        attachment, rule, options := policyContext.Attachment, policyContext.Rule, policyContext.Options
        object, draft, rulePolicies := attachment.Route, policyContext.Draft, policyContext.Policies
        a, annotations := policyContext.Annotations, policyContext.Annotations.settings
        levels := FindLevels(policyContext)
        policies := LoadPolicies(levels)

        // One policy may limit the consumers that another policy or an annotation identifies.
        hasConsumer := HasGuardThat(annotations, "identifiesConsumer")
        for policy in policies {
          hasConsumer = hasConsumer or HasGuardThat(policy.guards, "identifiesConsumer")
        }

        // Why the rule cannot have the policy, or "".
        findProblem := func(policy map[string]any) string {
          if policy.problem and not policy.isWaiting {
            return tostring(policy.problem.message)
          }
          if IsStreamRoute(object) {
            return RestrictToStream(policy, object, levels, policies)
          }
          return FindHTTPConflict(policy, object, levels, hasConsumer, rulePolicies.ConcurrencyLimits)
        }

        // For the route's status: the first missing reference, and the problem of a policy that targets this rule.
        var firstUnresolved any
        ruleProblem := ""

        failClosed := func(policy map[string]any, cause string) {
          problem := "HAProxyRoutePolicy " + policy.id + ": " + cause
          isFromFilter := levels.Filter contains policy.id
          isOwnProblem := policy.problem and cause == policy.problem.message
          // An invalid policy reports itself. A valid one learns only here that it does not fit.
          if not isOwnProblem {
            ReportClosed(policy.id, object, cause)
            // Admission then denies the policy. A Gateway's is exempt, or any tenant's route could block it.
            if isFromFilter or TargetsRoute(levels, policy) {
              shared.Publish("route-policy-conflicts/" + policy.id, ObjectKey(object), problem)
            }
          }
          if policy.unresolved and not firstUnresolved {
            firstUnresolved = Problem(policy.unresolved.reason, problem)
          }
          mayWait := isFromFilter and isOwnProblem and policy.isWaiting and renderSubject.mode == "admission"
          if mayWait and (isNil(renderSubject.stored) or toJSON(renderSubject.stored.spec) == toJSON(object.spec)) {
            // The missing object may be applied next, so a new route only gets a warning. An edit could close one
            // that works.
            draft.Closed, draft.Invalid, draft.Unresolved = true, "", nil
          } else if isFromFilter {
            draft.Invalid = problem
            draft.Unresolved = policy.unresolved
          } else if levels.Rule contains policy.id {
            ruleProblem = problem
            recordEvent(object, "InvalidRoutePolicy", problem + ". The rule " + rule.name + " returns 503.", "error")
          } else {
            draft.Closed = true
            recordEvent(object, "InvalidRoutePolicy", problem + ". The route returns 503.", "error")
          }
        }

        applied := map[string]any{}
        for policy in policies {
          if cause := findProblem(policy); cause != "" {
            failClosed(policy, cause)
            continue
          }
          // The sections of a waiting policy count too. Governance rules must judge them before the rule opens.
          applied[policy.id] = policy
          if policy.isWaiting {
            failClosed(policy, policy.problem.message)
            continue
          }
          _ = render "route-policy-add-guards" inherit_context
          // A rule whose filter names a policy is invalid until that policy is applied.
          if levels.Filter contains policy.id {
            draft.Invalid = ""
            draft.Unresolved = nil
          }
        }

        draft.Unresolved = fallback(draft.Unresolved, firstUnresolved)
        // An invalid rule leaves its route accepted. But admission would deny the route, which cannot fix the policy.
        if ruleProblem != "" and renderSubject.mode == "admission" {
          draft.Closed = true
        } else if draft.Invalid == "" {
          draft.Invalid = ruleProblem
        }
        _ = render "route-policy-apply-sections" inherit_context
      -%%}

  # Adds the guards of one `policy` to those of the less specific policies.
  # Inherits: draft, hasConsumer, levels, object, options, policy, rulePolicies
  route-policy-add-guards:
    template: |
      {%- import "util-guard-origins" for FromListener, FromRoute, NoteGuardOrigin, WAFGuard -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards, PolicyGuards -%}
      {%- import "util-route-policy-levels" for TargetsParent -%}
      {%%-
        // All rules of the route share `options`, so the steps are built once.
        cacheKey := "policy " + policy.id
        if isNil(options[cacheKey]) {
          options[cacheKey] = []PolicyGuards{BuildPolicyGuards(policy, object)}
        }
        built := options[cacheKey].([]PolicyGuards)[0]
        draft.FirstSteps += built.Addresses
        draft.Closed = draft.Closed or built.Closed
        rulePolicies.Guards += built.Steps
        rulePolicies.ConsumerLimits += built.ConsumerLimits
        rulePolicies.Authenticates = rulePolicies.Authenticates or HasGuardThat(policy.guards, "authenticates")
        rulePolicies.HasConsumer = hasConsumer
        if (policy.guards or policy.waf) and TargetsParent(levels, policy) {
          rulePolicies.Inherited = append(rulePolicies.Inherited, policy.id)
        }
        if policy.guards["rate-limit-connections"] {
          rulePolicies.ConcurrencyLimits++
        }
        if path := policy.document.path; path {
          draft.Documents = append(draft.Documents, path)
        }
        if policy.waf {
          rulePolicies.WAFs = append(rulePolicies.WAFs, policy.waf)
        }

        // The check for takeovers needs to know where each guard is attached.
        // A fixed response becomes a step later, from a setting that has the policy as its layer.
        steps := "HAProxyRoutePolicy " + policy.id + "!" + built.Addresses + built.Steps + built.ConsumerLimits
        if policy.waf {
          steps += WAFGuard
        }
        if not TargetsParent(levels, policy) {
          NoteGuardOrigin(steps, FromRoute)
        } else if levels.Gateway not contains policy.id {
          NoteGuardOrigin(steps, FromListener)
        }
      -%%}
