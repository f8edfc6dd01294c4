templatingSettings:
  extraContext:
    routeFeatures:
      external-auth:
        title: External authentication
        doc: Asks an auth service about each request.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
    annotationSettings:
      auth-url:
        feature: external-auth
        type: url
        security: true
        guard: true
        doc: Allows a request if this URL returns 2xx.
      auth-method:
        feature: external-auth
        values: [GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, "*"]
        security: true
        doc: "Method of the auth request. `*` repeats the client's."
      auth-signin: {feature: external-auth, type: location, doc: Redirects here when the auth service returns 401.}
      auth-signin-redirect-param:
        feature: external-auth
        type: token
        doc: Query parameter that carries the original URL to the sign-in page.
      auth-request-redirect:
        feature: external-auth
        type: template
        doc: X-Auth-Request-Redirect header of the auth request.
      auth-headers-configmap:
        feature: external-auth
        type: reference
        security: true
        doc: ConfigMap of further headers for the auth request.
      auth-headers-request:
        feature: external-auth
        type: tokens
        security: true
        optional: true
        doc: "Client headers sent to the auth service. The default is `*`."
      auth-headers-succeed:
        feature: external-auth
        type: tokens
        security: true
        optional: true
        doc: Headers of the auth response that are sent to pods in place of the client's.
      auth-headers-fail:
        feature: external-auth
        type: tokens
        doc: Relays the auth service's rejection with these headers.
      oauth:
        feature: external-auth
        values: [oauth2_proxy, oauth2-proxy]
        security: true
        defaults: {oauth-uri-prefix: /oauth2, oauth-headers: [X-Auth-Request-Email]}
        guard: true
        kinds: [Ingress]
        doc: Authenticates with an oauth2-proxy on the same host.
      oauth-uri-prefix:
        feature: external-auth
        type: path
        security: true
        kinds: [Ingress]
        doc: Path of the rule that serves oauth2-proxy.
      oauth-headers:
        feature: external-auth
        type: tokens
        security: true
        kinds: [Ingress]
        doc: Headers of oauth2-proxy that are sent to pods.
