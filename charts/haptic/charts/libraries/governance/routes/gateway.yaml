# Describes Gateway API objects to the rules.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # A listener claims its hostname even without a route.
  routes-890-governance-gateways:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue, recordEvent]}
    template: &listeners |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-governance-hosts" for JudgeHosts -%}
      {%%-
        if _, isOurs := SelectParent(ObjectKey(item)); isOurs {
          hosts := toSlice(item.spec.listeners) | map(each => tostring(each.hostname))
          JudgeHosts(item, hosts | reject(host => host == ""))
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
      {%- import "util-governance-hosts" for JudgeHosts -%}
      {%%-
        for attachment in attachments {
          if not renderSubject.rejected and attachment.Listener.mode != "TCP" {
            JudgeHosts(route, attachment.Hostnames)
          }
        }
      -%%}

  # By now, the sections of the rule's policies have replaced its annotations.
  # Inherits: a, route
  annotation-policy-995-governance:
    template: '{% route["judgedContext"] = a %}'

  # Inherits: policyContext
  rule-policies-900-governance:
    requires: [routePolicies]
    template: |
      {%- import "util-find-policy-levels" for FindLevels -%}
      {%- import "util-governance-rules" -%}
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
        policyContext.View["judgedPolicies"] = layers
      -%%}

  util-governance-filters:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        var headerSettings = func(side string, modifier HeaderModifier) map[string]any {
          return map[string]any{
            side + "-set-header": modifier.set | map(each => []any{each.name, each.value}),
            side + "-add-header": modifier.add | map(each => []any{each.name, each.value}),
            side + "-remove-header": modifier.remove,
          }
        }

        // The settings that have the filter's effect, or else its type as a key.
        var FilterSettings = func(routeFilter RouteFilter, namespace string) map[string]any {
          switch routeFilter["type"] {
          case "RequestHeaderModifier":
            return headerSettings("request", routeFilter.requestHeaderModifier)
          case "ResponseHeaderModifier":
            return headerSettings("response", routeFilter.responseHeaderModifier)
          case "ExternalAuth":
            auth := routeFilter.externalAuth
            host := sprint(auth.backendRef.name, ".", fallback(auth.backendRef.namespace, namespace), ".svc")
            url := sprintf("%s://%s:%v", toLower(auth.protocol), host, auth.backendRef.port) + tostring(auth.http.path)
            return map[string]any{"auth-url": url}
          }
          return map[string]any{routeFilter["type"]: true}
        }
      %%}

  # Inherits: attachment, object, options, route, rule
  gateway-route-zzzz-governance:
    template: |
      {%- import "util-gateway-attach" for Parents -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-governance-effects" -%}
      {%- import "util-governance-filters" for FilterSettings -%}
      {%- import "util-governance-hosts" for ReportMissingTLS -%}
      {%- import "util-governance-judge" for HasRouteRules, JudgeSettings -%}
      {%%-
        if route.isChallenge or not HasRouteRules(object) {
          return
        }
        isPlain := func(each Listener) bool { return each.mode == "HTTP" or each.mode == "TCP" }
        listener, judged := attachment.Listener, RouteOf(object, route.judgedContext)
        judged.location = "spec.rules[" + split(route.id, "/")[3] + "]: "
        judged.layers = append(judged.layers, toSlice(route.judgedPolicies)...)
        judged.isPlainOnly, judged.isTLSOnly = isPlain(listener), not isPlain(listener)
        judged.isStream, judged.isIdle = IsStreamRoute(object), route.unresolved.reason == "PolicyNotFound"
        AddLayer(judged, map[string]any{"timeouts": rule.timeouts, "retry": not isNil(rule.retry)})
        AddLayer(judged, map[string]any{"sessionPersistence": not isNil(rule.sessionPersistence)})
        if listener.mode == "Passthrough" {
          AddLayer(judged, map[string]any{"ssl-passthrough": true})
        }
        if listener.clientCA != "" and not listener.insecureFallback {
          AddLayer(judged, map[string]any{"auth-tls-secret": attachment.Gateway.key})
        }
        ofBackends := rule.backendRefs | flat_map(ref => ref.filters) | reject(each => each["type"] == "ExternalAuth")
        for each in append(ofBackends, rule.filters...) {
          AddLayer(judged, FilterSettings(each, object.metadata.namespace))
        }
        if judged.isPlainOnly and rule.filters | filter(each => each.requestRedirect.scheme == "https") {
          judged.isIdle, judged.layers = true, []any{map[string]any{"https-redirect": true}}
        }
        _ = render_glob "governance-layers-*" inherit_context
        JudgeSettings(judged)

        if judged.isTLSOnly or judged.awaitsMiddleware or HasSetting(judged, "https-redirect") {
          return
        }
        if isNil(options.hostsWithTLS) {
          secure := Parents(object) | flat_map(parent => parent.Attachments) | reject(each => isPlain(each.Listener))
          options["hostsWithTLS"] = secure | flat_map(each => each.Hostnames)
        }
        if attachment.Hostnames | reject(host => options.hostsWithTLS contains host) {
          ReportMissingTLS(object, "Each host needs a listener with TLS, unless the route only redirects to HTTPS.")
        }
      -%%}
