# Adds the Middlewares of a route and of its entry points to its layers.
templateSnippets:
  # Inherits: judged, listener, rule
  governance-layers-500-traefik:
    requires: [traefikMiddlewares]
    template: &middlewares |
      {%- import "util-governance-middlewares" for AddMiddlewares -%}
      {%- AddMiddlewares(judged, rule, listener) -%}

  # Inherits: judged, listener, rule
  governance-layers-501-containous:
    requires: [containousMiddlewares]
    template: *middlewares

  util-governance-middlewares:
    template: |
      {%- import "util-governance-effects" -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-ingresses" for IngressRouter, IsTraefiks, ReadRouter -%}
      {%- import "util-traefik-middleware" for Middleware -%}
      {%- import "util-traefik-middleware-references" for ResolveMiddlewares -%}
      {%- import "util-traefik-own-ports" for HasOwnPort, ProtocolOf -%}
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%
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

        // The settings that have the Middleware's effect, or else its kind as a key.
        var settingsOf = func(m Middleware, isOwn bool) map[string]any {
          spec := dig(TraefikObject("Middlewares", m.namespace, m.name), "spec", m.kind)
          switch m.kind {
          case "ipAllowList", "ipWhiteList":
            networks := toStringSlice(spec.sourceRange) | map(each => strip(each))
            isForgeable := readsForwardedFor(spec.ipStrategy, isOwn)
            return map[string]any{"allowlist-source-range": networks, "forgeableAddress": isForgeable}
          case "basicAuth":
            return map[string]any{"auth-secret": m.namespace + "/" + spec.secret}
          case "forwardAuth":
            return map[string]any{"auth-url": m.settings.address}
          case "rateLimit":
            return map[string]any{
              "rate-limit-requests": m.settings.requests, "rate-limit-period": m.settings.window,
              "rate-limit-burst": m.settings.requests, "rate-limit-key": keyOf(spec.sourceCriterion, "ip", isOwn),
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
          return map[string]any{m.kind: true}
        }

        // A Middleware counts if every port that serves the route has it. A port that redirects serves nothing.
        var addEntryPoints = func(route JudgedRoute, names []string, isGateway bool) {
          known, serving := extraContext.traefik.entryPoints, [][]string{}
          servesPlain := false
          for port in PortsOf(names) {
            ofPort := names | filter(name => tostring(known[name].port) == port)
            middlewares, _ := ResolveMiddlewares(ofPort | flat_map(name => toSlice(known[name].middlewares)), "")
            layers := middlewares | map(m => settingsOf(m, false))
            isPlain := ProtocolOf(ofPort[0]) == "http"
            redirects := layers | filter(layer => layer["https-redirect"]) or
              not isGateway and ofPort | filter(name => known[name].redirectTo)
            if isPlain and redirects {
              AddLayer(route, map[string]any{"https-redirect": true})
            } else {
              serving, servesPlain = append(serving, layers | map(layer => toJSON(layer))), servesPlain or isPlain
            }
          }
          route.isTLSOnly = route.isTLSOnly or names and not servesPlain
          for text in append(serving, nil)[0] {
            if not (serving | reject(layers => layers contains text)) {
              AddLayer(route, parse_json(text))
            }
          }
        }

        // `rule` is nil for an Ingress, and a Traefik rule has its `entryPoints`. Only Gateway API has a `listener`.
        var AddMiddlewares = func(route JudgedRoute, rule any, listener any) {
          if route.hasMiddlewares or route.isStream {
            return
          }
          route.hasMiddlewares = true
          object, known := route.object, extraContext.traefik.entryPoints
          references, names := toSlice(rule.middlewares), toStringSlice(rule.entryPoints)
          if listener {
            extensions := toSlice(rule.filters) | map(each => each.extensionRef)
            references = extensions | filter(ref => ref.kind == "Middleware")
            names = keys(known) | filter(name => known[name].port == toLower(listener.mode))
          } else if object.kind == "Ingress" {
            written := tostring(object.metadata.annotations["traefik.ingress.kubernetes.io/router.middlewares"])
            references = toSlice(regexp(`[^,\s]+`).FindAll(written, -1))
            names = keys(known) | filter(name => known[name] and not HasOwnPort(name))
            if IsTraefiks(object) {
              names = ReadRouter(object).EntryPoints
            }
          }
          addEntryPoints(route, names, not isNil(listener))
          middlewares, problem := ResolveMiddlewares(references, object.metadata.namespace)
          for m in middlewares {
            origin := map[string]any{"origin": "Middleware " + m.namespace + "/" + m.name}
            AddLayer(route, merge(origin, settingsOf(m, m.namespace == object.metadata.namespace)))
          }
          // Behind a trusted proxy, a plain port also serves the requests that the proxy has decrypted.
          onlyRedirects := route.isPlainOnly and HasSetting(route, "https-redirect") and not extraContext.trustedProxies
          route.awaitsMiddleware, route.isIdle = problem != "", route.isIdle or problem != "" or onlyRedirects
        }
      %%}
