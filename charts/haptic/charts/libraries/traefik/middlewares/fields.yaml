templateSnippets:
  util-traefik-middleware:
    template: |
      {%%
        type ResponseHeader record { name, step string }

        // What routes need of a Middleware.
        type Middleware record {
          namespace, name string
          // The key below `spec`, such as stripPrefix.
          kind string
          // Why its routes are closed. With `isInvalid`, Traefik would not run it either.
          problem string
          isInvalid bool
          // The fields that have no effect.
          ignored []string
          steps string
          // In the order of their effect: a later one replaces an earlier one.
          responseHeaders []ResponseHeader
          // The checked settings of a kind whose steps depend on other objects, or on the route.
          settings any
        }

        var Unsupported = func(m Middleware, field string, problem string) {
          if m.problem == "" {
            m.problem = trimRight("spec." + m.kind + "." + abbreviate(field, 80), ".") + " " + problem
          }
        }

        var Invalid = func(m Middleware, field string, problem string) {
          m.isInvalid = m.isInvalid or m.problem == ""
          Unsupported(m, field, problem)
        }

        var Ignore = func(m Middleware, field string) {
          m.ignored = append(m.ignored, trimRight("spec." + m.kind + "." + abbreviate(field, 80), "."))
        }
      %%}

  util-traefik-middleware-fields:
    template: |
      {%- import "util-route-filters" for IsHeaderValue -%}
      {%- import "util-traefik-middleware" -%}
      {%%
        const allowList = `sourceRange:list rejectStatusCode:number ipStrategy:object ipStrategy.depth:number
          ipStrategy.excludedIPs:list`

        // The fields of each supported kind, as PATH:TYPE. A field of the type `tuning` is ignored.
        var KnownFields = map[string]string{
          "addPrefix": "prefix:text",
          "basicAuth": "secret:text realm:text removeHeader:bool headerField:name",
          "buffering": "maxRequestBodyBytes:number",
          "chain": "middlewares:references",
          "compress": "excludedContentTypes:list includedContentTypes:list encodings:list",
          "errors": `status:list statusRewrites:map query:text errorRequestHeaders:names service:object
            service.name:text service.namespace:text service.port:text service.kind:text service.scheme:text`,
          "forwardAuth": `address:text trustForwardHeader:bool authResponseHeaders:names authResponseHeadersRegex:text
            authRequestHeaders:names addAuthCookiesToResponse:names headerField:name forwardBody:bool
            maxBodySize:number preserveLocationHeader:bool preserveRequestMethod:bool authSigninURL:text
            maxResponseBodySize:tuning tls:object tls.caSecret:text tls.insecureSkipVerify:bool tls.caOptional:tuning`,
          "headers": `customRequestHeaders:map customResponseHeaders:map accessControlAllowCredentials:bool
            accessControlAllowHeaders:list accessControlAllowMethods:list accessControlAllowOriginList:list
            accessControlAllowOriginListRegex:list accessControlExposeHeaders:list accessControlMaxAge:number
            addVaryHeader:bool allowedHosts:list hostsProxyHeaders:names sslProxyHeaders:map stsSeconds:number
            stsIncludeSubdomains:bool stsPreload:bool forceSTSHeader:bool frameDeny:bool customFrameOptionsValue:lines
            contentTypeNosniff:bool browserXssFilter:bool customBrowserXSSValue:lines contentSecurityPolicy:lines
            contentSecurityPolicyReportOnly:lines publicKey:lines referrerPolicy:lines permissionsPolicy:lines
            isDevelopment:bool`,
          "ipAllowList": allowList,
          "ipWhiteList": allowList,
          "rateLimit": `average:number period:text burst:number redis:tuning sourceCriterion:object
            sourceCriterion.requestHeaderName:name sourceCriterion.requestHost:bool sourceCriterion.ipStrategy:tuning`,
          "redirectRegex": "regex:text replacement:text permanent:bool",
          "redirectScheme": "scheme:text port:text permanent:bool",
          "replacePath": "path:text",
          "replacePathRegex": "regex:text replacement:text",
          "stripPrefix": "prefixes:list forceSlash:bool",
        }

        // An unknown field of these kinds could be a restriction.
        var guards = []string{"basicAuth", "chain", "forwardAuth", "ipAllowList", "ipWhiteList", "rateLimit"}

        var expectations = map[string]string{
          "bool": "true or false", "number": "a whole number", "text": "one line of text", "name": "a header name",
          "lines": "text without control characters", "list": "a list of single lines", "names": "a list of names",
          "map": "a map of texts without control characters", "object": "an object",
          "references": "a list of objects with a name",
        }

        // A header's value may be a YAML block.
        var OneLine = func(value any) string {
          return strip(tostring(value) | replace("\r", " ") | replace("\n", " "))
        }

        var isScalar = func(value any, kind string) bool {
          _, isList := value.([]any)
          if _, isMap := value.(map[string]any); isMap or isList {
            return false
          }
          switch kind {
          case "bool":
            return toJSON(value) == "true" or toJSON(value) == "false"
          case "number":
            return regex_search(toJSON(value), `^-?\d{1,15}$`)
          case "name":
            return len(tostring(value)) < 256 and regex_search(tostring(value), `^[-.\w]*$`)
          case "lines":
            return IsHeaderValue(OneLine(value))
          }
          return IsHeaderValue(strip(tostring(value)))
        }

        var isReference = func(value any) bool {
          _, isMap := value.(map[string]any)
          return isMap and isScalar(value.name, "text") and isScalar(value.namespace, "text")
        }

        var hasType = func(value any, kind string) bool {
          items, isList := value.([]any)
          entries, isMap := value.(map[string]any)
          switch kind {
          case "list":
            return isList and not (items | reject(each => isScalar(each, "text")))
          case "names":
            return isList and not (items | reject(each => isScalar(each, "name")))
          case "references":
            return isList and not (items | reject(each => isReference(each)))
          case "map":
            return isMap and not (keys(entries) | reject(key => isScalar(entries[key], "lines")))
          case "object":
            return isMap
          }
          return isScalar(value, kind)
        }

        // Reports the fields that are unknown or have another type. Messages leave out values, which may be secret.
        var CheckFields = func(m Middleware, settings any) {
          types := map[string]string{}
          for entry in regexp(`(\S+):(\w+)`).FindAllSubmatch(KnownFields[m.kind], -1) {
            types[entry[1]] = entry[2]
          }
          check := func(field string, value any) {
            switch {
            case isNil(value):
            case types[field] == "" and guards contains m.kind:
              Unsupported(m, field, "is not supported. Remove it")
            case types[field] == "" or types[field] == "tuning":
              Ignore(m, field)
            case not hasType(value, types[field]):
              Unsupported(m, field, "must be " + expectations[types[field]])
            }
          }
          if not hasType(settings, "object") {
            Invalid(m, "", "must be an object")
            return
          }
          for field in keys(settings) {
            check(field, settings[field])
            if types[field] == "object" and m.problem == "" {
              for inner in keys(settings[field]) {
                check(field + "." + inner, settings[field][inner])
              }
            }
          }
        }
      %%}
