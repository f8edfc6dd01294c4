templateSnippets:
  # Applications behind Traefik trust these headers, because it accepts them only from a trusted proxy.
  frontend-extra-100-traefik-headers:
    template: |
      {% names := "x-forwarded-(prefix|uri|method|server|tls-client-cert(-info)?)" %}
      {% isSent := "{ req.hdr_names -m sub x-forwarded- } !{ var(txn.proxy_address) -m found }" %}
          http-request del-header '^{{ names }}$' -m reg if {{ isSent }}

  util-traefik-headers:
    template: |
      {%- import "util-expressions" for ExpressionError, ToPCRE -%}
      {%- import "util-route-filters" for Filter, IsModifiableHeader -%}
      {%- import "util-traefik-middleware" -%}
      {%- import "util-traefik-middleware-fields" for OneLine -%}
      {%%
        var addResponseStep = func(m Middleware, name string, step string) {
          m.responseHeaders = append(m.responseHeaders, ResponseHeader{name: toLower(name), step: step})
        }

        var setIfAny = func(m Middleware, name string, value any) {
          if value {
            addResponseStep(m, name, Filter("set_response_header", name, OneLine(value)))
          }
        }

        var textIf = func(condition any, text string) string {
          if condition {
            return text
          }
          return ""
        }

        var joinList = func(list any, separator string) string {
          return toSlice(list) | map(each => OneLine(each)) | join(separator)
        }

        // An empty value removes the header.
        var readCustomHeaders = func(m Middleware, settings any, field string, side string) {
          for name in keys(settings[field]) {
            value := OneLine(settings[field][name])
            if not IsModifiableHeader(name) {
              Unsupported(m, field, "cannot change the header " + toJSON(abbreviate(name, 80)) + ". Remove it")
              return
            }
            step := Filter("set_" + side + "_header", name, value)
            if value == "" {
              step = Filter("remove_" + side + "_header", name)
            }
            if side == "response" {
              addResponseStep(m, name, step)
            } else if value != "" or toLower(name) != "host" {
              m.steps += step
            }
          }
        }

        var readSecurityHeaders = func(m Middleware, settings any) {
          frames, scripts := settings.customFrameOptionsValue, settings.customBrowserXSSValue
          setIfAny(m, "X-Frame-Options", tostring(frames) + textIf(settings.frameDeny and not frames, "DENY"))
          blocksScripts := settings.browserXssFilter and not scripts
          setIfAny(m, "X-XSS-Protection", tostring(scripts) + textIf(blocksScripts, "1; mode=block"))
          setIfAny(m, "X-Content-Type-Options", textIf(settings.contentTypeNosniff, "nosniff"))
          setIfAny(m, "Content-Security-Policy", settings.contentSecurityPolicy)
          setIfAny(m, "Content-Security-Policy-Report-Only", settings.contentSecurityPolicyReportOnly)
          setIfAny(m, "Referrer-Policy", settings.referrerPolicy)
          setIfAny(m, "Permissions-Policy", settings.permissionsPolicy)
        }

        // The settings that isDevelopment turns off.
        var readProductionSettings = func(m Middleware, settings any) {
          setOnHTTPS := func(name string, value string) {
            fields := []any{name, value}
            for header in keys(settings.sslProxyHeaders) {
              fields = append(fields, header, settings.sslProxyHeaders[header])
            }
            addResponseStep(m, name, Filter("https_header", fields...))
          }
          hsts := "max-age=" + toint(settings.stsSeconds)
          hsts += textIf(settings.stsIncludeSubdomains, "; includeSubDomains")
          hsts += textIf(settings.stsPreload, "; preload")
          if settings.stsSeconds and settings.forceSTSHeader {
            setIfAny(m, "Strict-Transport-Security", hsts)
          } else if settings.stsSeconds {
            setOnHTTPS("Strict-Transport-Security", hsts)
          }
          if settings.publicKey {
            setOnHTTPS("Public-Key-Pins", OneLine(settings.publicKey))
          }
          if settings.allowedHosts {
            hosts := toLower(joinList(settings.allowedHosts, " "))
            m.steps += Filter("allowed_hosts", hosts, joinList(settings.hostsProxyHeaders, " "))
          }
        }

        var readCORS = func(m Middleware, settings any) {
          patterns := toStringSlice(settings.accessControlAllowOriginListRegex)
          for problem in patterns | map(each => ExpressionError(each)) | filter(each => each != "") {
            Unsupported(m, "accessControlAllowOriginListRegex", "is invalid: " + abbreviate(problem, 200))
          }
          pattern := patterns | map(each => "(?:" + ToPCRE(each) + `\E)`) | join("|")
          origins := joinList(settings.accessControlAllowOriginList, " ")
          credentials := settings.accessControlAllowCredentials
          methods := joinList(settings.accessControlAllowMethods, ",")
          headers := joinList(settings.accessControlAllowHeaders, ",")
          maxAge := toint(settings.accessControlMaxAge)
          m.steps = Filter("preflight", origins, pattern, methods, headers, credentials, maxAge) + m.steps

          if origins or pattern {
            addResponseStep(m, "Access-Control-Allow-Origin", Filter("allow_origin", origins, pattern))
          }
          setIfAny(m, "Access-Control-Allow-Credentials", credentials)
          setIfAny(m, "Access-Control-Expose-Headers", joinList(settings.accessControlExposeHeaders, ","))
          if settings.addVaryHeader {
            addResponseStep(m, "Vary", Filter("add_response_header", "Vary", "Origin"))
          }
        }

        var ReadHeaders = func(m Middleware, settings any) {
          readCustomHeaders(m, settings, "customRequestHeaders", "request")
          readSecurityHeaders(m, settings)
          if not settings.isDevelopment {
            readProductionSettings(m, settings)
          }
          readCustomHeaders(m, settings, "customResponseHeaders", "response")
          corsFields := keys(settings) | filter(field => hasPrefix(field, "accessControl") and settings[field])
          if corsFields or settings.addVaryHeader {
            readCORS(m, settings)
          }
        }
      %%}
