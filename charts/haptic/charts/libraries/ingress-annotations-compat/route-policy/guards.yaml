templateSnippets:
  # Builds the guards of `policy` for `object`. It sets `a.addresses` to the steps that run first and `a.steps` to the
  # others, and `a.closed` if one of them cannot be enforced.
  route-policy-guards:
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-backends" for DocumentStep -%}
      {%%-
        guards, sources, cache := merge(policy.guards, nil), map[string]any{}, map[string]any{}
        source := "HAProxyRoutePolicy " + policy.id
        for setting in keys(guards) {
          sources[setting] = map[string]any{"key": "spec.authentication", "layer": source, "security": true}
          // All routes share the policy's address lists.
          if extraContext.annotationSettings[setting]["type"] == "networks" {
            cache[setting] = AddressList(setting + " " + source, toStringSlice(guards[setting]))
          }
        }
        a["object"], a["kind"], a["sources"], a["cache"] = object, object.kind, sources, cache
        a["limitScope"] = policy.id
        if guards["rate-limit-requests"] {
          // An algorithm makes the limit a shared one.
          guards["rate-limit-algorithm"] = fallback(guards["rate-limit-algorithm"], "token-bucket")
        }

        stepsOf := func(s map[string]any) string {
          var ingress, path any = object, nil
          settings, rank, route := s, AgeRank(object), map[string]any{}
          a["settings"] = s
          access := render "annotation-policy-200-access" inherit_context
          limits := render "annotation-policy-300-rate-limits" inherit_context
          authorization := render "annotation-policy-400-authorize" inherit_context
          consumerLimits := render "annotation-policy-420-consumer-limits" inherit_context
          return access + limits + authorization + consumerLimits
        }

        // With satisfy: any, the allow list is one of the ways to authenticate.
        lists := map[string]any{}
        for setting in keys(guards) | filter(each => hasSuffix(each, "-source-range")) {
          if guards.satisfy != "any" or setting == "denylist-source-range" {
            lists[setting] = guards[setting]
            delete(guards, setting)
          }
        }
        a["addresses"], a["steps"] = "", ""
        if lists {
          a["addresses"] = stepsOf(lists)
        }
        if document := policy.document; document {
          a["metadataPath"], a["steps"] = document.path, DocumentStep(document.path, document.body, "application/json")
        }
        if guards {
          a["steps"] = tostring(a.steps) + stepsOf(guards)
        }
      -%%}

  # After CORS, and before the first annotation that could answer another request.
  annotation-policy-190-route-policies:
    template: |
      {%%-
        if route.inheritsGuards or route.limitsConcurrency {
          _ = render "route-policy-reject-annotations" inherit_context
        }
        show tostring(route.guards)
      -%%}

  # A route could bypass the guards of a policy with these annotations.
  route-policy-reject-annotations:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%%-
        // The header replaces the client's address for all steps.
        if route.inheritsGuards and s["src-ip-header"] and not a.sources["src-ip-header"].layer {
          Invalid(a, "src-ip-header", "an HAProxyRoutePolicy guards the Gateway. Set it on the Gateway instead")
        }
        // A request has one counter for this.
        if route.limitsConcurrency and s["rate-limit-connections"] {
          Invalid(a, "rate-limit-connections", "an HAProxyRoutePolicy already limits concurrent requests. Remove one")
        }
      -%%}
