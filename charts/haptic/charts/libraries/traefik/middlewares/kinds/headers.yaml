# Translates the Middleware headers: custom headers, security headers, allowed hosts and CORS.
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
      {%- import "util-traefik-middleware" for Middleware, ResponseHeader, Unsupported -%}
      {%- import "util-traefik-middleware-fields" for OneLine -%}
      {%%
        // A text is `any`, because it may be written as a number or a bool.
        type headersSpec record {
          customRequestHeaders, customResponseHeaders, sslProxyHeaders map[string]any
          customFrameOptionsValue, customBrowserXSSValue, contentSecurityPolicy, contentSecurityPolicyReportOnly any
          referrerPolicy, permissionsPolicy, publicKey any
          frameDeny, browserXssFilter, contentTypeNosniff, isDevelopment bool
          stsIncludeSubdomains, stsPreload, forceSTSHeader, accessControlAllowCredentials, addVaryHeader bool
          stsSeconds, accessControlMaxAge int
          allowedHosts, hostsProxyHeaders, accessControlAllowOriginListRegex, accessControlAllowOriginList []any
          accessControlAllowMethods, accessControlAllowHeaders, accessControlExposeHeaders []any
        }

        var addResponseStep = func(middleware Middleware, name string, step string) {
          header := ResponseHeader{name: toLower(name), step: step}
          middleware.responseHeaders = append(middleware.responseHeaders, header)
        }

        // Sets a response header, unless the value is empty.
        var setIfAny = func(middleware Middleware, name string, value any) {
          if value {
            addResponseStep(middleware, name, Filter("set_response_header", name, OneLine(value)))
          }
        }

        var textIf = func(condition bool, text string) string {
          if condition {
            return text
          }
          return ""
        }

        var joinList = func(list []any, separator string) string {
          return list | map(each => OneLine(each)) | join(separator)
        }

        // An empty value removes the header.
        var readCustomHeaders = func(middleware Middleware, settings headersSpec, field string, side string) {
          for name in keys(settings[field]) {
            value := OneLine(settings[field][name])
            if not IsModifiableHeader(name) {
              Unsupported(middleware, field, "cannot change the header " + toJSON(abbreviate(name, 80)) + ". Remove it")
              return
            }
            step := Filter("set_" + side + "_header", name, value)
            if value == "" {
              step = Filter("remove_" + side + "_header", name)
            }
            if side == "response" {
              addResponseStep(middleware, name, step)
            } else if value != "" or toLower(name) != "host" {
              middleware.steps += step
            }
          }
        }

        var readSecurityHeaders = func(middleware Middleware, settings headersSpec) {
          frames, scripts := settings.customFrameOptionsValue, settings.customBrowserXSSValue
          setIfAny(middleware, "X-Frame-Options", frames + textIf(settings.frameDeny and not frames, "DENY"))
          blocksScripts := settings.browserXssFilter and not scripts
          setIfAny(middleware, "X-XSS-Protection", scripts + textIf(blocksScripts, "1; mode=block"))
          setIfAny(middleware, "X-Content-Type-Options", textIf(settings.contentTypeNosniff, "nosniff"))
          setIfAny(middleware, "Content-Security-Policy", settings.contentSecurityPolicy)
          setIfAny(middleware, "Content-Security-Policy-Report-Only", settings.contentSecurityPolicyReportOnly)
          setIfAny(middleware, "Referrer-Policy", settings.referrerPolicy)
          setIfAny(middleware, "Permissions-Policy", settings.permissionsPolicy)
        }

        // The settings that isDevelopment turns off.
        var readProductionSettings = func(middleware Middleware, settings headersSpec) {
          setOnHTTPS := func(name string, value string) {
            fields := []any{name, value}
            for header in keys(settings.sslProxyHeaders) {
              fields = append(fields, header, settings.sslProxyHeaders[header])
            }
            addResponseStep(middleware, name, Filter("https_header", fields...))
          }
          hsts := "max-age=" + settings.stsSeconds
          hsts += textIf(settings.stsIncludeSubdomains, "; includeSubDomains")
          hsts += textIf(settings.stsPreload, "; preload")
          if settings.stsSeconds and settings.forceSTSHeader {
            setIfAny(middleware, "Strict-Transport-Security", hsts)
          } else if settings.stsSeconds {
            setOnHTTPS("Strict-Transport-Security", hsts)
          }
          if settings.publicKey {
            setOnHTTPS("Public-Key-Pins", OneLine(settings.publicKey))
          }
          if settings.allowedHosts {
            hosts := toLower(joinList(settings.allowedHosts, " "))
            middleware.steps += Filter("allowed_hosts", hosts, joinList(settings.hostsProxyHeaders, " "))
          }
        }

        var readCORS = func(middleware Middleware, settings headersSpec) {
          patterns := toStringSlice(settings.accessControlAllowOriginListRegex)
          for problem in patterns | map(each => ExpressionError(each)) | filter(each => each != "") {
            Unsupported(middleware, "accessControlAllowOriginListRegex", "is invalid: " + abbreviate(problem, 200))
          }
          pattern := patterns | map(each => "(?:" + ToPCRE(each) + `\E)`) | join("|")
          origins := joinList(settings.accessControlAllowOriginList, " ")
          credentials := settings.accessControlAllowCredentials
          methods := joinList(settings.accessControlAllowMethods, ",")
          headers := joinList(settings.accessControlAllowHeaders, ",")
          maxAge := toint(settings.accessControlMaxAge)
          preflight := Filter("preflight", origins, pattern, methods, headers, credentials, maxAge)
          middleware.steps = preflight + middleware.steps

          if origins or pattern {
            addResponseStep(middleware, "Access-Control-Allow-Origin", Filter("allow_origin", origins, pattern))
          }
          setIfAny(middleware, "Access-Control-Allow-Credentials", credentials)
          setIfAny(middleware, "Access-Control-Expose-Headers", joinList(settings.accessControlExposeHeaders, ","))
          if settings.addVaryHeader {
            addResponseStep(middleware, "Vary", Filter("add_response_header", "Vary", "Origin"))
          }
        }

        var ReadHeaders = func(middleware Middleware, settings headersSpec) {
          readCustomHeaders(middleware, settings, "customRequestHeaders", "request")
          readSecurityHeaders(middleware, settings)
          if not settings.isDevelopment {
            readProductionSettings(middleware, settings)
          }
          readCustomHeaders(middleware, settings, "customResponseHeaders", "response")
          corsFields := keys(settings) | filter(field => hasPrefix(field, "accessControl") and settings[field])
          if corsFields or settings.addVaryHeader {
            readCORS(middleware, settings)
          }
        }
      %%}
