# A section is a group of fields that are no guards, such as `cache` or `backend.retry`. A rule takes each section
# whole from one policy.
templateSnippets:
  # `applied` has the rule's usable policies by id. Writes their sections to `draft` and `rulePolicies`.
  # Inherits: a, applied, attachment, draft, levels, object, rule, rulePolicies
  route-policy-apply-sections:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-detours" for Detour -%}
      {%- import "util-error-page-steps" for ErrorPageSteps -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-policy-conflicts" for ReportSkippedField -%}
      {%- import "util-route-policy-levels" for LeastSpecificFirst -%}
      {%- import "util-route-policy-streams" for IsStreamSection, StreamSettings -%}
      {%%-
        // The id of each section's policy. The last assignment wins: the oldest policy of the most specific level.
        providers := map[string]any{}
        for _, level := range LeastSpecificFirst(levels) {
          newestFirst := reverse(append([]string{}, level...))
          for id in newestFirst {
            for section in keys(applied[id].sections) {
              providers[section] = id
            }
          }
        }

        // The rule's own fields take precedence, and browsers accept HSTS only over HTTPS.
        isSkippedSilently := map[string]bool{
          "backend.retry": not isNil(rule.retry),
          "backend.affinity": not isNil(rule.sessionPersistence),
          "hsts": attachment.Listener.mode != "HTTPS",
        }
        for section, id := range providers {
          if isSkippedSilently[section] {
            continue
          }
          settings := merge(applied[id].sections[section], nil)
          // Messages about a setting name its source.
          sources := map[string]any{}
          for setting in keys(settings) {
            sources[setting] = map[string]any{"key": "spec." + section, "layer": "HAProxyRoutePolicy " + id}
          }
          switch {
          case IsStreamRoute(object):
            // RestrictToStream has left only the sections of backend.tcp.
            owner := map[string]any{"timeoutPolicy": providers["backend.tcp.timeouts"]}
            draft.BackendSettings = draft.BackendSettings | merge(StreamSettings(settings)) | merge(owner)
          case IsStreamSection(section) or (section == "cache" and object.kind != "HTTPRoute"):
            ReportSkippedField(applied[id], object, levels, section)
          case section == "errorPages":
            pages := map[string]any{"object": object, "settings": settings, "sources": sources}
            policyNamespace := split(id, "/")[0]
            firstBackend := append(toSlice(rule.backendRefs), nil)[0]
            // These steps come last, because they follow the choice among backendRefs.
            draft.LastSteps = ErrorPageSteps(pages, policyNamespace, firstBackend.name, Detour{Context: a})
          default:
            rulePolicies.Settings = merge(rulePolicies.Settings, settings)
            rulePolicies.Sources = merge(rulePolicies.Sources, sources)
            if hasPrefix(section, "backend.") {
              owner := map[string]any{"timeoutPolicy": providers["backend.timeouts"], "ruleID": draft.ID}
              draft.BackendSettings = draft.BackendSettings | merge(settings) | merge(owner)
            }
          }
        }
        mayFallBack := draft.BackendSettings["service-upstream"] and extraContext.serviceUpstreamFallback
        if id := tostring(providers["errorPages"]); id != "" and mayFallBack {
          if reference := applied[id].sections["errorPages"]["default-backend"]; reference {
            draft.BackendSettings["fallbackService"] = sprint(split(id, "/")[0], "/", reference)
          }
        }
      -%%}
