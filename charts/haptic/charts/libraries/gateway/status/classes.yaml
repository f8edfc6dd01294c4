# The status of a GatewayClass: whether it is accepted, and its supportedFeatures.
templateSnippets:
  status-patches-500-gateway-classes:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gatewayClasses, effects: [recordEvent, statusPatch]}
    template: |
      {%- import "util-gateway" for Condition -%}
      {%- import "util-gateway-parameters" for ClassParameters -%}
      {%- import "util-gateway-unknown-fields" for ReportUnknownFields, UnknownFields -%}
      {%%-
        if item.spec.controllerName == extraContext.gatewayClass.controllerName {
          ReportUnknownFields(item, UnknownFields(item))
          status := map[string]any{"conditions": []any{Condition(item, "Accepted", ClassParameters(item).Problem)}}
          if features := strip(render_glob "gateway-supported-features*"); features != "" {
            names := sort_strings(split(features, "\n"))
            status["supportedFeatures"] = names | map(name => map[string]any{"name": name})
          }
          statusPatch(item, map[string]any{"rendered": status})
        }
      -%%}

  # The conformance suite tests what this list claims. It describes CRD versions with ListenerSets (1.5 and later).
  gateway-supported-features:
    requires: [gateways, httpRoutes, listenerSets]
    template: |
      {# Schemas name no version. 1.6 raised this limit from 8, and 1.7 added this default. No schema counts as 1.6. #}
      {% isBefore16 := resources.gateways.Schema("spec.infrastructure.annotations").maxProperties == 8 %}
      {% isSince17 := not isNil(resources.httpRoutes.Schema("spec.rules.retry.attempts")["default"]) %}
      BackendTLSPolicy
      BackendTLSPolicySANValidation
      GRPCRoute
      GRPCRouteNamedRouteRule
      Gateway
      GatewayAddressEmpty
      GatewayBackendClientCertificate
      GatewayFrontendClientCertificateValidation
      GatewayFrontendClientCertificateValidationInsecureFallback
      GatewayHTTPListenerIsolation
      GatewayHTTPSListenerDetectMisdirectedRequests
      GatewayPort8080
      GatewayStaticAddresses
      HTTPRoute
      HTTPRoute303RedirectStatusCode
      HTTPRoute307RedirectStatusCode
      HTTPRoute308RedirectStatusCode
      HTTPRouteBackendProtocolH2C
      HTTPRouteBackendProtocolWebSocket
      HTTPRouteBackendRequestHeaderModification
      HTTPRouteBackendTimeout
      HTTPRouteCORS
      HTTPRouteDestinationPortMatching
      HTTPRouteHostRewrite
      HTTPRouteMethodMatching
      HTTPRouteNamedRouteRule
      HTTPRouteParentRefPort
      HTTPRoutePathRedirect
      HTTPRoutePathRewrite
      HTTPRoutePortRedirect
      HTTPRouteQueryParamMatching
      HTTPRouteRequestMirror
      HTTPRouteRequestMultipleMirrors
      HTTPRouteRequestPercentageMirror
      HTTPRouteRequestTimeout
      HTTPRouteResponseHeaderModification
      HTTPRouteSchemeRedirect
      ListenerSet
      ReferenceGrant
      TLSRoute
      TLSRouteModeMixed
      TLSRouteModeTerminate
      {% if isBefore16 %}
      GatewayInfrastructurePropagation
      {% else %}
      GatewayInfrastructure
      HTTPRouteRetryConnectionError
      TCPRoute
      {% end %}
      {% if isSince17 %}
      GRPCRouteRequestHeaderModifier
      HTTPRouteBackendURLRewrite
      HTTPRouteRetryCodes
      {% else if not isBefore16 %}
      HTTPRouteRetry
      HTTPRouteRetryBackendTimeout
      {% end %}
      {% if isSince17 and extraContext.gateway.routeHostnamePrecedence %}
      GatewayRouteHostnameIntersectionPrecedence
      {% end %}
      {% if isSince17 and not isNil(resources.httpRoutes.Schema("spec.rules.filters.externalAuth")) %}
      HTTPRouteExternalAuth
      HTTPRouteExternalAuthForwardBody
      HTTPRouteExternalAuthHTTP
      {% end %}
      {% if not isNil(resources.gateways.Schema("spec.listeners.filters.requests")["type"]) %}
      GatewayListenerFilters
      {% end %}
      {% hasRoutability := not isNil(resources.gateways.Schema("spec.addresses.routability")["type"]) %}
      {% if hasRoutability and extraContext.gateway.service.enabled %}
      GatewayAddressRoutability
      GatewayAddressRoutabilityCluster
      {% end %}
