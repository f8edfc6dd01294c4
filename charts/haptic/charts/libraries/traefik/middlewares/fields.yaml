# The record of a translated Middleware, and the check of its fields against known-fields.yaml.
templateSnippets:
  util-traefik-middleware:
    template: |
      {%- import "util-traefik-differences" for IsAccepted, OrAccept -%}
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

        var locate = func(middleware Middleware, field string) string {
          return trimRight("spec." + middleware.kind + "." + abbreviate(field, 80), ".")
        }

        // Closes the Middleware's routes. Only the first problem is kept.
        var Unsupported = func(middleware Middleware, field string, problem string) {
          if middleware.problem == "" {
            middleware.problem = locate(middleware, field) + " " + problem
          }
        }

        // The same for a field that Traefik rejects too. Admission denies such a Middleware.
        var Invalid = func(middleware Middleware, field string, problem string) {
          middleware.isInvalid = middleware.isInvalid or middleware.problem == ""
          Unsupported(middleware, field, problem)
        }

        // Notes a field that has no effect here.
        var Ignore = func(middleware Middleware, field string) {
          middleware.ignored = append(middleware.ignored, locate(middleware, field))
        }

        // Closes the routes, unless the operator has accepted the difference with the field's name.
        var Unenforced = func(middleware Middleware, field string, problem string) {
          if IsAccepted(field) {
            Ignore(middleware, field)
          } else {
            Unsupported(middleware, field, problem + OrAccept(field))
          }
        }
      %%}

  util-traefik-middleware-fields:
    template: |
      {%- import "util-route-filters" for IsHeaderValue -%}
      {%- import "util-traefik-middleware" for Ignore, Invalid, Middleware, Unsupported -%}
      {%%
        // An unknown field of these kinds could be a restriction.
        var guards = []string{
          "basicAuth", "chain", "forwardAuth", "inFlightReq", "ipAllowList", "ipWhiteList", "rateLimit",
        }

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

        // A number or a bool counts as a text too.
        var isScalar = func(value any, kind string) bool {
          _, isList := value.([]any)
          if _, isMap := value.(map[string]any); isMap or isList {
            return false
          }
          switch kind {
          case "bool":
            _, isBool := value.(bool)
            return isBool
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

        // `kind` is a key of `expectations`.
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
        var CheckFields = func(middleware Middleware, settings any) {
          check := func(field string, value any, kind string) {
            switch {
            case isNil(value) or kind == "tuning" and toJSON(value) == "{}":
            case kind == "" and guards contains middleware.kind:
              Unsupported(middleware, field, "is not supported. Correct its name, or remove it")
            case kind == "" or kind == "tuning":
              Ignore(middleware, field)
            case not hasType(value, kind):
              Unsupported(middleware, field, "must be " + expectations[kind])
            }
          }
          if not hasType(settings, "object") {
            Invalid(middleware, "", "must be an object")
            return
          }
          for field in keys(settings) {
            value, known := settings[field], extraContext.traefikMiddlewareFields[middleware.kind][field]
            if not hasType(known, "object") {
              check(field, value, tostring(known))
            } else if not hasType(value, "object") {
              check(field, value, "object")
            } else {
              for inner in keys(value) {
                check(field + "." + inner, value[inner], tostring(known[inner]))
              }
            }
          }
        }
      %%}
