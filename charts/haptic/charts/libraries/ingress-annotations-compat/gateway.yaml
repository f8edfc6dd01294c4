# Connects the annotations to the gateway library. A Gateway's annotations are the host layer of its routes.
templatingSettings:
  extraContext:
    annotations:
      # The settings that Gateway API routes take. TLS and TCP routes take only the address lists.
      routeSettings:
        - "*list-source-range"
        - src-ip-header
        - allowed-methods
        - require-*
        - max-request-body-size
        - satisfy
        - rate-limit-*
        - auth-type
        - auth-secret*
        - auth-realm
        - auth-url
        - auth-method
        - auth-signin*
        - auth-request-redirect
        - auth-headers-*
        - api-key-*
        - jwt-*
        - waf*
        - cors-*
        - hsts*
        - https-redirect
        - https-redirect-code
        - https-redirect-port
        - permanent-redirect*
        - temporary-redirect*
        - root-redirect
        - fixed-response*
        - path-rewrite
        - request-set-header
        - request-id*
        - request-capture*
        - response-*
        - set-host
        - x-forwarded-prefix
        - forwardfor
        - access-log
        - cache-*

templateSnippets:
  gateway-route-500-annotations:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%%-
        key := split(attachment.Gateway.key, "/")
        var gateway any = resources.gateways.GetSingle(key[1], key[2])
        hasAnnotations := object.metadata.annotations or gateway.metadata.annotations or extraContext.routeDefaults
        if hasAnnotations or route.settings or route.wafs {
          _ = render "annotation-gateway-route" inherit_context
        }
      -%%}

  # Gives the annotation-policy-* snippets the variables that they have for an Ingress.
  annotation-gateway-route:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-annotations" for Invalid, Report -%}
      {%- import "util-gateway-backends" for IsStreamRoute -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route-layers" for Layer -%}
      {%%-
        dropUnsupported := func(a map[string]any) {
          patterns, supported := toStringSlice(extraContext.annotations.routeSettings), []string{}
          if IsStreamRoute(object) {
            patterns = []string{"*list-source-range"}
          }
          for pattern in patterns {
            supported = append(supported, toStringSlice(glob_match(keys(a.settings), pattern))...)
          }
          for setting in keys(a.settings) | reject(name => supported contains name) {
            // Defaults that a route's kind cannot use are meant for other routes.
            origin := a.sources[setting]
            isDefault := origin.layer == "extraContext.routeDefaults" or origin.layer and not origin.security
            if origin.setting == setting and a.settings[setting] and not isDefault {
              problem := "the annotation is not supported on " + object.kind + "s. Remove it"
              Report(a, origin, "UnsupportedAnnotation", problem, not origin.security)
            }
            delete(a.settings.(map[string]any), setting)
          }
          if regex_search(tostring(a.settings["auth-url"]), `^[^/]+//\$`) {
            Invalid(a, "auth-url", "on a " + object.kind + ", the URL must name the auth service")
          }
        }

        if isNil(options[attachment.Gateway.key]) {
          source := "Gateway " + gateway.metadata.namespace + "/" + gateway.metadata.name
          layer := Layer{source, gateway.metadata.namespace, to_str_map(gateway.metadata.annotations)}
          options[attachment.Gateway.key] = ReadLayers(object.kind, object, layer)
          dropUnsupported(options[attachment.Gateway.key])
        }
        var a map[string]any = options[attachment.Gateway.key]
        if route.isChallenge {
          a = ChallengeContext(a, IsSolverRoute(object))
        }
        // The settings of policies replace those of annotations.
        if route.settings {
          // A route's author knows which responses must not be shared, so a policy only adds to that.
          overrides := merge(route.settings, nil)
          for name in []string{"cache-key", "cache-exclude-paths", "cache-exclude-content-types"} {
            if overrides[name] and a.settings[name] {
              overrides[name] = append(toStringSlice(overrides[name]), toStringSlice(a.settings[name])...)
            }
          }
          if not fallback(a.settings["cache-enable"], true) and not a.sources["cache-enable"].layer {
            delete(overrides, "cache-enable")
          }
          a = merge(a, nil)
          a["settings"], a["sources"] = merge(a.settings, overrides), merge(a.sources, route.sources)
        }
        var s, settings map[string]any = a.settings, a.settings
        var ingress, path, canary any = object, nil, nil
        rank, canaryKey := AgeRank(object), ""
        if s or route.wafs {
          route["policy"] = render_glob "annotation-policy-*" inherit_context
        }
        route["closed"] = route.closed or a.closed
      -%%}
