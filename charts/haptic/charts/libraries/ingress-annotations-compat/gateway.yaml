# Connects annotations and policies to the gateway library. A Gateway's annotations are the host layer of its routes.
requires: [gatewayClasses, gateways, referenceGrants]
templatingSettings:
  extraContext:
    annotations:
      # Patterns of settings that HTTPRoutes and GRPCRoutes take, whatever their `kinds` in the catalog.
      routeSettings: []

templateSnippets:
  # What the routes of a Gateway need of it: its name and our annotations. Nil if a user's hook may read more.
  route-data-060-gateway-annotations:
    incremental: {mode: function}
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-hook-variables" for MayBeRead -%}
      {%%-
        if MayBeRead("gateway", "layer") {
          return
        }
        var gateway any = resources.gateways.GetSingle(props.namespace, props.name)
        all, annotations := to_str_map(gateway.metadata.annotations), map[string]string{}
        for key in keys(all) | filter(each => AnnotationEntry(each, all)) {
          annotations[key] = all[key]
        }
        shared.Return(map[string]any{"metadata": merge(props, map[string]any{"annotations": annotations})})
      -%%}

  # Inherits: attachment, object, options, route, rule
  gateway-route-500-annotations:
    template: |
      {%- import "util-annotate-rule" for AnnotateRule -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route-policy-sections" for TargetsOf -%}
      {%%-
        key := split(attachment.Gateway.key, "/")
        gatewayID := map[string]any{"namespace": key[1], "name": key[2]}
        gateway := shared.Call("route-data-060-gateway-annotations", gatewayID)
        if isNil(gateway) {
          gateway = resources.gateways.GetSingle(key[1], key[2])
        }
        hasAnnotations := object.metadata.annotations or gateway.metadata.annotations or extraContext.routeDefaults
        parent := attachment.Listener.parent
        hasPolicies := route.policyName or options.isTargeted or TargetsOf(parent, attachment.Listener.name) or
          parent != attachment.Gateway.key and TargetsOf(attachment.Gateway.key, "")
        if hasAnnotations or hasPolicies {
          AnnotateRule(attachment, rule, route, options, gateway, hasPolicies)
        }
      -%%}

  util-gateway-annotations:
    template: |
      {%- import "util-annotations" for Invalid, Report -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route-features" for AppliesTo -%}
      {%- import "util-route-layers" for Layer -%}
      {%%
        var isSupported = func(a map[string]any, setting string) bool {
          for pattern in toStringSlice(extraContext.annotations.routeSettings) {
            if glob_match([]string{setting}, pattern) and not IsStreamRoute(a.object) {
              return true
            }
          }
          return AppliesTo(coalesce(extraContext.annotationSettings[setting], a.sources[setting]), a.kind)
        }

        var reportUnsupported = func(a map[string]any, setting string) {
          origin, advice := a.sources[setting], "Remove it"
          // A policy is no alternative for a setting that this kind of route cannot have at all.
          if origin.field and not IsStreamRoute(a.object) and not AppliesTo(origin, "HTTPRoute") {
            advice = "Use spec." + origin.field + " of an HAProxyRoutePolicy"
          }
          problem := "the annotation is not supported on " + a.kind + "s. " + advice
          // Defaults that a route's kind cannot use are meant for other routes.
          if origin.layer == "extraContext.routeDefaults" or origin.layer and not origin.security {
            return
          }
          if origin.setting != setting {
            // A hook has derived the setting. If a bundled one did, its own annotation is reported.
            if origin.feature {
              return
            }
            isSecurity := origin.security or extraContext.annotationSettings[setting].security
            origin = merge(origin, map[string]any{"key": fallback(origin.key, "A hook"), "security": isSecurity})
            problem = "it sets " + setting + ", which is not supported on " + a.kind + "s"
          }
          Report(a, origin, "UnsupportedAnnotation", problem, not origin.security)
        }

        // The context of a route, without the settings that its kind cannot take.
        var ReadRouteAnnotations = func(object any, gateway any) map[string]any {
          source := "Gateway " + gateway.metadata.namespace + "/" + gateway.metadata.name
          layer := Layer{source, gateway.metadata.namespace, to_str_map(gateway.metadata.annotations)}
          a := ReadLayers(object.kind, object, layer)
          for setting in keys(a.settings) | reject(name => isSupported(a, name)) {
            if a.settings[setting] {
              reportUnsupported(a, setting)
            }
            delete(a.settings.(map[string]any), setting)
          }
          if regex_search(tostring(a.settings["auth-url"]), `^[^/]+//\$`) {
            Invalid(a, "auth-url", "on a " + object.kind + ", the URL must name the auth service")
          }
          return a
        }

        // The settings of policies replace those of annotations.
        var WithPolicySettings = func(a map[string]any, settings any, sources any) map[string]any {
          // A route's author knows which responses must not be shared, so a policy only adds to that.
          overrides := merge(settings, nil)
          for name in []string{"cache-key", "cache-exclude-paths", "cache-exclude-content-types"} {
            if overrides[name] and a.settings[name] {
              overrides[name] = append(toStringSlice(overrides[name]), toStringSlice(a.settings[name])...)
            }
          }
          if not fallback(a.settings["cache-enable"], true) and not a.sources["cache-enable"].layer {
            delete(overrides, "cache-enable")
          }
          a = merge(a, nil)
          a["settings"], a["sources"] = merge(a.settings, overrides), merge(a.sources, sources)
          return a
        }
      %%}

  util-annotate-rule:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-gateway-annotations" for ReadRouteAnnotations, WithPolicySettings -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-policy-context" for PolicyContext -%}
      {%- import "util-route-draft" for ReadView, WriteRuleView -%}
      {%- import "util-route-features" for HasGuardThat, UserSettings -%}
      {%- import "util-route-filters" for StepsAdvice, StepsPattern -%}
      {%- import "util-route-guards" for Guard, RulePolicies -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Gives the annotation-policy-* snippets the variables that they have for an Ingress.
        var AnnotateRule = func(
          attachment Attachment, rule RouteRule, route RouteView, options map[string]any, gateway KubeObject,
          hasPolicies bool,
        ) {
          object := attachment.Route
          if isNil(options[attachment.Gateway.key]) {
            options[attachment.Gateway.key] = ReadRouteAnnotations(object, gateway)
          }
          var a Annotations = options[attachment.Gateway.key]
          current, rulePolicies := ReadView(route), &RulePolicies{}
          rulePolicies.Authenticates = current.FilterGuards != ""
          rulePolicies.HasDeadline = regex_search(tostring(rule.timeouts.request), "[1-9]")
          if current.IsChallenge {
            a = ChallengeContext(a, IsSolverRoute(object))
          }
          if hasPolicies {
            policyContext := &PolicyContext{
              Attachment: attachment, Rule: rule, Annotations: a, Options: options, View: route, Draft: &current,
              Policies: rulePolicies,
            }
            _ = render_glob "rule-policies-*" inherit_context
          }
          if rulePolicies.Settings {
            a = WithPolicySettings(a, rulePolicies.Settings, rulePolicies.Sources)
          }
          var s, settings map[string]any = a.settings, a.settings
          if UserSettings(a) {
            current.BackendSettings = merge(current.BackendSettings, map[string]any{"annotations": a})
          }
          current.Steps += rulePolicies.Guards + rulePolicies.ConsumerLimits
          WriteRuleView(route, current)
          route.inheritedPolicies = rulePolicies.Inherited

          var ingress, path, canary any = object, nil, nil
          rank, canaryKey := AgeRank(object), ""
          routeGuard := Guard{Settings: s, Context: a, Namespace: object.metadata.namespace, Rank: rank}
          routeGuard.HasConsumer = rulePolicies.HasConsumer or HasGuardThat(s, "identifiesConsumer")
          if s or rulePolicies.WAFs {
            routeContext := RouteContext{
              annotations: a, settings: s, ingress: object, options: options, route: route, rank: rank,
            }
            route.policy = join_tokens(render_glob "annotation-policy-*" inherit_context, StepsPattern, StepsAdvice)
            route.filterGuards = ""
          }
          if route.policy contains "basic_auth," and route.policy contains "jwt," {
            _ = render "route-authorization-conflict" inherit_context
          }
          route.closed = route.closed or a.closed
          // Admission already has the annotation's warning.
          if a.unresolved and not route.unresolved and renderSubject.mode != "admission" {
            route.unresolved = a.unresolved
          }
        }
      %%}

  # TLS and TCP routes can check only addresses. It comes last, so that it sees the steps of all hooks.
  # Inherits: object, route
  gateway-route-zzz-streams:
    template: |
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-route-filters" for GuardsOfStream, ReadSteps -%}
      {%%-
        if not IsStreamRoute(object) or route.closed {
          return
        }
        guards := GuardsOfStream(tostring(route.firstSteps) + tostring(route.policy) + tostring(route.lastSteps))
        addressSteps := []string{"allow", "deny", "client_list"}
        if lost := ReadSteps(join(guards, "")) | reject(step => addressSteps contains step.Name); lost {
          route["closed"] = true
          problem := "The access check " + lost[0].Name + " cannot be enforced on a " + object.kind
          recordEvent(object, "UnsupportedGuard", problem + ", so it accepts no connections.")
        }
      -%%}

  # Runs the annotation-backend-* snippets for a user's own annotations, with the variables that they have for an
  # Ingress. The bundled settings reach a backend through policies instead.
  # Inherits: ruleBackend
  gateway-rule-backend-600-annotations:
    template: |
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-rule-backend-hooks" for RunRuleBackendHooks -%}
      {%%-
        if ruleBackend.settings.annotations and (ruleBackend.hop == "" or ruleBackend.hop == "http") {
          RunRuleBackendHooks(ruleBackend)
        }
      -%%}

  util-rule-backend-hooks:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        var RunRuleBackendHooks = func(ruleBackend RuleBackend) {
          object, rule, hop := ruleBackend.object, ruleBackend.rule, ruleBackend.hop
          context, svcName, serverOpts := ruleBackend.settings.annotations, ruleBackend.serviceName, ruleBackend.backend
          s := UserSettings(context)
          settings, sources, options := s, merge(context.sources, nil), map[string]any{}
          a := Annotations{object: object, settings: s, sources: sources}
          ref := append(toSlice(rule.backendRefs) | filter(each => each.name == svcName), nil)[0]
          service := ServiceForHooks(fallback(ref.namespace, object.metadata.namespace), svcName, tostring(ref.port))
          var ingress, path any = object, nil
          port, portName, owner := toint(ref.port), "", serverOpts.owner
          add := func(option string, text string) { AddLine(serverOpts, option, text) }
          backendContext := BackendContext{
            annotations: a, settings: s, ingress: ingress, serviceName: svcName, backend: serverOpts,
          }
          _ = render_glob "annotation-backend-*" inherit_context
          // Only a policy's timeouts give the backend an owner.
          serverOpts["owner"] = owner
          if a.closed and serverOpts.mode == "tcp" {
            add("body", "tcp-request content reject")
          } else if a.closed {
            add("body", "http-request set-var(txn.reason) str(invalid_backend)")
            add("body", "http-request deny deny_status 503")
          }
        }
      %%}
