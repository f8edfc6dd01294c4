# Decides whether a valid policy fits a rule. A guard that cannot run there is a conflict. Other fields are skipped.
templateSnippets:
  util-route-policy-conflicts:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-concurrency-limits" for ConcurrencyCounters -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-features" for ActiveGuards, AppliesTo, FeatureOf -%}
      {%- import "util-route-policy-levels" for PolicyLevels, TargetsRoute -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%- import "util-route-policy-streams" for IsStreamSection, StreamCounterpart -%}
      {%%
        // Why a rule of an HTTPRoute or GRPCRoute cannot have this policy, or "".
        var FindHTTPConflict = func(
          policy RoutePolicy, route KubeObject, levels *PolicyLevels, hasConsumer bool, usedCounters int,
        ) string {
          s := policy.guards
          isFromFilter := levels.Filter contains policy.id
          switch {
          case route.kind == "GRPCRoute" and policy.sections.cache["cache-enable"] and isFromFilter:
            return "cache cannot be used on a GRPCRoute"
          case s["rate-limit-key"] == "consumer" and not hasConsumer:
            return "spec.rateLimit.key is consumer, but no step of the rule identifies one. Add spec.authentication"
          case s["rate-limit-connections"] and usedCounters == len(ConcurrencyCounters):
            return sprintf("%d other policies already limit the rule's concurrent requests", usedCounters)
          }
          return ""
        }

        // A Gateway's policy is meant for other routes too, so its unused fields are not reported.
        var ReportSkippedField = func(policy RoutePolicy, route KubeObject, levels *PolicyLevels, field string) {
          if TargetsRoute(levels, policy) {
            const format = "HAProxyRoutePolicy %s: spec.%s has no effect on a %s. Remove the field or the target."
            recordEvent(route, "UnsupportedField", sprintf(format, policy.id, field, route.kind))
          }
        }

        // A backend field looks as if it covered every route, so even a Gateway's is reported, unless one of the rule's
        // `policies` has its counterpart for TCP.
        var reportHTTPOnly = func(policy RoutePolicy, route KubeObject, policies []RoutePolicy, section string) {
          counterpart := StreamCounterpart(section)
          if policies | filter(each => not isNil(each.sections[counterpart])) {
            return
          }
          fix := "Target"
          if counterpart != "" {
            fix = "Set spec." + counterpart + ", or target"
          }
          const format = "HAProxyRoutePolicy %s: spec.%s has no effect on a %s. %s only HTTP listeners and routes."
          recordEvent(route, "UnsupportedField", sprintf(format, policy.id, section, route.kind, fix))
        }

        // Removes from `policy` what a TLSRoute or TCPRoute skips. Returns why the route cannot have the policy, or "".
        var RestrictToStream = func(
          policy RoutePolicy, route KubeObject, levels *PolicyLevels, policies []RoutePolicy,
        ) string {
          guards := map[string]any{}
          unenforceable := []string{}
          for name in ActiveGuards(policy.guards) {
            var entry Origin = extraContext.annotationSettings[name]
            if AppliesTo(entry, route.kind) {
              guards[name] = policy.guards[name]
            } else if FeatureOf(entry).skipsStreams {
              ReportSkippedField(policy, route, levels, entry.field)
            } else {
              unenforceable = append(unenforceable, split(entry.field, ".")[0])
            }
          }
          if policy.waf {
            unenforceable = append(unenforceable, "waf")
          }
          if unenforceable {
            return join(unique(unenforceable), " and ") + " cannot be enforced on a " + route.kind
          }

          sections := map[string]any{}
          for section in keys(policy.sections) {
            if IsStreamSection(section) {
              sections[section] = policy.sections[section]
            } else if hasPrefix(section, "backend.") {
              reportHTTPOnly(policy, route, policies, section)
            } else {
              ReportSkippedField(policy, route, levels, section)
            }
          }
          policy.guards, policy.sections = guards, sections
          return ""
        }
      %%}
