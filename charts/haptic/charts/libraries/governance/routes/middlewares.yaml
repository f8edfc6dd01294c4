# Adds Traefik's Middlewares to the layers of a route: those that it names, and those of its entry points.
templateSnippets:
  # Inherits: route
  governance-layers-500-traefik:
    requires: [traefikMiddlewares]
    template: &middlewares |
      {%- import "util-governance-middlewares" for AddMiddlewares -%}
      {%- AddMiddlewares(route) -%}

  # Inherits: route
  governance-layers-501-containous:
    requires: [containousMiddlewares]
    template: *middlewares

  util-governance-middlewares:
    template: |
      {%- import "util-governance-route" for AddLayer, GovernedRoute, HasSetting -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-ingresses" for IngressRouter, IsTraefiks, ReadRouter -%}
      {%- import "util-traefik-middleware" for Middleware -%}
      {%- import "util-traefik-middleware-references" for ResolveMiddlewares -%}
      {%- import "util-traefik-own-ports" for HasOwnPort, ProtocolOf -%}
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%
        // The settings that have the effect of the Middleware headers.
        var headerSettings = func(spec any) map[string]any {
          s := map[string]any{"CORS": keys(spec) | filter(field => hasPrefix(field, "accessControl") and spec[field])}
          for side in []string{"Request", "Response"} {
            headers, prefix := to_str_map(spec["custom" + side + "Headers"]), toLower(side)
            names := keys(headers) | filter(name => strip(headers[name]) != "")
            s[prefix + "-set-header"] = names | map(name => []any{name, headers[name]})
            s[prefix + "-remove-header"] = keys(headers) | reject(name => names contains name)
          }
          if spec.stsSeconds and not spec.isDevelopment {
            options := []string{"IncludeSubdomains", "Preload"} | filter(name => spec["sts" + name])
            header := []any{"Strict-Transport-Security", "max-age=" + toint(spec.stsSeconds) + ";" + join(options, ";")}
            s["response-set-header"] = append(toSlice(s["response-set-header"]), header)
          }
          return s
        }

        // Only the operator knows whether a proxy controls X-Forwarded-For.
        var readsForwardedFor = func(strategy any, isOwn bool) bool {
          return isOwn and (strategy.depth or strategy.excludedIPs)
        }

        // A limit's sourceCriterion as a value of rate-limit-key.
        var keyOf = func(criterion any, byDefault string, isOwn bool) string {
          switch {
          case tostring(criterion.requestHeaderName) != "":
            return "$http_" + replace(toLower(criterion.requestHeaderName), "-", "_")
          case criterion.requestHost == true:
            return "$host"
          case readsForwardedFor(criterion.ipStrategy, isOwn):
            return "$http_x_forwarded_for"
          case not isNil(criterion.ipStrategy):
            return "ip"
          }
          return byDefault
        }

        // The settings that have the Middleware's effect, or else its kind as a key. `isOwn` means that the route's
        // namespace wrote it, and not the operator.
        var settingsOf = func(middleware Middleware, isOwn bool) map[string]any {
          spec := dig(TraefikObject("Middlewares", middleware.namespace, middleware.name), "spec", middleware.kind)
          switch middleware.kind {
          case "ipAllowList", "ipWhiteList":
            networks := toStringSlice(spec.sourceRange) | map(each => strip(each))
            isForgeable := readsForwardedFor(spec.ipStrategy, isOwn)
            return map[string]any{"allowlist-source-range": networks, "forgeableAddress": isForgeable}
          case "basicAuth":
            return map[string]any{"auth-secret": middleware.namespace + "/" + spec.secret}
          case "forwardAuth":
            return map[string]any{"auth-url": middleware.settings.address}
          case "rateLimit":
            return map[string]any{
              "rate-limit-requests": middleware.settings.requests, "rate-limit-period": middleware.settings.window,
              "rate-limit-burst": middleware.settings.requests,
              "rate-limit-key": keyOf(spec.sourceCriterion, "ip", isOwn),
            }
          case "inFlightReq":
            key := keyOf(spec.sourceCriterion, "$host", isOwn)
            return map[string]any{"rate-limit-connections": max(0, toint(spec.amount)), "rate-limit-key": key}
          case "buffering":
            return map[string]any{"max-request-body-size": max(0, toint(spec.maxRequestBodyBytes))}
          case "headers":
            return headerSettings(spec)
          case "redirectScheme":
            return map[string]any{"https-redirect": spec.scheme == "https"}
          case "compress":
            return map[string]any{"compress-enable": true}
          case "retry":
            return nil
          }
          return map[string]any{middleware.kind: true}
        }

        // A Middleware counts if every port that serves the route has it. A port that redirects serves nothing.
        var addEntryPoints = func(route GovernedRoute, names []string, isGateway bool) {
          known := extraContext.traefik.entryPoints
          // For each port that serves the route, its layers as JSON, so that they can be compared.
          serving, servesPlain := [][]string{}, false
          for port in PortsOf(names) {
            ofPort := names | filter(name => tostring(known[name].port) == port)
            middlewares, _ := ResolveMiddlewares(ofPort | flat_map(name => toSlice(known[name].middlewares)), "")
            layers := middlewares | map(middleware => settingsOf(middleware, false))
            isPlain := ProtocolOf(ofPort[0]) == "http"
            redirects := layers | filter(layer => layer["https-redirect"]) or
              not isGateway and ofPort | filter(name => known[name].redirectTo)
            if isPlain and redirects {
              AddLayer(route, map[string]any{"https-redirect": true})
            } else {
              serving = append(serving, layers | map(layer => toJSON(layer)))
              servesPlain = servesPlain or isPlain
            }
          }
          route.isTLSOnly = route.isTLSOnly or names and not servesPlain
          if not serving {
            return
          }
          for text in serving[0] {
            if not (serving | reject(layers => layers contains text)) {
              AddLayer(route, parse_json(text))
            }
          }
        }

        // Runs once for a route, even if both API groups are installed.
        var AddMiddlewares = func(route GovernedRoute) {
          if route.hasMiddlewares or route.isStream {
            return
          }
          route.hasMiddlewares = true
          object, known := route.object, extraContext.traefik.entryPoints
          references, names := toSlice(route.rule.middlewares), route.entryPoints
          if route.listener {
            extensions := toSlice(route.rule.filters) | map(each => each.extensionRef)
            references = extensions | filter(ref => ref.kind == "Middleware")
            names = keys(known) | filter(name => known[name].port == toLower(route.listener.mode))
          } else if object.kind == "Ingress" {
            written := tostring(object.metadata.annotations["traefik.ingress.kubernetes.io/router.middlewares"])
            references = toSlice(regexp(`[^,\s]+`).FindAll(written, -1))
            names = keys(known) | filter(name => known[name] and not HasOwnPort(name))
            if IsTraefiks(object) {
              names = ReadRouter(object).EntryPoints
            }
          }
          addEntryPoints(route, names, not isNil(route.listener))
          middlewares, problem := ResolveMiddlewares(references, object.metadata.namespace)
          for middleware in middlewares {
            origin := map[string]any{"origin": "Middleware " + middleware.namespace + "/" + middleware.name}
            AddLayer(route, merge(origin, settingsOf(middleware, middleware.namespace == object.metadata.namespace)))
          }
          // Behind a trusted proxy, a plain port also serves the requests that the proxy has decrypted.
          onlyRedirects := route.isPlainOnly and HasSetting(route, "https-redirect") and not extraContext.trustedProxies
          route.awaitsMiddleware = problem != ""
          route.isIdle = route.isIdle or route.awaitsMiddleware or onlyRedirects
        }
      %%}
