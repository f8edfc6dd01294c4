# Cross-origin resource sharing (CORS): lets scripts of other origins use the route.
templatingSettings:
  extraContext:
    routeFeatures:
      cors:
        title: CORS
        doc: Lets scripts of other origins use the route.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        enabledBy: [cors-enable]
    annotationSettings:
      cors-enable:
        feature: cors
        type: bool
        doc: Adds CORS headers and answers preflight requests before authentication.
      cors-allow-origin:
        feature: cors
        type: origins
        security: true
        defaultDoc: "`*`"
        doc: Origins whose scripts may read the route's responses.
      cors-allow-origin-regex:
        feature: cors
        type: regex
        security: true
        doc: Allows the origins that match this expression as a whole.
      cors-allow-methods:
        feature: cors
        type: tokens
        doc: Methods that scripts of other origins may use.
        defaultDoc: GET, PUT, POST, DELETE, PATCH and OPTIONS
      cors-allow-headers:
        feature: cors
        type: tokens
        doc: Request headers that scripts of other origins may send.
        defaultDoc: common headers, including Authorization and Content-Type
      cors-expose-headers: {feature: cors, type: tokens, doc: Response headers that scripts may read.}
      cors-allow-credentials:
        feature: cors
        type: bool
        security: true
        doc: Lets scripts of other origins make requests with cookies, except for the origin `*`.
      cors-max-age:
        feature: cors
        type: number
        defaultDoc: "`86400`"
        doc: Seconds for which browsers may cache a preflight response.

templateSnippets:
  # Before access control, because preflight requests carry no credentials.
  # Inherits: routeContext, s
  annotation-policy-160-cors:
    template: |
      {%- import "util-cors-step" for BuildCORS -%}
      {%%-
        if s["cors-enable"] {
          show BuildCORS(routeContext)
        }
      -%%}

  util-cors-step:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-route-headers" for CORS, CORSStep -%}
      {%%
        const usualMethods = "GET PUT POST DELETE PATCH OPTIONS"
        const usualHeaders = "Authorization Cache-Control Content-Type DNT If-Modified-Since Keep-Alive Range " +
          "User-Agent X-Requested-With"

        // Returns the step that answers preflight requests and adds the CORS headers.
        var BuildCORS = func(context RouteContext) string {
          s, sources := context.settings, context.annotations.sources
          origins := toStringSlice(s["cors-allow-origin"])
          if isNil(s["cors-allow-origin"]) and not s["cors-allow-origin-regex"] {
            origins = []string{"*"}
          }
          // ingress-nginx sends "*" and each list as they were written, instead of echoing the request's values.
          isNginx := sources["cors-enable"].library == "nginx-ingress" or s["nginx-compatible"]
          isStatic := isNginx and not s["cors-allow-origin-regex"]
          listOf := func(setting string, defaultWords string) []string {
            source := sources[setting]
            if isStatic and source.setting == setting and regex_search(source.text, `^[-.\w*, ]+$`) {
              return []string{source.text}
            }
            return toStringSlice(s[setting] | fallback(regexp(`\S+`).FindAll(defaultWords, -1)))
          }
          return CORSStep(CORS{
            Origins: origins,
            OriginPattern: s["cors-allow-origin-regex"],
            Methods: listOf("cors-allow-methods", usualMethods),
            Headers: listOf("cors-allow-headers", usualHeaders),
            ExposedHeaders: listOf("cors-expose-headers", ""),
            // With credentials, echoing every origin would let any site read a signed-in user's data.
            Credentials: s["cors-allow-credentials"] and (isStatic or origins not contains "*"),
            IsStatic: isStatic,
            MaxAge: s["cors-max-age"] | fallback(86400),
          })
        }
      %%}
