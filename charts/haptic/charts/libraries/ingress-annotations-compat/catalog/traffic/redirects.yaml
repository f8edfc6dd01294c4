templatingSettings:
  extraContext:
    routeFeatures:
      redirects:
        title: Redirects and fixed responses
        doc: Responds without contacting a pod.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      https-redirect:
        feature: redirects
        type: bool
        security: true
        doc: Redirects HTTP to HTTPS.
        defaultDoc: "`sslRedirect.enabled`"
      https-redirect-tls-hosts:
        feature: redirects
        type: bool
        security: true
        kinds: [Ingress]
        native: false
        doc: Redirects HTTP to HTTPS for hosts in spec.tls.
        defaultDoc: "`sslRedirect.enabled`"
      https-redirect-code:
        feature: redirects
        type: redirect
        doc: Status of the HTTPS redirect.
        defaultDoc: "`sslRedirect.code`"
      https-redirect-port:
        feature: redirects
        type: port
        doc: Port in the HTTPS redirect.
        defaultDoc: "`publicPorts.https`"
      permanent-redirect:
        feature: redirects
        type: location
        defaults: {permanent-redirect-code: 301}
        doc: Redirects every request to this URL, as a permanent move.
      permanent-redirect-code:
        feature: redirects
        type: redirect
        enabledBy: [permanent-redirect]
        doc: Status of the permanent redirect.
      temporary-redirect:
        feature: redirects
        type: location
        defaults: {temporary-redirect-code: 302}
        doc: Redirects every request to this URL, as a temporary move.
      temporary-redirect-code:
        feature: redirects
        type: redirect
        enabledBy: [temporary-redirect]
        doc: Status of the temporary redirect.
        defaultDoc: "`302`"
      root-redirect:
        feature: redirects
        type: location
        doc: Redirects requests for `/` to this URL, unless another Ingress serves that path.
      default-backend-redirect:
        feature: redirects
        type: location
        defaults: {default-backend-redirect-code: 302}
        kinds: [Ingress]
        doc: Redirects unmatched paths on the hosts of this Ingress.
      default-backend-redirect-code:
        feature: redirects
        type: redirect
        kinds: [Ingress]
        enabledBy: [default-backend-redirect]
        doc: Status of the redirect for unmatched paths.
      fixed-response:
        feature: redirects
        type: bool
        security: true
        defaults: {fixed-response-code: 503}
        guard: true
        section: fixedResponse
        field: fixedResponse
        fieldValue: true
        doc: Answers every request without contacting a pod, as for a maintenance page.
      fixed-response-code:
        feature: redirects
        type: status
        field: fixedResponse.statusCode
        enabledBy: [fixed-response]
        doc: Status of the fixed response.
        defaultDoc: "`503`"
      fixed-response-body:
        feature: redirects
        type: lines
        field: fixedResponse.body
        enabledBy: [fixed-response]
        doc: Body of the fixed response.
      fixed-response-content-type:
        feature: redirects
        type: text
        field: fixedResponse.contentType
        enabledBy: [fixed-response]
        doc: Content-Type of the fixed response.
        defaultDoc: "`text/plain`"

_policySchema:
  fixedResponse: {description: "Responds after the access checks, without contacting a pod."}
  fixedResponse.body: {description: The default is a standard page., minLength: 1, maxLength: 6000}

templateSnippets:
  # Inherits: ingress, options, rank, route, s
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

  # Inherits: s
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
