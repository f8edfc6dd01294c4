templateSnippets:
  # Applies the policies of a rule to `draft` and `rulePolicies`. `annotations` has the rule's settings from those.
  # Inherits: a, annotations, attachment, draft, object, options, rule, rulePolicies
  route-policy-rule-500-apply:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-concurrency-limits" for ConcurrencyCounters -%}
      {%- import "util-detours" for Detour -%}
      {%- import "util-error-page-steps" for ErrorPageSteps -%}
      {%- import "util-gateway" for ObjectKey, Problem -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-listener-index" for SelectListeners -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-guard-origins" for FromListener, FromRoute, NoteGuardOrigin, WAFGuard -%}
      {%- import "util-route-features" for ActiveGuards, AppliesTo, FeatureOf, HasGuardThat -%}
      {%- import "util-route-policy-guards" for BuildPolicyGuards, PolicyGuards -%}
      {%- import "util-route-policy-streams" for IsStreamSection, StreamCounterpart, StreamSettings -%}
      {%- import "util-route-policy-targets" for MayProtect, ReportClosed, TargetingPolicies -%}
      {%%-
        // A guard for a missing listener closes its ListenerSet, because any listener could be the renamed one.
        closeIfListenerIsMissing := func(set string) {
          for _, target := range shared.SelectValues("route-inputs", "route-policies-of/" + set) {
            if target.section == "" {
              continue
            }
            parent, _ := SelectListeners(set, ParentRef{sectionName: target.section}, nil)
            if (parent.listeners | map(each => each.name)) contains target.section {
              continue
            }
            if policy, _ := shared.Select("route-inputs", "route-policies", target.id); MayProtect(policy) {
              draft.Closed = true
              const format = "HAProxyRoutePolicy %s guards the listener %q, which is missing."
              const fix = " The ListenerSet returns 503 until a listener's name and the policy's sectionName agree."
              recordEvent(object, "InvalidRoutePolicy", sprintf(format, target.id, target.section) + fix, "error")
            }
          }
        }

        // sectionName refers to the target's own listeners, so a Gateway's does not select one of a ListenerSet.
        wide, narrow := TargetingPolicies(attachment.Listener.parent, attachment.Listener.name)
        ofSet := []string{}
        if attachment.Listener.parent != attachment.Gateway.key {
          ofGateway, _ := TargetingPolicies(attachment.Gateway.key, "")
          wide, ofSet = ofGateway, wide
        }
        ofRoute, ofRule := TargetingPolicies(ObjectKey(object), tostring(rule.name))
        if draft.IsChallenge {
          // Policies that are not meant for this rule would keep a certificate authority from its challenge.
          wide, ofSet, narrow, ofRoute = []string{}, []string{}, []string{}, []string{}
        } else if options.lacksGuardedRule {
          draft.Closed = true
        } else if attachment.Listener.parent != attachment.Gateway.key {
          closeIfListenerIsMissing(attachment.Listener.parent)
        }
        own := []string{}
        if draft.PolicyName != "" {
          own = []string{object.metadata.namespace + "/" + draft.PolicyName}
          shared.Publish("route-policy-users/" + own[0], attachment.Gateway.key, attachment.Gateway.key)
        }
        levels := [][]string{wide, ofSet, narrow, ofRoute, ofRule, own}
        policies := []map[string]any{}
        hasConsumer := HasGuardThat(annotations, "identifiesConsumer")
        for id in unique(levels | flat_map(level => level)) {
          if found, exists := shared.Select("route-inputs", "route-policies", id); exists {
            policies = append(policies, merge(found, nil))
            hasConsumer = hasConsumer or HasGuardThat(found.guards, "identifiesConsumer")
          }
        }

        targetsRoute := func(policy map[string]any) bool {
          return ofRoute contains policy.id or ofRule contains policy.id
        }

        // A Gateway's policy is meant for other routes too, so its unused fields are not reported.
        reportSkipped := func(policy map[string]any, field string) {
          if targetsRoute(policy) {
            const format = "HAProxyRoutePolicy %s: spec.%s has no effect on a %s. Remove the field or the target."
            recordEvent(object, "UnsupportedField", sprintf(format, policy.id, field, object.kind))
          }
        }

        // A backend field looks as if it covered every route, so even a Gateway's is reported unless it is replaced.
        reportHTTPOnly := func(policy map[string]any, section string) {
          const format = "HAProxyRoutePolicy %s: spec.%s has no effect on a %s. %s only HTTP listeners and routes."
          counterpart, fix := StreamCounterpart(section), "Target"
          if counterpart != "" {
            fix = "Set spec." + counterpart + ", or target"
          }
          if not (policies | filter(each => not isNil(each.sections[counterpart]))) {
            recordEvent(object, "UnsupportedField", sprintf(format, policy.id, section, object.kind, fix))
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
            } else {
              reportSkipped(policy, entry.field)
            }
          }
          if policy.waf {
            missing = append(missing, "waf")
          }
          if missing {
            return join(unique(missing), " and ") + " cannot be enforced on a " + object.kind
          }
          sections := map[string]any{}
          for section in keys(policy.sections) {
            if IsStreamSection(section) {
              sections[section] = policy.sections[section]
            } else if hasPrefix(section, "backend.") {
              reportHTTPOnly(policy, section)
            } else {
              reportSkipped(policy, section)
            }
          }
          policy["guards"], policy["sections"] = usable, sections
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

        noteOrigin := func(policy map[string]any, built PolicyGuards, isInherited bool) {
          steps := built.Addresses + built.Steps + built.ConsumerLimits
          if policy.waf {
            steps += WAFGuard
          }
          if not isInherited {
            NoteGuardOrigin(steps, FromRoute)
          } else if wide not contains policy.id {
            NoteGuardOrigin(steps, FromListener)
          }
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
          isInherited := wide contains policy.id or ofSet contains policy.id or narrow contains policy.id
          if isInherited and (policy.guards or policy.waf) {
            rulePolicies.Inherited = append(rulePolicies.Inherited, policy.id)
          }
          noteOrigin(policy, built, isInherited)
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

        applied, ruleProblem := map[string]any{}, ""
        var unresolved any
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
          if problem != "" and (isOwn or targetsRoute(policy)) and not policy.problem {
            shared.Publish("route-policy-conflicts/" + policy.id, ObjectKey(object), problem)
          }
          if policy.unresolved and not unresolved {
            unresolved = Problem(policy.unresolved.reason, problem)
          }
          if isOwn {
            draft.Invalid, draft.Unresolved = problem, policy.unresolved
          } else if problem != "" and ofRule contains policy.id {
            ruleProblem = problem
            recordEvent(object, "InvalidRoutePolicy", problem + ". The rule " + rule.name + " returns 503.", "error")
          } else if problem != "" {
            draft.Closed = true
            recordEvent(object, "InvalidRoutePolicy", problem + ". The route returns 503.", "error")
          }
        }
        draft.Unresolved = fallback(draft.Unresolved, unresolved)
        // An invalid rule leaves its route accepted. But admission would deny the route, which cannot fix the policy.
        if ruleProblem != "" and renderSubject.mode == "admission" {
          draft.Closed = true
        } else if draft.Invalid == "" {
          draft.Invalid = ruleProblem
        }

        // The policy that provides each section. Within a level, the oldest wins.
        providers := map[string]any{}
        for _, level := range levels {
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
          if IsStreamRoute(object) {
            owner := map[string]any{"timeoutPolicy": providers["backend.tcp.timeouts"]}
            draft.BackendSettings = draft.BackendSettings | merge(StreamSettings(settings)) | merge(owner)
          } else if IsStreamSection(section) {
            reportSkipped(applied[id], section)
          } else if section == "errorPages" {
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
          } else if section == "cache" {
            reportSkipped(applied[id], section)
          }
        }
      -%%}
