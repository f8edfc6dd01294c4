# Adds up the guards of a rule's policies, and places them among the steps of its annotations.
templateSnippets:
  util-add-policy-guards:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-guard-origins" for FromListener, FromRoute, NoteGuardOrigin, WAFGuard -%}
      {%- import "util-policy-context" for PolicyContext -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards, PolicyGuards -%}
      {%- import "util-route-policy-levels" for PolicyLevels, TargetsParent -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%%
        // The check for takeovers needs to know where each guard is attached.
        var noteOrigin = func(levels *PolicyLevels, policy RoutePolicy, built PolicyGuards) {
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
        }

        // Adds the guards of one policy to those of the less specific policies.
        var AddPolicyGuards = func(context *PolicyContext, levels *PolicyLevels, policy RoutePolicy) {
          // The steps are built once for all rules of the route.
          cache, cacheKey := context.Options, "policy " + policy.id
          if isNil(cache[cacheKey]) {
            cache[cacheKey] = []PolicyGuards{BuildPolicyGuards(policy, context.Attachment.Route)}
          }
          built := cache[cacheKey].([]PolicyGuards)[0]
          draft, total := context.Draft, context.Policies
          draft.FirstSteps += built.Addresses
          draft.Closed = draft.Closed or built.Closed
          total.Guards += built.Steps
          total.ConsumerLimits += built.ConsumerLimits
          total.Authenticates = total.Authenticates or HasGuardThat(policy.guards, "authenticates")
          if (policy.guards or policy.waf) and TargetsParent(levels, policy) {
            total.Inherited = append(total.Inherited, policy.id)
          }
          if policy.guards["rate-limit-connections"] {
            total.ConcurrencyLimits++
          }
          if path := policy.document.path; path {
            draft.Documents = append(draft.Documents, path)
          }
          if policy.waf {
            total.WAFs = append(total.WAFs, policy.waf)
          }
          noteOrigin(levels, policy, built)
        }
      %%}

  # Prints the guards after CORS, and before the first annotation that could answer another request.
  # Inherits: routeContext, rulePolicies
  annotation-policy-190-route-policies:
    template: |
      {%- import "util-policy-bypasses" for RejectBypasses -%}
      {%%-
        if rulePolicies.Inherited or rulePolicies.ConcurrencyLimits > 0 {
          RejectBypasses(routeContext, rulePolicies)
        }
        show rulePolicies.Guards
      -%%}

  util-policy-bypasses:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-concurrency-limits" for ConcurrencyCounters -%}
      {%- import "util-route-guards" for RulePolicies -%}
      {%- import "util-route-policy-targets" for ReportClosed -%}
      {%%
        // Rejects the annotations with which a route could bypass the guards of a policy.
        var RejectBypasses = func(context RouteContext, policies *RulePolicies) {
          annotations, s := context.annotations, context.settings
          closeFor := func(setting string, problem string) {
            for id in policies.Inherited {
              ReportClosed(id, annotations.object, "it has the annotation " + annotations.sources[setting].key)
            }
            Invalid(annotations, setting, problem)
          }
          // The header replaces the client's address for all steps.
          if policies.Inherited and s["src-ip-header"] and not annotations.sources["src-ip-header"].layer {
            closeFor("src-ip-header", "an HAProxyRoutePolicy protects the Gateway. Set it on the Gateway instead")
          }
          if policies.ConcurrencyLimits == len(ConcurrencyCounters) and s["rate-limit-connections"] {
            closeFor("rate-limit-connections", "too many policies already limit concurrent requests. Remove one")
          }
        }
      %%}
