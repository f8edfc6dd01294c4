# The hooks that check Gateway API objects against the rules.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # A listener claims its hostname even without a route.
  routes-890-governance-gateways:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue, recordEvent]}
    template: &listeners |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-governance-hosts" for CheckHosts -%}
      {%%-
        if _, isOurs := SelectParent(ObjectKey(item)); isOurs {
          hosts := toSlice(item.spec.listeners) | map(each => tostring(each.hostname))
          CheckHosts(item, hosts | reject(host => host == ""))
        }
      -%%}

  routes-891-governance-listener-sets:
    requires: [listenerSets]
    incremental:
      {source: listenerSets, group: routes, consumes: [gateway-parents], effects: [publishValue, recordEvent]}
    template: *listeners

  # A route without hostnames gets those of its listeners.
  # Inherits: attachments, route
  gateway-published-900-governance:
    template: |
      {%- import "util-governance-hosts" for CheckHosts -%}
      {%%-
        for attachment in attachments {
          if not renderSubject.rejected and attachment.Listener.mode != "TCP" {
            CheckHosts(route, attachment.Hostnames)
          }
        }
      -%%}

  # Keeps the annotations for the last hook. By now, the sections of the rule's policies have replaced its annotations.
  # Inherits: a, route
  annotation-policy-995-governance:
    template: '{% route["governedAnnotations"] = a %}'

  # Keeps the guards of each policy as a layer for the last hook.
  # Inherits: policyContext
  rule-policies-900-governance:
    requires: [routePolicies]
    template: |
      {%- import "util-find-policy-levels" for FindLevels -%}
      {%- import "util-governance-rules" for GovernedObject, RouteRules, Rule -%}
      {%- import "util-route-policy-levels" for LoadPolicies -%}
      {%%-
        levels, layers := FindLevels(policyContext), []any{}
        named := RouteRules(policyContext.Attachment.Route) | map(each => each.setting)
        for policy in LoadPolicies(levels) {
          guards := merge(policy.guards, map[string]any{"origin": "HAProxyRoutePolicy " + policy.id})
          // A published policy has only true for a list of networks. A route depends on those that a rule needs.
          for setting in keys(guards) | filter(name => extraContext.annotationSettings[name]["type"] == "networks") {
            if named contains setting or setting == "rate-limit-allowlist" {
              guards[setting], _ = shared.Select("route-inputs", "route-policy-networks", policy.id + " " + setting)
            }
          }
          if policy.lacksAddresses {
            guards["sourceAddress.configMapRef"] = true
          }
          if policy.waf {
            guards["waf-policy"] = policy.waf.name
          }
          if policy.waf.detects {
            guards["waf-mode"] = "detect"
          }
          layers = append(layers, guards)
        }
        policyContext.View["governedPolicies"] = layers
      -%%}

  # Checks the settings and the TLS of a rule on one listener.
  # Inherits: attachment, object, options, route, rule
  gateway-route-zzzz-governance:
    template: |
      {%- import "util-governance-check-settings" for CheckSettings, HasRouteRules -%}
      {%- import "util-governance-gateway-rules" for DescribeRule, HostsWithTLS -%}
      {%- import "util-governance-hosts" for ReportMissingTLS -%}
      {%- import "util-governance-route" for GovernedRoute, LacksTLS -%}
      {%%-
        if route.isChallenge or not HasRouteRules(object) {
          return
        }
        governed := DescribeRule(attachment, rule, route)
        CheckSettings(governed)
        if not LacksTLS(governed) {
          return
        }
        if isNil(options.hostsWithTLS) {
          options["hostsWithTLS"] = HostsWithTLS(object)
        }
        if attachment.Hostnames | reject(host => options.hostsWithTLS contains host) {
          ReportMissingTLS(object, "Each host needs a listener with TLS, unless the route only redirects to HTTPS.")
        }
      -%%}
