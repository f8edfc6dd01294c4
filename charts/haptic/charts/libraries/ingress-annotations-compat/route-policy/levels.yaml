# Finds the policies of a rule. A policy's level is the kind of thing that it is attached to.
requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
templateSnippets:
  util-route-policy-levels:
    template: |
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%%
        // The ids of the policies at each level, oldest first. A policy with several targets can be at several levels.
        type PolicyLevels struct {
          Gateway, ListenerSet, Listener, Route, Rule []string
          // The policy that the rule's ExtensionRef filter names, if any.
          Filter []string
        }

        var LeastSpecificFirst = func(levels *PolicyLevels) [][]string {
          return [][]string{
            levels.Gateway, levels.ListenerSet, levels.Listener, levels.Route, levels.Rule, levels.Filter,
          }
        }

        // Whether the policy targets something that the route attaches to, and so is meant for other routes too.
        var TargetsParent = func(levels *PolicyLevels, policy RoutePolicy) bool {
          id := policy.id
          return levels.Gateway contains id or levels.ListenerSet contains id or levels.Listener contains id
        }

        // Whether the policy targets the route or its rule.
        var TargetsRoute = func(levels *PolicyLevels, policy RoutePolicy) bool {
          return levels.Route contains policy.id or levels.Rule contains policy.id
        }

        // Returns copies, which the rule may change, in the order in which their guards run.
        var LoadPolicies = func(levels *PolicyLevels) []RoutePolicy {
          policies := []RoutePolicy{}
          for id in unique(LeastSpecificFirst(levels) | flat_map(level => level)) {
            if policy, exists := shared.Select("route-inputs", "route-policies", id); exists {
              policies = append(policies, merge(policy, nil))
            }
          }
          return policies
        }
      %%}

  util-find-policy-levels:
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-listener-index" for SelectListeners -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-policy-context" for PolicyContext -%}
      {%- import "util-route-policy-levels" for PolicyLevels -%}
      {%- import "util-route-policy-records" for PolicyTarget -%}
      {%- import "util-route-policy-targets" for MayProtect, TargetingPolicies -%}
      {%%
        // Closes the draft if a guard targets a listener that the ListenerSet lacks.
        var closeIfListenerIsMissing = func(context *PolicyContext, listenerSet string) {
          var targets []PolicyTarget = shared.SelectValues("route-inputs", "route-policies-of/" + listenerSet)
          for target in targets {
            if target.section == "" or target.hasMoved {
              continue
            }
            parent, _ := SelectListeners(listenerSet, ParentRef{sectionName: target.section}, nil)
            if (parent.listeners | map(each => each.name)) contains target.section {
              continue
            }
            if policy, _ := shared.Select("route-inputs", "route-policies", target.id); MayProtect(policy) {
              context.Draft.Closed = true
              const format = "HAProxyRoutePolicy %s protects the listener %q, which is missing."
              const fix = " The ListenerSet returns 503 until a listener's name and the policy's sectionName agree."
              problem := sprintf(format, target.id, target.section)
              recordEvent(context.Attachment.Route, "InvalidRoutePolicy", problem + fix, "error")
            }
          }
        }

        // Also closes the draft if a guard targets a missing rule or listener, since this could be the renamed one.
        var FindLevels = func(context *PolicyContext) *PolicyLevels {
          attachment, object, rule, draft := context.Attachment, context.Attachment.Route, context.Rule, context.Draft
          levels := &PolicyLevels{}
          ofRoute, ofRule := TargetingPolicies(ObjectKey(object), tostring(rule.name))
          levels.Rule = ofRule
          if draft.PolicyName != "" {
            id := object.metadata.namespace + "/" + draft.PolicyName
            levels.Filter = []string{id}
            if _, exists := shared.Select("route-inputs", "route-policies", id); not exists {
              // The policy would open this rule. The lookup keeps it from being rendered ahead of other changes.
              _ = resources.routePolicies.GetSingle(object.metadata.namespace, draft.PolicyName)
            }
            shared.Publish("route-policy-users/" + id, attachment.Gateway.key, attachment.Gateway.key)
          }
          // Policies that are not meant for this rule would keep a certificate authority from its challenge.
          if draft.IsChallenge {
            return levels
          }

          ofParent, ofListener := TargetingPolicies(attachment.Listener.parent, attachment.Listener.name)
          levels.Route = ofRoute
          levels.Listener = ofListener
          isInListenerSet := attachment.Listener.parent != attachment.Gateway.key
          if isInListenerSet {
            // sectionName refers to the target's own listeners, so a Gateway's does not select one of a ListenerSet.
            ofGateway, _ := TargetingPolicies(attachment.Gateway.key, "")
            levels.Gateway = ofGateway
            levels.ListenerSet = ofParent
          } else {
            levels.Gateway = ofParent
          }

          if context.Options.lacksGuardedRule {
            draft.Closed = true
          } else if isInListenerSet {
            closeIfListenerIsMissing(context, attachment.Listener.parent)
          }
          return levels
        }
      %%}
