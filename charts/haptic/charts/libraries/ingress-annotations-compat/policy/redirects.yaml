templateSnippets:
  annotation-policy-100-https:
    template: |
      {%- import "ingress-certificates" for HasTLS -%}
      {%- import "util-annotations" for Flag -%}
      {%- import "util-escape" for MapValue -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-paths" for HTTPSRedirectStep -%}
      {%%-
        redirect := route.flags contains "https-redirect"
        if not isNil(coalesce(s["https-redirect"], s["https-redirect-tls-hosts"])) {
          redirect = s["https-redirect"]
          if s["https-redirect-tls-hosts"] {
            redirect = redirect or options.hostHasTLS or HasTLS(ingress, route.host)
          }
        }
        route["flags"] = toStringSlice(route.flags) | reject(flag => flag == "https-redirect")
        if redirect and (s["https-redirect-code"] or s["https-redirect-port"]) {
          port := toint(s["https-redirect-port"] | fallback(extraContext.publicPorts.https))
          show HTTPSRedirectStep(s["https-redirect-code"] | fallback(extraContext.sslRedirect.code), port)
        } else if redirect {
          Flag(route, "https-redirect")
        }

        if not isNil(s.hsts) {
          Flag(route, "hsts")
        }
        if s.hsts {
          value := "max-age=" + dig_string(s, extraContext.hsts.maxAge, "hsts-max-age")
          if s["hsts-include-subdomains"] | fallback(extraContext.hsts.includeSubdomains) {
            value += "; includeSubDomains"
          }
          if s["hsts-preload"] | fallback(extraContext.hsts.preload) {
            value += "; preload"
          }
          MapEntry("hsts.map", route.id, MapValue(value), rank)
        }
      -%%}

  annotation-policy-500-redirects:
    template: |
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-paths" for Redirect, RedirectStep, RootRedirectStep -%}
      {%%-
        if s["root-redirect"] {
          show RootRedirectStep(s["root-redirect"])
        }
        for name in []string{"temporary-redirect", "permanent-redirect"} {
          if s[name] {
            show RedirectStep(Redirect{Status: s[name + "-code"], Location: s[name]})
          }
        }
        if s["fixed-response"] {
          show RespondStep(Response{
            Status: s["fixed-response-code"],
            Body: s["fixed-response-body"],
            ContentType: s["fixed-response-content-type"],
          })
        }
      -%%}
