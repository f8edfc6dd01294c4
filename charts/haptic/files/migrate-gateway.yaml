# What `haptic migrate-check` knows about the objects of other Gateway API implementations, by GROUP/KIND and field of
# their spec. Its type is Catalog in src/toolkit/migration/check/gateway/catalog.ts.
#   use       what replaces the field
#   policy    the field of HAProxyRoutePolicy that replaces it
#   filter    the filter that replaces it
#   security  losing the field loses a protection
#   harmless  fields that protect nothing and have no equivalent
#   all       describes the whole object
#   groups    fields that only hold further fields
#   defaultOf          the object named `default` applies to everything that this implementation serves
#   selectsEverywhere  targetSelectors may reach other namespaces, as from kgateway's global policy namespace
# Any other kind or field may hold a protection.
kinds:
  gateway.envoyproxy.io/SecurityPolicy:
    fields:
      basicAuth: &basic {policy: authentication.basic, security: true}
      apiKeyAuth: &apiKey {policy: authentication.apiKey, security: true}
      jwt: &jwt {policy: authentication.jwt, security: true}
      oidc: &oidc {policy: authentication.oidc, security: true}
      extAuth: &external {filter: ExternalAuth, security: true}
      authorization: &authorization
        use: sourceAddress for addresses, and authentication.jwt for claims, in an HAProxyRoutePolicy
        security: true
      cors: &cors {filter: CORS}
  gateway.envoyproxy.io/BackendTrafficPolicy:
    fields:
      rateLimit: &rateLimit {policy: rateLimit, security: true}
      requestBuffer: &bodySize {policy: request.maxBodySize, security: true}
      loadBalancer: &balance {policy: backend.loadBalancing}
      healthCheck: &health {policy: backend.healthCheck}
      circuitBreaker: &connections {policy: backend.maxConnections}
      retry: &retry {policy: backend.retry}
      timeout: &timeouts {policy: backend.timeouts}
      compression: &compression {policy: backend.compression}
      compressor: *compression
      proxyProtocol: {policy: backend.proxyProtocol}
      responseOverride: &errors {policy: errorPages}
    harmless: [tcpKeepalive, connection, dns, http2, useClientProtocol, httpUpgrade, telemetry]
  gateway.envoyproxy.io/ClientTrafficPolicy:
    fields:
      tls: {use: spec.tls.frontend of the Gateway for client certificates and extraContext.minTLSVersion, security: true}
      clientIPDetection: &trusted {use: extraContext.trustedProxies, security: true}
      enableProxyProtocol: &proxyProtocol {use: extraContext.proxyProtocol, security: true}
      proxyProtocol: *proxyProtocol
      timeout: {use: extraContext.timeouts}
      http3: {use: extraContext.http3}
    harmless: [tcpKeepalive, connection, http1, http2, healthCheck]
  gateway.envoyproxy.io/EnvoyExtensionPolicy: &code
    all: {use: a WAF or a template snippet, security: true}
  gateway.envoyproxy.io/EnvoyPatchPolicy: *code
  gateway.envoyproxy.io/HTTPRouteFilter:
    fields:
      urlRewrite: &rewrites {policy: rewrites}
      directResponse: &fixed {policy: fixedResponse}
      credentialInjection: {use: the filter ExternalAuth with a service that returns the credential header}
  gateway.envoyproxy.io/EnvoyProxy: &parameters {parameters: true}

  gateway.kgateway.dev/TrafficPolicy:
    selectsEverywhere: true
    fields:
      basicAuth: *basic
      apiKeyAuth: *apiKey
      jwtAuth: *jwt
      jwt: *jwt
      oauth2: *oidc
      extAuth: *external
      rbac: *authorization
      rateLimit: *rateLimit
      buffer: *bodySize
      cors: *cors
      retry: *retry
      timeouts: *timeouts
      compression: *compression
      urlRewrite: *rewrites
      autoHostRewrite: {filter: URLRewrite}
      # Pods may trust a request header that the proxy used to overwrite.
      headerModifiers: &headers {use: the filters RequestHeaderModifier and ResponseHeaderModifier, security: true}
      transformation: *headers
  gateway.kgateway.dev/BackendConfigPolicy:
    selectsEverywhere: true
    fields:
      tls: &backendTLS {use: a BackendTLSPolicy, security: true}
      loadBalancer: *balance
      healthCheck: *health
      circuitBreakers: *connections
      connectTimeout: *timeouts
    harmless: [tcpKeepalive, perConnectionBufferLimitBytes, commonHttpProtocolOptions, http1ProtocolOptions, http2ProtocolOptions, outlierDetection]
  gateway.kgateway.dev/HTTPListenerPolicy: &listener
    selectsEverywhere: true
    groups: [default, perPort, listener, httpSettings]
    fields:
      proxyProtocol: *proxyProtocol
      clientCertificateValidation: {use: spec.tls.frontend of the Gateway, security: true}
      useRemoteAddress: *trusted
      xffNumTrustedHops: *trusted
    harmless: [accessLog, tracing, upgradeConfig, serverHeaderTransformation, streamIdleTimeout, idleTimeout, healthCheck, preserveHttp1HeaderCase,
      port, perConnectionBufferLimitBytes]
  gateway.kgateway.dev/ListenerPolicy: *listener
  gateway.kgateway.dev/DirectResponse: {all: *fixed}
  gateway.kgateway.dev/GatewayParameters: *parameters

  # Without a target, these apply to the pods that they select, or to all of their namespace or of the mesh.
  security.istio.io/AuthorizationPolicy: {selectsPods: true, all: *authorization}
  security.istio.io/RequestAuthentication: {selectsPods: true, all: *jwt}
  networking.istio.io/EnvoyFilter: &extension {<<: *code, selectsPods: true}
  extensions.istio.io/WasmPlugin: *extension
  extensions.istio.io/TrafficExtension: *extension
  telemetry.istio.io/Telemetry: {selectsPods: true, all: {use: the chart's telemetry values}}
  networking.istio.io/DestinationRule:
    root: trafficPolicy
    fields:
      tls: *backendTLS
      loadBalancer: *balance
      connectionPool: *connections
    harmless: [outlierDetection]

  traefik.io/Middleware:
    fields:
      basicAuth: *basic
      forwardAuth: *external
      ipAllowList: &allow {policy: sourceAddress.allow, security: true}
      ipWhiteList: *allow
      rateLimit: *rateLimit
      inFlightReq: {policy: rateLimit.concurrentRequests, security: true}
      buffering: *bodySize
      headers: *headers
      redirectScheme: &redirect {filter: RequestRedirect}
      redirectRegex: *redirect
      stripPrefix: &prefix {filter: URLRewrite}
      addPrefix: *prefix
      replacePath: *prefix
      replacePathRegex: *rewrites
      stripPrefixRegex: *rewrites
      compress: *compression
      retry: *retry
      errors: *errors
  traefik.io/TLSOption: &tlsOption
    defaultOf: traefik
    fields:
      clientAuth: {use: "spec.tls.frontend of the Gateway, or haproxy-haptic.org/auth-tls-secret", security: true}
      minVersion: {use: extraContext.minTLSVersion, security: true}
      cipherSuites: {use: extraContext.tlsCiphers, security: true}
    harmless: [maxVersion, alpnProtocols, curvePreferences, preferServerCipherSuites]
  traefik.containo.us/TLSOption: *tlsOption

  gateway.networking.x-k8s.io/XBackendTrafficPolicy:
    fields:
      sessionPersistence: {use: the rule's sessionPersistence}
    harmless: [retryConstraint]

# Class names that tell the implementation without the GatewayClass.
implementations: '^eg |envoy|istio|traefik|kgateway|cilium|nginx|kong|contour'
# In the JSON of a Service, of parameters or of annotations: a sign that a load balancer is not public.
restricted: 'internal|private|intranet|ClusterIP|NodePort|source-?ranges|loadBalancerClass|loadBalancerIP|address-pool'
# In parameters: free-form changes to the proxy.
patched: '"(bootstrap|patch|\w+Overlay)":'
# In a key and value of tls.options: HAPTIC closes the listener, or serves it without a protection.
closingOptions: 'kgateway\.dev/verify-|tls-terminate-mode","(ISTIO_)?MUTUAL'
protectiveOptions: 'verif|mutual|client|version|cipher'
# The labels with which implementations name a Gateway on its pods and its Service.
gatewayLabels: [gateway.networking.k8s.io/gateway-name, istio.io/gateway-name, gateway.envoyproxy.io/owning-gateway-name]
# Routes of their own, which HAPTIC does not read.
ownRoutes: [networking.istio.io/VirtualService, projectcontour.io/HTTPProxy]
