# Each Middleware is checked and translated once, one stage before the routes. They read these cells of route-inputs:
#   traefik-middlewares        by NAMESPACE/NAME, the Middleware of fields.yaml
#   traefik-middleware-ids/ID  each NAMESPACE/NAME that ID@kubernetescrd can mean
#   traefik-allowed-networks   by NAMESPACE/NAME, the addresses of an allow list
templateSnippets:
  route-inputs-700-traefik-middlewares:
    requires: [traefikMiddlewares]
    incremental: {source: traefikMiddlewares, group: route-inputs, effects: [publishValue, recordEvent]}
    template: &publish |
      {%- import "util-traefik-middleware" for Middleware -%}
      {%- import "util-traefik-read-middleware" for ReadMiddleware -%}
      {%%-
        middleware := ReadMiddleware(item)
        key := middleware.namespace + "/" + middleware.name
        if middleware.isInvalid and renderMode == "admission" {
          fail("Middleware " + key + ": " + middleware.problem + ".")
        } else if middleware.problem != "" {
          recordEvent(item, "InvalidMiddleware", middleware.problem + ". Routes that use this Middleware return 503.")
        } else if middleware.ignored {
          recordEvent(item, "UnsupportedField",
            "These settings are ignored: " + abbreviate(join(middleware.ignored, ", "), 800))
        }
        shared.Publish("traefik-middlewares", key, middleware)
        if middleware.kind == "ipAllowList" or middleware.kind == "ipWhiteList" {
          shared.Publish("traefik-allowed-networks", key, dig(item, "spec", middleware.kind, "sourceRange"))
        }
        shared.Publish("traefik-middleware-ids/" + regexp(`[^a-zA-Z\d]+`).ReplaceAll(key, "-"), key, key)
      -%%}

  # Its name sorts later, so an object of the current API group wins.
  route-inputs-701-containous-middlewares:
    requires: [containousMiddlewares]
    incremental: {source: containousMiddlewares, group: route-inputs, effects: [publishValue, recordEvent]}
    template: *publish

  util-traefik-read-middleware:
    template: |
      {%- import "util-traefik-access" for ReadAllowList, ReadBasicAuth, ReadInFlightLimit, ReadRateLimit -%}
      {%- import "util-traefik-bodies" for ReadBuffering -%}
      {%- import "util-traefik-compress" for ReadCompress -%}
      {%- import "util-traefik-errors" for ReadErrors -%}
      {%- import "util-traefik-forward-auth" for ReadForwardAuth -%}
      {%- import "util-traefik-headers" for ReadHeaders -%}
      {%- import "util-traefik-middleware" for Ignore, Invalid, Middleware, Unsupported -%}
      {%- import "util-traefik-middleware-fields" for CheckFields -%}
      {%- import "util-traefik-paths" for ReadRedirect, ReadRewrite -%}
      {%%
        const maxBytes = 65536
        // These are ignored, because no guard depends on them.
        var tuningKinds = []string{"circuitBreaker", "contentType", "retry"}

        // No plugin can run, so each closes the routes unless the operator has listed it.
        var readPlugins = func(middleware Middleware, settings any) {
          plugins, _ := settings.(map[string]any)
          if not plugins {
            Invalid(middleware, "", "must name a plugin")
          }
          for name in plugins {
            if extraContext.traefik.ignoredPlugins contains name {
              Ignore(middleware, name)
            } else if regex_search(name, `(?i)crowdsec|bouncer|geo-?block`) {
              advice := "Define a client list (docs/guides/client-lists.md), and then list the plugin in "
              Unsupported(middleware, name, "cannot run here. " + advice + "extraContext.traefik.ignoredPlugins")
            } else {
              Unsupported(middleware, name,
                "cannot run here. To do without it, list it in extraContext.traefik.ignoredPlugins")
            }
          }
        }

        var translate = func(middleware Middleware, settings any, apiVersion string) {
          switch middleware.kind {
          case "addPrefix", "stripPrefix", "stripPrefixRegex", "replacePath", "replacePathRegex":
            ReadRewrite(middleware, settings)
          case "redirectScheme", "redirectRegex":
            ReadRedirect(middleware, settings)
          case "headers":
            ReadHeaders(middleware, settings)
          case "ipAllowList", "ipWhiteList":
            ReadAllowList(middleware, settings, apiVersion)
          case "basicAuth":
            ReadBasicAuth(middleware, settings)
          case "forwardAuth":
            ReadForwardAuth(middleware, settings)
          case "rateLimit":
            ReadRateLimit(middleware, settings, apiVersion)
          case "inFlightReq":
            ReadInFlightLimit(middleware, settings, apiVersion)
          case "errors":
            ReadErrors(middleware, settings)
          case "buffering":
            ReadBuffering(middleware, settings)
          case "compress":
            ReadCompress(middleware, settings)
          case "chain":
            middleware.settings = settings
          }
        }

        // Checks the object, and translates it if it has no problem.
        var ReadMiddleware = func(object any) Middleware {
          middleware := Middleware{namespace: object.metadata.namespace, name: object.metadata.name}
          spec, _ := object.spec.(map[string]any)
          kinds := keys(spec) | reject(kind => isNil(spec[kind]))
          if len(kinds) != 1 {
            Invalid(middleware, "", "must have exactly one kind of middleware. Use a chain for several")
            return middleware
          }
          middleware.kind = abbreviate(kinds[0], 80)
          settings := spec[kinds[0]]
          switch {
          case middleware.kind == "plugin":
            readPlugins(middleware, settings)
          case tuningKinds contains middleware.kind:
            Ignore(middleware, "")
          case extraContext.traefikMiddlewareFields not contains middleware.kind:
            Unsupported(middleware, "", "is not supported. Remove the Middleware from its routes")
          case len(toJSON(settings)) > maxBytes:
            Unsupported(middleware, "", "is larger than 64 KiB. Shorten it")
          default:
            CheckFields(middleware, settings)
            if middleware.problem == "" {
              translate(middleware, settings, object.apiVersion)
            }
          }
          return middleware
        }
      %%}
