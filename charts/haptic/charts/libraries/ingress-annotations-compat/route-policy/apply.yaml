templateSnippets:
  util-route-policy-targets:
    template: |
      {%%
        // The ids of the policies for a Gateway's listener: the Gateway's, then the listener's, each oldest first.
        var TargetingPolicies = func(gateway string, listener string) ([]string, []string) {
          targets := shared.SelectValues("route-inputs", "route-policies-of/" + gateway) | sort_by([]string{"age"})
          wide := targets | filter(each => each.listener == "")
          narrow := targets | filter(each => listener != "" and each.listener == listener)
          return toStringSlice(map_extract(wide, "id")), toStringSlice(map_extract(narrow, "id"))
        }

        // The policy's status names the routes that it closes.
        var ReportClosed = func(policy string, object any, cause string) {
          name := object.kind + " " + object.metadata.namespace + "/" + object.metadata.name
          shared.Publish("route-policy-closed/" + policy, name, name + " (" + cause + ")")
        }
      %%}

  # Applies the policies of a rule to `draft` and `rulePolicies`. `annotations` has the rule's settings from those.
  route-policy-rule-500-apply:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-concurrency-limits" for ConcurrencyCounters -%}
      {%- import "util-detours" for Detour -%}
      {%- import "util-error-page-steps" for ErrorPageSteps -%}
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-route-features" for ActiveGuards, AppliesTo, FeatureOf, HasGuardThat -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards, PolicyGuards -%}
      {%- import "util-route-policy-targets" for ReportClosed, TargetingPolicies -%}
      {%%-
        // sectionName refers to the Gateway's own listeners, not to those of its ListenerSets.
        listener := ""
        if attachment.Listener.parent == attachment.Gateway.key {
          listener = attachment.Listener.name
        }
        wide, narrow := TargetingPolicies(attachment.Gateway.key, listener)
        own := []string{}
        if draft.PolicyName != "" {
          own = []string{object.metadata.namespace + "/" + draft.PolicyName}
          shared.Publish("route-policy-users/" + own[0], attachment.Gateway.key, attachment.Gateway.key)
        }
        policies := []map[string]any{}
        hasConsumer := HasGuardThat(annotations, "identifiesConsumer")
        for id in unique(append(append(append([]string{}, wide...), narrow...), own...)) {
          if found, exists := shared.Select("route-inputs", "route-policies", id); exists {
            policies = append(policies, merge(found, nil))
            hasConsumer = hasConsumer or HasGuardThat(found.guards, "identifiesConsumer")
          }
        }

        // Keeps what a TLS or TCP route can take. Returns why it cannot have this policy, or "".
        restrictToStream := func(policy map[string]any) string {
          usable, missing := map[string]any{}, []string{}
          for name in ActiveGuards(policy.guards) {
            if entry := extraContext.annotationSettings[name]; AppliesTo(entry, object.kind) {
              usable[name] = policy.guards[name]
            } else if not FeatureOf(entry).skipsStreams {
              missing = append(missing, split(entry.field, ".")[0])
            }
          }
          if policy.waf {
            missing = append(missing, "waf")
          }
          if missing {
            return join(unique(missing), " and ") + " cannot be enforced on a " + object.kind
          }
          policy["guards"], policy["sections"] = usable, nil
          return ""
        }

        // Why the rule cannot have this policy, or "".
        conflictOf := func(policy map[string]any) string {
          s := policy.guards
          switch {
          case IsStreamRoute(object):
            return restrictToStream(policy)
          case object.kind == "GRPCRoute" and policy.sections.cache["cache-enable"] and own contains policy.id:
            return "cache cannot be used on a GRPCRoute"
          case s["rate-limit-key"] == "consumer" and not hasConsumer:
            return "spec.rateLimit.key is consumer, but no guard of the rule identifies one. Add spec.authentication"
          case s["rate-limit-connections"] and rulePolicies.ConcurrencyLimits == len(ConcurrencyCounters):
            return sprintf("%d other policies already limit the rule's concurrent requests", len(ConcurrencyCounters))
          }
          return ""
        }

        addGuards := func(policy map[string]any) {
          // All rules of the route share the steps.
          if isNil(options["policy " + policy.id]) {
            options["policy " + policy.id] = []PolicyGuards{BuildPolicyGuards(policy, object)}
          }
          built := options["policy " + policy.id].([]PolicyGuards)[0]
          draft.FirstSteps += built.Addresses
          draft.Closed = draft.Closed or built.Closed
          rulePolicies.Guards += built.Steps
          rulePolicies.ConsumerLimits += built.ConsumerLimits
          rulePolicies.Authenticates = rulePolicies.Authenticates or HasGuardThat(policy.guards, "authenticates")
          rulePolicies.HasConsumer = hasConsumer
          if (wide contains policy.id or narrow contains policy.id) and (policy.guards or policy.waf) {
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
        }

        applied := map[string]any{}
        for policy in policies {
          problem, isOwn := tostring(policy.problem.message), own contains policy.id
          if problem == "" {
            problem = conflictOf(policy)
          }
          if problem == "" {
            addGuards(policy)
            applied[policy.id] = policy
          } else if not policy.problem {
            ReportClosed(policy.id, object, problem)
          }
          if problem != "" {
            problem = "HAProxyRoutePolicy " + policy.id + ": " + problem
          }
          // Admission then denies the policy. Routes of other tenants must not block a Gateway's.
          if problem != "" and isOwn and not policy.problem {
            shared.Publish("route-policy-conflicts/" + policy.id, ObjectKey(object), problem)
          }
          if isOwn {
            draft.Invalid, draft.Unresolved = problem, policy.unresolved
          } else if problem != "" {
            draft.Closed = true
            recordEvent(object, "InvalidRoutePolicy", problem + ". The route returns 503.", "error")
          }
        }

        // The policy that provides each section. Within a level, the oldest wins.
        providers := map[string]any{}
        for _, level := range [][]string{wide, narrow, own} {
          for id in reverse(append([]string{}, level...)) {
            for section in keys(applied[id].sections) {
              providers[section] = id
            }
          }
        }

        // The rule's own fields take precedence. A Gateway's cache and HSTS settings skip what they cannot apply to.
        isSkipped := map[string]bool{
          "backend.retry": not isNil(rule.retry),
          "backend.affinity": not isNil(rule.sessionPersistence),
          "cache": object.kind != "HTTPRoute",
          "hsts": attachment.Listener.mode != "HTTPS",
        }
        for section, id := range providers {
          settings, sources := merge(applied[id].sections[section], nil), map[string]any{}
          for setting in keys(settings) {
            sources[setting] = map[string]any{"key": "spec." + section, "layer": "HAProxyRoutePolicy " + id}
          }
          if section == "errorPages" {
            // These steps follow the choice among backendRefs. The Service is in the policy's namespace.
            pages := map[string]any{"object": object, "settings": settings, "sources": sources}
            service := append(toSlice(rule.backendRefs), nil)[0].name
            draft.LastSteps = ErrorPageSteps(pages, split(id, "/")[0], service, Detour{Context: a})
          } else if not isSkipped[section] {
            rulePolicies.Settings = merge(rulePolicies.Settings, settings)
            rulePolicies.Sources = merge(rulePolicies.Sources, sources)
            if hasPrefix(section, "backend.") {
              owner := map[string]any{"timeoutPolicy": providers["backend.timeouts"], "ruleID": draft.ID}
              draft.BackendSettings = draft.BackendSettings | merge(settings) | merge(owner)
            }
          }
        }
      -%%}
