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
        m := ReadMiddleware(item)
        key := m.namespace + "/" + m.name
        if m.isInvalid and renderMode == "admission" {
          fail("Middleware " + key + ": " + m.problem + ".")
        } else if m.problem != "" {
          recordEvent(item, "InvalidMiddleware", m.problem + ". Routes that use this Middleware return 503.")
        } else if m.ignored {
          recordEvent(item, "UnsupportedField", "These settings are ignored: " + abbreviate(join(m.ignored, ", "), 800))
        }
        shared.Publish("traefik-middlewares", key, m)
        if m.kind == "ipAllowList" or m.kind == "ipWhiteList" {
          shared.Publish("traefik-allowed-networks", key, dig(item, "spec", m.kind, "sourceRange"))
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
      {%- import "util-traefik-middleware" -%}
      {%- import "util-traefik-middleware-fields" for CheckFields -%}
      {%- import "util-traefik-paths" for ReadRedirect, ReadRewrite -%}
      {%%
        const maxBytes = 65536
        var tuningKinds = []string{"circuitBreaker", "contentType", "retry"}

        var readPlugins = func(m Middleware, settings any) {
          plugins, _ := settings.(map[string]any)
          if not plugins {
            Invalid(m, "", "must name a plugin")
          }
          for name in plugins {
            if extraContext.traefik.ignoredPlugins contains name {
              Ignore(m, name)
            } else if regex_search(name, `(?i)crowdsec|bouncer|geo-?block`) {
              advice := "Define a client list (docs/guides/client-lists.md), and then list the plugin in "
              Unsupported(m, name, "cannot run here. " + advice + "extraContext.traefik.ignoredPlugins")
            } else {
              Unsupported(m, name, "cannot run here. To do without it, list it in extraContext.traefik.ignoredPlugins")
            }
          }
        }

        var translate = func(m Middleware, object any, settings any) {
          switch m.kind {
          case "addPrefix", "stripPrefix", "stripPrefixRegex", "replacePath", "replacePathRegex":
            ReadRewrite(m, settings)
          case "redirectScheme", "redirectRegex":
            ReadRedirect(m, settings)
          case "headers":
            ReadHeaders(m, settings)
          case "ipAllowList", "ipWhiteList":
            ReadAllowList(m, settings, tostring(object.apiVersion))
          case "basicAuth":
            ReadBasicAuth(m, settings)
          case "forwardAuth":
            ReadForwardAuth(m, settings)
          case "rateLimit":
            ReadRateLimit(m, settings, tostring(object.apiVersion))
          case "inFlightReq":
            ReadInFlightLimit(m, settings, tostring(object.apiVersion))
          case "errors":
            ReadErrors(m, settings)
          case "buffering":
            ReadBuffering(m, settings)
          case "compress":
            ReadCompress(m, settings)
          case "chain":
            m.settings = settings
          }
        }

        var ReadMiddleware = func(object any) Middleware {
          m := Middleware{namespace: object.metadata.namespace, name: object.metadata.name}
          spec, _ := object.spec.(map[string]any)
          kinds := keys(spec) | reject(kind => isNil(spec[kind]))
          if len(kinds) != 1 {
            Invalid(m, "", "must have exactly one kind of middleware. Use a chain for several")
            return m
          }
          m.kind = abbreviate(kinds[0], 80)
          settings := spec[kinds[0]]
          switch {
          case m.kind == "plugin":
            readPlugins(m, settings)
          case tuningKinds contains m.kind:
            Ignore(m, "")
          case extraContext.traefikMiddlewareFields not contains m.kind:
            Unsupported(m, "", "is not supported. Remove the Middleware from its routes")
          case len(toJSON(settings)) > maxBytes:
            Unsupported(m, "", "is larger than 64 KiB. Shorten it")
          default:
            CheckFields(m, settings)
            if m.problem == "" {
              translate(m, object, settings)
            }
          }
          return m
        }
      %%}
