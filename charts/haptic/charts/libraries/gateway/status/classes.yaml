templateSnippets:
  status-patches-500-gateway-classes:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gatewayClasses, effects: [statusPatch]}
    template: |
      {%- import "util-gateway" for Condition -%}
      {%- import "util-gateway-parameters" for ClassParameters -%}
      {%%-
        if item.spec.controllerName == extraContext.gatewayClass.controllerName {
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
    requires: [listenerSets]
    template: |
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
      GatewayInfrastructure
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
      HTTPRouteRetry
      HTTPRouteRetryBackendTimeout
      HTTPRouteRetryConnectionError
      HTTPRouteSchemeRedirect
      ListenerSet
      ReferenceGrant
      TCPRoute
      TLSRoute
      TLSRouteModeMixed
      TLSRouteModeTerminate
