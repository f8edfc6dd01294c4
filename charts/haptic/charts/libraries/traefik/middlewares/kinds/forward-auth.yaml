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
      {%- import "util-traefik-middleware" -%}
      {%- import "util-url-services" for ServiceOfURL -%}
      {%%
        // The client's own values are removed by name before any step runs, so the expression must become wildcards.
        var readHeaderPattern = func(m Middleware, pattern string) []string {
          pattern = trimPrefix(pattern, "(?i)")
          alternatives, wildcards := split(pattern, "|"), []string{}
          if group := regexp(`^([^|()]*)\((?:\?:)?([^()]*)\)([^|()]*)$`).FindSubmatch(pattern); group {
            alternatives = split(group[2], "|") | map(each => group[1] + each + group[3])
          }
          for alternative in alternatives {
            if not regex_search(alternative, `^\^?[-\w]+(\.[*+])?\$?$`) {
              Unsupported(m, "authResponseHeadersRegex", "must be a prefix such as ^X-Auth-. Use authResponseHeaders")
            }
            wildcard := regexp(`\.[*+]`).ReplaceAll("*" + alternative + "*", "*")
            wildcards = append(wildcards, wildcard | trimPrefix("*^") | trimSuffix("$*"))
          }
          return wildcards
        }

        var ReadForwardAuth = func(m Middleware, settings any) {
          address := strip(tostring(settings.address))
          url := ParseURL(address)
          hasPort := regex_search(url.Port, `^[1-9]\d{0,4}$`) and toint(url.Port) < 65536
          if not regex_search(address, `^https?://[!-~]+$`) or not hasPort or not IsExternalHost(url.Host) {
            advice := "must be an http or https URL without credentials, whose host is not loopback or link-local"
            Unsupported(m, "address", advice)
          }
          if settings.tls.caSecret and not IsHostname(tostring(settings.tls.caSecret)) {
            Invalid(m, "tls.caSecret", "must be the name of a Secret")
          }
          identity := toStringSlice(settings.authResponseHeaders)
          if settings.authResponseHeadersRegex {
            identity = append(identity, readHeaderPattern(m, settings.authResponseHeadersRegex)...)
          }
          m.settings = merge(settings, map[string]any{"address": address, "authResponseHeaders": identity})
        }

        // Returns the server keywords for an https address, or else a problem.
        var tlsFlags = func(m Middleware, host string) (string, string) {
          tls, flags := m.settings.tls, "ssl sni str(" + host + ") verify "
          if tls.insecureSkipVerify {
            return flags + "none", ""
          }
          file := DefaultCAFile()
          if tls.caSecret {
            secret := m.namespace + "/" + tls.caSecret
            ca := shared.Call("route-data-400-ca", map[string]any{"secret": secret, "otherKey": "tls.ca"})
            if not ca {
              return "", "spec.forwardAuth.tls.caSecret: Secret " + secret + " needs a certificate in tls.ca or ca.crt"
            }
            // Revocation lists do not apply here.
            expiries := toSlice(ca.expiries) | filter(each => each.part == "CA")
            WarnOfCAs([]CASource{CASource{"Secret", m.namespace, tls.caSecret, expiries}})
            file = RegisterCABundle(ca.bundle)
          }
          return flags + "required ca-file " + file + " verifyhost " + host, ""
        }

        // Returns the backend of the address, or else a problem. A Service's DNS name leads straight to its pods.
        var useAddress = func(m Middleware, url URL, flags string) (string, string) {
          if service := ServiceOfURL(m.namespace, url.Host, url.Port); service.Name != "" {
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
        var selectHeaders = func(settings any) (string, string) {
          listed := join(toSlice(settings.authRequestHeaders), " ")
          if listed == "" {
            listed = "*"
          }
          switch {
          case isNil(settings.trustForwardHeader):
            return listed, ""
          case settings.trustForwardHeader == true:
            return listed + " x-forwarded-port x-forwarded-prefix x-real-ip", ""
          }
          return listed + " x-forwarded-port", "x-forwarded-prefix x-forwarded-server x-forwarded-tls-* x-real-ip"
        }

        // Returns the steps, or else a problem.
        var ForwardAuthSteps = func(m Middleware) (string, string) {
          settings, url := m.settings, ParseURL(m.settings.address)
          flags, problem := "", ""
          if url.TLS {
            flags, problem = tlsFlags(m, url.Host)
          }
          if problem != "" {
            return "", problem
          }
          backend, problem := useAddress(m, url, flags)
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
          if settings.forwardBody and toint(settings.maxBodySize) > 0 {
            maxBody = toint(settings.maxBodySize)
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
            strip(tostring(settings.authSigninURL)), settings.trustForwardHeader, forwarded, withheld,
            join(toSlice(settings.authResponseHeaders), " "), join(toSlice(settings.addAuthCookiesToResponse), " "),
            toLower(tostring(settings.headerField)), maxResponse,
          )
          return check + AuthorizeStep("all"), ""
        }
      %%}
