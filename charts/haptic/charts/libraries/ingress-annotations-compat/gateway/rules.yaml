# Applies annotations and HAProxyRoutePolicies to each rule of a Gateway API route.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # What the routes of a Gateway need of it: its name and our annotations. Nil if a user's hook may read more.
  route-data-060-gateway-annotations:
    incremental: {mode: function}
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-hook-variables" for MayBeRead -%}
      {%%-
        if MayBeRead("gateway", "layer") {
          return
        }
        var gateway any = resources.gateways.GetSingle(props.namespace, props.name)
        all, annotations := to_str_map(gateway.metadata.annotations), map[string]string{}
        for key in keys(all) | filter(each => AnnotationEntry(each, all)) {
          annotations[key] = all[key]
        }
        shared.Return(map[string]any{"metadata": merge(props, map[string]any{"annotations": annotations})})
      -%%}

  # A rule without annotations, defaults and policies skips all of this.
  # Inherits: attachment, object, options, route, rule
  gateway-route-500-annotations:
    template: |
      {%- import "util-annotate-rule" for AnnotateRule -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-policy-sections" for TargetsOf -%}
      {%%-
        key := split(attachment.Gateway.key, "/")
        namespace, name := key[1], key[2]
        gatewayID := map[string]any{"namespace": namespace, "name": name}
        gateway := shared.Call("route-data-060-gateway-annotations", gatewayID)
        if isNil(gateway) {
          gateway = resources.gateways.GetSingle(namespace, name)
        }
        hasAnnotations := object.metadata.annotations or gateway.metadata.annotations or extraContext.routeDefaults
        parent := attachment.Listener.parent
        isInListenerSet := parent != attachment.Gateway.key
        hasPolicies := route.policyName or options.isTargeted or TargetsOf(parent, attachment.Listener.name) or
          isInListenerSet and TargetsOf(attachment.Gateway.key, "")
        if hasAnnotations or hasPolicies {
          AnnotateRule(attachment, rule, route, options, gateway, hasPolicies)
        }
      -%%}

  util-annotate-rule:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-authorization-conflict" for ReportAuthorizationConflict -%}
      {%- import "util-gateway-annotations" for ReadRouteAnnotations, WithPolicySettings -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-policy-context" for PolicyContext -%}
      {%- import "util-route-draft" for ReadView, WriteRuleView -%}
      {%- import "util-route-features" for HasGuardThat, UserSettings -%}
      {%- import "util-route-filters" for StepsAdvice, StepsPattern -%}
      {%- import "util-route-guards" for Guard, RulePolicies -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Gives the `route` the steps of its policies and annotations. All rules of a route share `options`, which
        // keeps its annotations for each Gateway.
        var AnnotateRule = func(
          attachment Attachment, rule RouteRule, route RouteView, options map[string]any, gateway KubeObject,
          hasPolicies bool,
        ) {
          object := attachment.Route
          if isNil(options[attachment.Gateway.key]) {
            options[attachment.Gateway.key] = ReadRouteAnnotations(object, gateway)
          }
          var a Annotations = options[attachment.Gateway.key]
          draft, rulePolicies := ReadView(route), &RulePolicies{}
          rulePolicies.Authenticates = draft.FilterGuards != ""
          rulePolicies.HasDeadline = regex_search(tostring(rule.timeouts.request), "[1-9]")
          if draft.IsChallenge {
            a = ChallengeContext(a, IsSolverRoute(object))
          }

          if hasPolicies {
            policyContext := &PolicyContext{
              Attachment: attachment, Rule: rule, Annotations: a, Options: options, View: route, Draft: &draft,
              Policies: rulePolicies,
            }
            _ = render_glob "rule-policies-*" inherit_context
          }
          if rulePolicies.Settings {
            a = WithPolicySettings(a, rulePolicies.Settings, rulePolicies.Sources)
          }
          if UserSettings(a) {
            draft.BackendSettings = merge(draft.BackendSettings, map[string]any{"annotations": a})
          }
          draft.Steps += rulePolicies.Guards + rulePolicies.ConsumerLimits
          WriteRuleView(route, draft)
          route.inheritedPolicies = rulePolicies.Inherited

          // The annotation-policy-* snippets get the variables that they have for an Ingress.
          var s, settings map[string]any = a.settings, a.settings
          var ingress, path, canary any = object, nil, nil
          rank, canaryKey := AgeRank(object), ""
          routeGuard := Guard{Settings: s, Context: a, Namespace: object.metadata.namespace, Rank: rank}
          routeGuard.HasConsumer = rulePolicies.HasConsumer or HasGuardThat(s, "identifiesConsumer")
          if s or rulePolicies.WAFs {
            routeContext := RouteContext{
              annotations: a, settings: s, ingress: object, options: options, route: route, rank: rank,
            }
            route.policy = join_tokens(render_glob "annotation-policy-*" inherit_context, StepsPattern, StepsAdvice)
            route.filterGuards = ""
          }

          if route.policy contains "basic_auth," and route.policy contains "jwt," {
            ReportAuthorizationConflict(a.object, route.policy)
          }
          route.closed = route.closed or a.closed
          // Admission already has the annotation's warning.
          if a.unresolved and not route.unresolved and renderSubject.mode != "admission" {
            route.unresolved = a.unresolved
          }
        }
      %%}
