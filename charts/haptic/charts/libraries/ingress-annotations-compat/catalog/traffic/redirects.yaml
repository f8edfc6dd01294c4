# Answers without contacting a pod: the redirect to HTTPS, redirects to a given URL, and fixed responses.
# url-redirects.yaml has the redirects that keep parts of the request's URL.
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
  # Decides whether plain HTTP is redirected, before any guard can ask for credentials. It also applies HSTS.
  # Inherits: ingress, options, route, routeContext, s
  annotation-policy-100-https:
    template: |
      {%- import "ingress-certificates" for HasTLS -%}
      {%- import "util-annotations" for Flag -%}
      {%- import "util-hsts-setting" for ApplyHSTS -%}
      {%- import "util-route-paths" for HTTPSRedirectStep -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        // The flag has the operator's default, which either setting overrides.
        redirects := route.flags contains "https-redirect"
        route.flags = toStringSlice(route.flags) | reject(flag => flag == "https-redirect")
        if not isNil(s["https-redirect"]) or not isNil(s["https-redirect-tls-hosts"]) {
          redirects = s["https-redirect"]
        }
        if s["https-redirect-tls-hosts"] and not redirects {
          redirects = options.hostHasTLS or HasTLS(ingress, route.host)
        }

        // The flag redirects with the operator's status and port. Others need a step.
        if redirects and (s["https-redirect-code"] or s["https-redirect-port"]) {
          status := s["https-redirect-code"] | fallback(extraContext.sslRedirect.code)
          port := toint(s["https-redirect-port"] | fallback(extraContext.publicPorts.https))
          show HTTPSRedirectStep(status, port)
        } else if redirects {
          Flag(route, "https-redirect")
        }

        if not isNil(s.hsts) {
          ApplyHSTS(routeContext)
        }
      -%%}

  # Prints the steps that answer a request after the guards have admitted it. The first that applies wins.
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
