# Translates the Middleware forwardAuth, which asks an auth service about each request.
templateSnippets:
  util-traefik-forward-auth:
    template: |
      {%- import "util-annotation-urls" for ParseURL, URL -%}
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-ca-expiry" for CASource, WarnOfCAs -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-route-access" for AuthorizeStep -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-service-backend" for UseService -%}
      {%- import "util-service-names" for ServiceName -%}
      {%- import "util-services" for IsExternalHost -%}
      {%- import "util-traefik-auth-hosts" for DefaultCAFile, UseAuthHost -%}
      {%- import "util-traefik-middleware" for Invalid, Middleware, Unsupported -%}
      {%- import "util-url-services" for ServiceOfURL -%}
      {%%
        type forwardAuthSpec record {
          address, authSigninURL string
          authRequestHeaders, authResponseHeaders, addAuthCookiesToResponse []any
          trustForwardHeader, forwardBody, preserveLocationHeader, preserveRequestMethod bool
          maxBodySize, maxResponseBodySize int
          authResponseHeadersRegex, headerField, tls any
        }

        // The client's own values are removed by name before any step runs, so the expression must become wildcards.
        var readHeaderPattern = func(middleware Middleware, pattern string) []string {
          pattern = trimPrefix(pattern, "(?i)")
          alternatives, wildcards := split(pattern, "|"), []string{}
          if group := regexp(`^([^|()]*)\((?:\?:)?([^()]*)\)([^|()]*)$`).FindSubmatch(pattern); group {
            alternatives = split(group[2], "|") | map(each => group[1] + each + group[3])
          }
          for alternative in alternatives {
            if not regex_search(alternative, `^\^?[-\w]+(\.[*+])?\$?$`) {
              Unsupported(middleware, "authResponseHeadersRegex",
                "must be a prefix such as ^X-Auth-. Use authResponseHeaders")
            }
            wildcard := regexp(`\.[*+]`).ReplaceAll("*" + alternative + "*", "*")
            wildcards = append(wildcards, wildcard | trimPrefix("*^") | trimSuffix("$*"))
          }
          return wildcards
        }

        // The step depends on other objects, so ForwardAuthSteps builds it for each route.
        var ReadForwardAuth = func(middleware Middleware, settings forwardAuthSpec) {
          address := strip(settings.address)
          url := ParseURL(address)
          hasPort := regex_search(url.Port, `^[1-9]\d{0,4}$`) and toint(url.Port) < 65536
          if not regex_search(address, `^https?://[!-~]+$`) or not hasPort or not IsExternalHost(url.Host) {
            advice := "must be an http or https URL without credentials, whose host is not loopback or link-local"
            Unsupported(middleware, "address", advice)
          }
          if settings.tls.caSecret and not IsHostname(settings.tls.caSecret) {
            Invalid(middleware, "tls.caSecret", "must be the name of a Secret")
          }
          identity := toStringSlice(settings.authResponseHeaders)
          if settings.authResponseHeadersRegex {
            identity = append(identity, readHeaderPattern(middleware, settings.authResponseHeadersRegex)...)
          }
          middleware.settings = merge(settings, map[string]any{"address": address, "authResponseHeaders": identity})
        }

        // Returns the server keywords for an https address, or else a problem.
        var tlsFlags = func(middleware Middleware, host string) (string, string) {
          tls, flags := middleware.settings.tls, "ssl sni str(" + host + ") verify "
          if tls.insecureSkipVerify {
            return flags + "none", ""
          }
          file := DefaultCAFile()
          if tls.caSecret {
            secret := middleware.namespace + "/" + tls.caSecret
            ca := shared.Call("route-data-400-ca", map[string]any{"secret": secret, "otherKey": "tls.ca"})
            if not ca {
              return "", "spec.forwardAuth.tls.caSecret: Secret " + secret + " needs a certificate in tls.ca or ca.crt"
            }
            // Revocation lists do not apply here.
            expiries := toSlice(ca.expiries) | filter(each => each.part == "CA")
            WarnOfCAs([]CASource{{"Secret", middleware.namespace, tls.caSecret, expiries}})
            file = RegisterCABundle(ca.bundle)
          }
          return flags + "required ca-file " + file + " verifyhost " + host, ""
        }

        // Returns the backend of the address, or else a problem. A Service's DNS name leads straight to its pods.
        var useAddress = func(middleware Middleware, url URL, flags string) (string, string) {
          if service := ServiceOfURL(middleware.namespace, url.Host, url.Port); service.Name != "" {
            options := map[string]any{"profile": []string{"http-reuse always"}}
            if flags != "" {
              options["protocol"], options["flags"] = "http", []string{flags}
            }
            backend := UseService(service.Namespace, service.Name, url.Port, options)
            return backend.Name, backend.Message
          }
          if not extraContext.externalName.enabled {
            return "", "a host that is not a Service needs extraContext.externalName.enabled"
          }
          return UseAuthHost(url.Host, toint(url.Port), flags), ""
        }

        // Returns the patterns of the request's headers that the service gets, and the exceptions.
        var selectHeaders = func(settings forwardAuthSpec) (string, string) {
          listed := join(settings.authRequestHeaders, " ")
          if listed == "" {
            listed = "*"
          }
          switch {
          case isNil(settings.trustForwardHeader):
            return listed, ""
          case settings.trustForwardHeader:
            return listed + " x-forwarded-port x-forwarded-prefix x-real-ip", ""
          }
          return listed + " x-forwarded-port", "x-forwarded-prefix x-forwarded-server x-forwarded-tls-* x-real-ip"
        }

        // Returns the steps, or else a problem.
        var ForwardAuthSteps = func(middleware Middleware) (string, string) {
          var settings forwardAuthSpec = middleware.settings
          url := ParseURL(settings.address)
          flags, problem := "", ""
          if url.TLS {
            flags, problem = tlsFlags(middleware, url.Host)
          }
          if problem != "" {
            return "", problem
          }
          backend, problem := useAddress(middleware, url, flags)
          if problem != "" {
            return "", "spec.forwardAuth.address: " + problem
          }
          method, scheme, maxBody := "GET", split(settings.address, ":")[0], 0
          if settings.preserveRequestMethod {
            method = "*"
          }
          if settings.preserveLocationHeader {
            scheme = ""
          }
          if settings.forwardBody and settings.maxBodySize > 0 {
            maxBody = settings.maxBodySize
          } else if settings.forwardBody {
            maxBody = toint(extraContext.buffers.size)
          }
          maxResponse := ""
          if size := toint(fallback(settings.maxResponseBodySize, -1)); size >= 0 {
            maxResponse = tostring(size)
          }
          forwarded, withheld := selectHeaders(settings)
          check := Filter(
            "forward_auth", backend, method, scheme, url.Authority, "/" + trimPrefix(url.Path, "/"), maxBody,
            strip(settings.authSigninURL), settings.trustForwardHeader, forwarded, withheld,
            join(settings.authResponseHeaders, " "), join(settings.addAuthCookiesToResponse, " "),
            toLower(settings.headerField), maxResponse,
          )
          return check + AuthorizeStep("all"), ""
        }
      %%}
