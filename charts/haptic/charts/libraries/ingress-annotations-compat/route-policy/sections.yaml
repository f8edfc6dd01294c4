# A section is a group of fields that are no guards, such as `cache` or `backend.retry`. A rule takes each section
# whole from one policy.
templateSnippets:
  util-apply-policy-sections:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-detours" for Detour -%}
      {%- import "util-error-page-steps" for ErrorPageSteps -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-policy-context" for PolicyContext -%}
      {%- import "util-route-policy-conflicts" for ReportSkippedField -%}
      {%- import "util-route-policy-levels" for LeastSpecificFirst, PolicyLevels -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%- import "util-route-policy-streams" for IsStreamSection, StreamSettings -%}
      {%%
        // The id of each section's policy. The last assignment wins: the oldest policy of the most specific level.
        var chooseProviders = func(levels *PolicyLevels, applied map[string]RoutePolicy) map[string]any {
          providers := map[string]any{}
          for _, level := range LeastSpecificFirst(levels) {
            newestFirst := reverse(append([]string{}, level...))
            for id in newestFirst {
              for section in keys(applied[id].sections) {
                providers[section] = id
              }
            }
          }
          return providers
        }

        // Presents a section as annotations of the route, so that messages name the policy and its field.
        var readSection = func(route RouteObject, policy RoutePolicy, section string) Annotations {
          settings, sources := merge(policy.sections[section], nil), map[string]Origin{}
          for setting in keys(settings) {
            sources[setting] = Origin{key: "spec." + section, layer: "HAProxyRoutePolicy " + policy.id}
          }
          return Annotations{object: route, settings: settings, sources: sources}
        }

        // These steps come last, because they follow the choice among backendRefs.
        var addErrorPages = func(context *PolicyContext, policy RoutePolicy, pages Annotations) {
          namespace, firstService := split(policy.id, "/")[0], ""
          if context.Rule.backendRefs {
            firstService = context.Rule.backendRefs[0].name
          }
          context.Draft.LastSteps = ErrorPageSteps(pages, namespace, firstService, Detour{Context: context.Annotations})
        }

        // Writes the sections of the `applied` policies to the context's Draft and Policies.
        var ApplySections = func(context *PolicyContext, levels *PolicyLevels, applied map[string]RoutePolicy) {
          route, draft, total := context.Attachment.Route, context.Draft, context.Policies
          providers := chooseProviders(levels, applied)
          // The rule's own fields take precedence, and browsers accept HSTS only over HTTPS.
          isSkippedSilently := map[string]bool{
            "backend.retry": not isNil(context.Rule.retry),
            "backend.affinity": not isNil(context.Rule.sessionPersistence),
            "hsts": context.Attachment.Listener.mode != "HTTPS",
          }
          for section, id := range providers {
            if isSkippedSilently[section] {
              continue
            }
            policy := applied[id]
            fields := readSection(route, policy, section)
            switch {
            case IsStreamRoute(route):
              // RestrictToStream has left only the sections of backend.tcp.
              owner := map[string]any{"timeoutPolicy": providers["backend.tcp.timeouts"]}
              draft.BackendSettings = draft.BackendSettings | merge(StreamSettings(fields.settings)) | merge(owner)
            case IsStreamSection(section) or (section == "cache" and route.kind != "HTTPRoute"):
              ReportSkippedField(policy, route, levels, section)
            case section == "errorPages":
              addErrorPages(context, policy, fields)
            default:
              total.Settings = merge(total.Settings, fields.settings)
              total.Sources = merge(total.Sources, fields.sources)
              if hasPrefix(section, "backend.") {
                owner := map[string]any{"timeoutPolicy": providers["backend.timeouts"], "ruleID": draft.ID}
                draft.BackendSettings = draft.BackendSettings | merge(fields.settings) | merge(owner)
              }
            }
          }
          // The default backend also stands in for a cluster IP. See kubernetes-backends/cluster-ip.yaml.
          mayFallBack := draft.BackendSettings["service-upstream"] and extraContext.serviceUpstreamFallback
          if id := tostring(providers["errorPages"]); id != "" and mayFallBack {
            if reference := applied[id].sections["errorPages"]["default-backend"]; reference {
              draft.BackendSettings["fallbackService"] = sprint(split(id, "/")[0], "/", reference)
            }
          }
        }
      %%}
