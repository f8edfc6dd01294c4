templatingSettings:
  extraContext:
    routeFeatures:
      cors:
        title: CORS
        doc: Lets scripts of other origins use the route.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      cors-enable:
        feature: cors
        type: bool
        doc: Adds CORS headers and answers preflight requests before authentication.
      cors-allow-origin: {feature: cors, type: origins, security: true, doc: "Allowed origins. The default is `*`."}
      cors-allow-origin-regex: {feature: cors, type: regex, security: true, doc: Allows origins that match as a whole.}
      cors-allow-methods:
        feature: cors
        type: tokens
        doc: "The default is GET, PUT, POST, DELETE, PATCH and OPTIONS."
      cors-allow-headers:
        feature: cors
        type: tokens
        doc: Allowed request headers. The default includes Authorization and Content-Type.
      cors-expose-headers: {feature: cors, type: tokens, doc: Response headers that scripts may read.}
      cors-allow-credentials:
        feature: cors
        type: bool
        security: true
        doc: "Allows cookies, except for the origin `*`."
      cors-max-age: {feature: cors, type: number, doc: Seconds to cache a preflight response.}
