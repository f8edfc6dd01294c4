templateSnippets:
  # Publishes the networks of `setting` in the policy `id`, and returns the list's id.
  route-data-500-policy-networks:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    incremental: {mode: function, group: route-data, consumes: [route-inputs], effects: [publishValue]}
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%%-
        networks, _ := shared.Select("route-inputs", "route-policy-networks", props.id + " " + props.setting)
        shared.Return(AddressList(props.setting + " HAProxyRoutePolicy " + props.id, toStringSlice(networks)))
      -%%}

  util-route-policy-guards:
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-authorization" for Authorize -%}
      {%- import "util-route-backends" for DocumentStep -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-guards" for AuthenticationChecks, CountsConsumers, Guard, LimitGuards, RequestGuards -%}
      {%%
        type PolicyGuards struct {
          // The address lists, which run before CORS, and the other guards.
          Addresses, Steps string
          // Limits by a consumer that another policy or an annotation must identify.
          ConsumerLimits string
          // One of the guards cannot be enforced.
          Closed bool
        }

        var hasOtherGuards = func() bool {
          if glob_match(replacedSnippets, "route-guard-*") {
            return true
          }
          bundled := toStringSlice(extraContext.bundledGuards)
          return len(glob_match(templateSnippets, "route-guard-*") | reject(each => bundled contains each)) > 0
        }

        // In a published policy, a list of networks is just true. This restores those of `s` if a guard may read them.
        var contextOf = func(policy map[string]any, object any, s map[string]any) map[string]any {
          source, sources, cache := "HAProxyRoutePolicy " + policy.id, map[string]any{}, map[string]any{}
          for setting in keys(s) {
            entry := extraContext.annotationSettings[setting]
            sources[setting] = map[string]any{"key": "spec." + entry.field, "layer": source, "security": true}
            if entry["type"] == "networks" and toJSON(s[setting]) == "true" {
              reference := map[string]any{"id": policy.id, "setting": setting}
              cache[setting] = shared.Call("route-data-500-policy-networks", reference)
              // The bundled guards need only the id.
              if hasOtherGuards() {
                s[setting], _ = shared.Select("route-inputs", "route-policy-networks", policy.id + " " + setting)
              }
            } else if entry["type"] == "networks" {
              cache[setting] = AddressList(setting + " " + source, toStringSlice(s[setting]))
            }
          }
          a := map[string]any{"object": object, "kind": object.kind}
          return merge(a, map[string]any{"settings": merge(s, nil), "sources": sources, "cache": cache})
        }

        // `object` gets the Events, and owns the credentials that the guards publish.
        var BuildPolicyGuards = func(policy map[string]any, object any) PolicyGuards {
          s, built := merge(policy.guards, nil), PolicyGuards{}
          if s["rate-limit-requests"] {
            // An algorithm makes the limit a shared one.
            s["rate-limit-algorithm"] = fallback(s["rate-limit-algorithm"], "token-bucket")
          }
          guard := Guard{
            Context: contextOf(policy, object, s),
            Namespace: split(policy.id, "/")[0],
            Rank: AgeRank(object),
            Scope: policy.id,
            MetadataPath: policy.document.path,
            // apply.yaml checks this for each rule.
            HasConsumer: true,
          }

          // With satisfy: any, the allow list is one of the ways to authenticate.
          guard.Settings = map[string]any{}
          for setting in keys(s) | filter(each => hasSuffix(each, "-source-range")) {
            if s.satisfy != "any" or setting == "denylist-source-range" {
              guard.Settings[setting] = s[setting]
              delete(s, setting)
            }
          }
          if guard.Settings {
            built.Addresses = RequestGuards(guard) + Authorize(guard.Context, guard.Settings, "")
          }
          if document := policy.document; document {
            built.Steps = DocumentStep(document.path, document.body, "application/json")
          }
          if s {
            guard.Settings = s
            request, limits := RequestGuards(guard), LimitGuards(guard)
            authorization := Authorize(guard.Context, s, AuthenticationChecks(guard))
            switch {
            case not CountsConsumers(guard):
              built.Steps += request + limits + authorization
            case HasGuardThat(s, "identifiesConsumer"):
              built.Steps += request + authorization + limits
            default:
              built.Steps, built.ConsumerLimits = built.Steps + request + authorization, limits
            }
          }
          built.Closed = guard.Context.closed
          return built
        }
      %%}

  # After CORS, and before the first annotation that could answer another request.
  # Inherits: a, rulePolicies, s
  annotation-policy-190-route-policies:
    template: |
      {%%-
        if rulePolicies.Inherited or rulePolicies.ConcurrencyLimits > 0 {
          _ = render "route-policy-reject-annotations" inherit_context
        }
        show rulePolicies.Guards
      -%%}

  # A route could bypass the guards of a policy with these annotations.
  # Inherits: a, rulePolicies, s
  route-policy-reject-annotations:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-concurrency-limits" for ConcurrencyCounters -%}
      {%- import "util-route-policy-targets" for ReportClosed -%}
      {%%-
        closeFor := func(setting string, problem string) {
          for id in rulePolicies.Inherited {
            ReportClosed(id, a.object, "it has the annotation " + a.sources[setting].key)
          }
          Invalid(a, setting, problem)
        }
        // The header replaces the client's address for all steps.
        if rulePolicies.Inherited and s["src-ip-header"] and not a.sources["src-ip-header"].layer {
          closeFor("src-ip-header", "an HAProxyRoutePolicy protects the Gateway. Set it on the Gateway instead")
        }
        if rulePolicies.ConcurrencyLimits == len(ConcurrencyCounters) and s["rate-limit-connections"] {
          closeFor("rate-limit-connections", "too many policies already limit concurrent requests. Remove one")
        }
      -%%}
