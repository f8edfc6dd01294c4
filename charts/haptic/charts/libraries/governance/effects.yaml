# Computes the effective values of a setting from all layers of a route. route.yaml explains layers.
templateSnippets:
  util-governance-effects:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-governance-route" for GovernedRoute, HasSetting -%}
      {%%
        // One value that a setting has for the route's requests.
        type Effect struct {
          Value any
          // A client can pass without this guard.
          IsAvoidable bool
          // Nobody has asked for this value.
          IsImplied bool
        }

        // Of several such limits, the lowest decides. Without one, there is no limit.
        var IsLimit = func(setting string) bool {
          return regex_search(setting, `^(rate-limit-(rps|rpm|requests|burst|connections)|max-request-body-size)$`)
        }

        // Whether the list has a network such as 0.0.0.0/0.
        var coversEveryone = func(networks []string) bool {
          return regex_search(join(networks, " "), `(^| )[^! ]+/0+( |$)`)
        }

        // With satisfy: any, each way to authenticate can replace the others.
        var hasAlternative = func(layer map[string]any, setting string) bool {
          catalog := extraContext.annotationSettings
          if layer.satisfy != "any" {
            return false
          }
          methods := toStringSlice(catalog.satisfy.enabledBy) | filter(name => layer[name])
          isMethod := methods contains setting or extraContext.routeFeatures[catalog[setting].feature].authenticates
          return isMethod and len(unique(methods | map(name => regexp(`^jwt.*`).ReplaceAll(name, "jwt")))) > 1
        }

        // Whether a client can pass without this guard, for example by forging its address.
        var isAvoidable = func(route GovernedRoute, layer map[string]any, setting string) bool {
          readsAddress := regex_search(setting, `-source-range$|^client-lists$`)
          switch {
          case readsAddress and (route.clientHeader != "" or layer.forgeableAddress):
            return true
          case setting == "allowlist-source-range" and coversEveryone(toStringSlice(layer[setting])):
            return true
          case setting == "auth-tls-secret":
            return tostring(fallback(layer["auth-tls-verify-client"], "required")) != "required"
          }
          return hasAlternative(layer, setting)
        }

        // Each limit of the layer, as a rate in the unit of `setting`, or as the requests that it admits at once.
        var rateEffects = func(layer map[string]any, sources map[string]Origin, setting string) []Effect {
          periods := map[string]int{"rps": 1000, "rpm": 60000, "requests": toint(layer["rate-limit-period"])}
          multiplier := max(1, toint(layer["rate-limit-burst-multiplier"]))
          burst := toint(layer["rate-limit-burst"])
          effects := []Effect{}
          for name in keys(periods) | filter(each => layer["rate-limit-" + each]) {
            requests := toint(layer["rate-limit-" + name])
            effect := Effect{Value: float64(requests * 1000) / float64(max(1, periods[name]))}
            switch {
            case setting == "rate-limit-rpm":
              effect.Value = float64(requests * 60000) / float64(max(1, periods[name]))
            case setting == "rate-limit-burst" and burst > 0 and extraContext.sharedRateLimit.enabled:
              effect.Value = burst
            case setting == "rate-limit-burst":
              atOnce := requests * multiplier
              if burst == 0 {
                library := sources["rate-limit-" + name].library
                atOnce += toint(extraContext.annotationDialects[library].extraBurst)
              }
              effect.Value, effect.IsImplied = max(burst, atOnce), burst == 0 and multiplier == 1
            }
            effect.IsAvoidable = coversEveryone(toStringSlice(layer["rate-limit-allowlist"]))
            effects = append(effects, effect)
          }
          return effects
        }

        // What the layer's limits count by. Nothing if it has no limit.
        var keyEffects = func(route GovernedRoute, layer map[string]any) []Effect {
          key := tostring(layer["rate-limit-key"])
          isAddress := []string{"", "ip", "$remote_addr", "$binary_remote_addr"} contains key
          switch {
          case not layer["rate-limit-connections"] and not rateEffects(layer, nil, ""):
            return nil
          case isAddress and route.clientHeader == "":
            return []Effect{{Value: "ip", IsImplied: true}}
          case isAddress:
            key = "$http_" + replace(toLower(route.clientHeader), "-", "_")
          }
          return []Effect{{Value: key}}
        }

        // The value of a WAF setting. Nothing if the layer does not turn the WAF on.
        var wafEffects = func(layer map[string]any, setting string) []Effect {
          isImplied := layer["waf-engine"] or layer["waf-core-rules"] or layer["waf-mode"]
          if not (layer["waf-policy"] or fallback(layer.waf, isImplied)) {
            return nil
          }
          defaults := map[string]any{"waf-policy": extraContext.spoaHub.defaultPolicy, "waf-mode": "deny"}
          if setting == "waf" {
            return []Effect{{Value: true, IsAvoidable: layer["waf-mode"] == "detect"}}
          }
          return []Effect{{Value: fallback(layer[setting], defaults[setting]), IsImplied: isNil(layer[setting])}}
        }

        // Each value that the Strict-Transport-Security header can have. "" stands for none.
        var hstsHeaders = func(route GovernedRoute) []string {
          const name = "strict-transport-security"
          s, defaults, headers := route.layers[0], extraContext.hsts, []string{}
          if fallback(s.hsts, defaults.enabled) {
            header := "max-age=" + toint(fallback(s["hsts-max-age"], defaults.maxAge))
            if fallback(s["hsts-include-subdomains"], defaults.includeSubdomains) {
              header += ";includesubdomains"
            }
            if fallback(s["hsts-preload"], defaults.preload) {
              header += ";preload"
            }
            headers = append(headers, header)
          }
          for layer in route.layers {
            for setting in []string{"response-set-header", "response-add-header", "response-add-header-on-success"} {
              pairs := toSlice(layer[setting]) | filter(pair => toLower(pair[0]) == name)
              headers = append(headers, pairs | map(pair => toLower(pair[1]))...)
            }
            if toStringSlice(layer["response-remove-header"]) | filter(each => toLower(each) == name) {
              headers = append(headers, "")
            }
          }
          if route.isStream or not headers {
            return []string{""}
          }
          return headers
        }

        // Reads one of the settings hsts* from that header.
        var hstsEffect = func(header string, setting string) Effect {
          age := 0
          if found := regexp(`(?:^|;)\s*max-age="?(\d{1,15})"?\s*(?:;|$)`).FindSubmatch(header); found {
            age = toint(found[1])
          }
          switch setting {
          case "hsts":
            return Effect{Value: age > 0}
          case "hsts-max-age":
            return Effect{Value: age}
          }
          return Effect{Value: age > 0 and header contains replace(trimPrefix(setting, "hsts-"), "-", "")}
        }

        // The values of the setting, from each layer that has one.
        var EffectsOf = func(route GovernedRoute, setting string) []Effect {
          feature := extraContext.annotationSettings[setting].feature
          switch {
          case hasPrefix(setting, "hsts"):
            return hstsHeaders(route) | map(header => hstsEffect(header, setting))
          case setting == "https-redirect":
            redirects := HasSetting(route, setting)
            return []Effect{{Value: redirects or route.isTLSOnly, IsImplied: not redirects}}
          case route.isStream and extraContext.routeFeatures[feature].skipsStreams:
            return nil
          }
          effects := []Effect{}
          for position, layer := range route.layers {
            switch {
            case regex_search(setting, `^rate-limit-(rps|rpm|requests|burst)$`):
              var sources map[string]Origin
              if position == 0 {
                sources = route.sources
              }
              effects = append(effects, rateEffects(layer, sources, setting)...)
            case setting == "rate-limit-key":
              effects = append(effects, keyEffects(route, layer)...)
            case feature == "waf":
              effects = append(effects, wafEffects(layer, setting)...)
            case setting == "rate-limit-connections" and layer[setting]:
              exemptsAll := coversEveryone(toStringSlice(layer["rate-limit-allowlist"]))
              effects = append(effects, Effect{Value: layer[setting], IsAvoidable: exemptsAll})
            case layer[setting] or not isNil(layer[setting]) and not IsLimit(setting):
              effects = append(effects, Effect{Value: layer[setting], IsAvoidable: isAvoidable(route, layer, setting)})
            }
          }
          return effects
        }
      %%}
