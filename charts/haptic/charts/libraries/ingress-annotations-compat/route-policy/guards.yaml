# Builds the steps of one policy's guards, with the same snippets as for annotations.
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
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-authorization" for Authorize -%}
      {%- import "util-route-backends" for DocumentStep -%}
      {%- import "util-route-features" for HasGuardThat -%}
      {%- import "util-route-guards" for AuthenticationChecks, CountsConsumers, Guard, LimitGuards, RequestGuards -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%%
        type PolicyGuards struct {
          // The address lists, which run before CORS, and the other guards.
          Addresses, Steps string
          // Limits by a consumer that another policy or an annotation must identify.
          ConsumerLimits string
          // One of the guards cannot be enforced.
          Closed bool
        }

        // Whether a user has added or replaced a route-guard-* snippet.
        var hasUserGuards = func() bool {
          if glob_match(replacedSnippets, "route-guard-*") {
            return true
          }
          bundled := toStringSlice(extraContext.bundledGuards)
          return len(glob_match(templateSnippets, "route-guard-*") | reject(each => bundled contains each)) > 0
        }

        // Presents the policy's settings `s` as annotations of `object`, with the ids of its address lists cached.
        // In a published policy, such a list is just true. This restores it in `s` if a user's guard may read it.
        var asAnnotations = func(policy RoutePolicy, object KubeObject, s map[string]any) Annotations {
          layer := "HAProxyRoutePolicy " + policy.id
          sources, cache := map[string]Origin{}, map[string]any{}
          for setting in keys(s) {
            var entry Origin = extraContext.annotationSettings[setting]
            sources[setting] = Origin{key: "spec." + entry.field, layer: layer, security: true}
            if entry["type"] != "networks" {
              continue
            }
            if isPublished, _ := s[setting].(bool); not isPublished {
              cache[setting] = AddressList(setting + " " + layer, toStringSlice(s[setting]))
              continue
            }
            list := map[string]any{"id": policy.id, "setting": setting}
            cache[setting] = shared.Call("route-data-500-policy-networks", list)
            if hasUserGuards() {
              s[setting], _ = shared.Select("route-inputs", "route-policy-networks", policy.id + " " + setting)
            }
          }
          return Annotations{object: object, kind: object.kind, settings: merge(s, nil), sources: sources, cache: cache}
        }

        // Removes the address lists from `s` and returns them. With satisfy: any, the allow list stays, because it is
        // one of the ways to authenticate.
        var takeAddressLists = func(s map[string]any) map[string]any {
          lists := map[string]any{}
          for setting in keys(s) | filter(each => hasSuffix(each, "-source-range")) {
            if s.satisfy != "any" or setting == "denylist-source-range" {
              lists[setting] = s[setting]
              delete(s, setting)
            }
          }
          return lists
        }

        // `object` gets the Events, and owns the credentials that the guards publish.
        var BuildPolicyGuards = func(policy RoutePolicy, object KubeObject) PolicyGuards {
          s, built := merge(policy.guards, nil), PolicyGuards{}
          if s["rate-limit-requests"] {
            // An algorithm makes the limit a shared one.
            s["rate-limit-algorithm"] = fallback(s["rate-limit-algorithm"], "token-bucket")
          }
          guard := Guard{
            Context: asAnnotations(policy, object, s),
            Namespace: split(policy.id, "/")[0],
            Rank: AgeRank(object),
            Scope: policy.id,
            MetadataPath: policy.document.path,
            // apply.yaml checks this for each rule.
            HasConsumer: true,
          }

          guard.Settings = takeAddressLists(s)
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
            // A limit by consumer follows the authentication that identifies the consumer.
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
