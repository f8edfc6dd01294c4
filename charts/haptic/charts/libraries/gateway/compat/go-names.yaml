# Go HAPTIC's names for the watched resources, with the names that they have here.
templatingSettings:
  extraContext:
    renamedResources:
      backendtlspolicies: {to: backendTLSPolicies}
      configmaps: {to: configMaps}
      gatewayclasses: {to: gatewayClasses}
      grpcroutes: {to: grpcRoutes}
      httproutes: {to: httpRoutes}
      listenersets: {to: listenerSets}
      referencegrants: {to: referenceGrants}
      tcproutes: {to: tcpRoutes}
      tlsroutes: {to: tlsRoutes}
