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
  # Inherits: a, s
  annotation-policy-160-cors:
    template: |
      {%- import "util-route-headers" for CORS, CORSStep -%}
      {%%-
        if not s["cors-enable"] {
          return
        }
        origins := toStringSlice(s["cors-allow-origin"])
        if isNil(s["cors-allow-origin"]) and not s["cors-allow-origin-regex"] {
          origins = []string{"*"}
        }
        isNginx := a.sources["cors-enable"].library == "nginx-ingress" or s["nginx-compatible"]
        isStatic := isNginx and not s["cors-allow-origin-regex"]
        list := func(name string, otherwise string) []string {
          // ingress-nginx sends a list as it was written.
          origin := a.sources[name]
          if isStatic and origin.setting == name and regex_search(tostring(origin.text), `^[-.\w*, ]+$`) {
            return []string{origin.text}
          }
          return toStringSlice(s[name] | fallback(regexp(`\S+`).FindAll(otherwise, -1)))
        }
        headers := "Authorization Cache-Control Content-Type DNT If-Modified-Since Keep-Alive Range User-Agent"
        show CORSStep(CORS{
          Origins: origins,
          OriginPattern: s["cors-allow-origin-regex"],
          Methods: list("cors-allow-methods", "GET PUT POST DELETE PATCH OPTIONS"),
          Headers: list("cors-allow-headers", headers + " X-Requested-With"),
          ExposedHeaders: list("cors-expose-headers", ""),
          // With credentials, echoing every origin would let any site read a signed-in user's data.
          Credentials: s["cors-allow-credentials"] and (isStatic or origins not contains "*"),
          IsStatic: isStatic,
          MaxAge: s["cors-max-age"] | fallback(86400),
        })
      -%%}
