templatingSettings:
  extraContext:
    routeFeatures:
      redirects:
        title: Redirects and fixed responses
        doc: Responds without contacting a pod.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      https-redirect: {feature: redirects, type: bool, security: true, doc: Redirects HTTP to HTTPS.}
      https-redirect-tls-hosts:
        feature: redirects
        type: bool
        security: true
        kinds: [Ingress]
        native: false
        doc: Redirects HTTP to HTTPS for hosts in spec.tls.
      https-redirect-code: {feature: redirects, type: redirect, doc: Status of the HTTPS redirect.}
      https-redirect-port: {feature: redirects, type: port, doc: Port in the HTTPS redirect.}
      permanent-redirect:
        feature: redirects
        type: location
        defaults: {permanent-redirect-code: 301}
        doc: Redirects every request.
      permanent-redirect-code: {feature: redirects, type: redirect, doc: The default is 301.}
      temporary-redirect:
        feature: redirects
        type: location
        defaults: {temporary-redirect-code: 302}
        doc: Redirects every request.
      temporary-redirect-code: {feature: redirects, type: redirect, doc: The default is 302.}
      root-redirect: {feature: redirects, type: location, doc: "Redirects `/`, unless another Ingress serves it."}
      default-backend-redirect:
        feature: redirects
        type: location
        defaults: {default-backend-redirect-code: 302}
        kinds: [Ingress]
        doc: Redirects unmatched paths on the hosts of this Ingress.
      default-backend-redirect-code: {feature: redirects, type: redirect, kinds: [Ingress], doc: The default is 302.}
      fixed-response:
        feature: redirects
        type: bool
        security: true
        defaults: {fixed-response-code: 503}
        guard: true
        section: fixedResponse
        field: fixedResponse
        fieldValue: true
        doc: Responds without contacting a pod.
      fixed-response-code: {feature: redirects, type: status, field: fixedResponse.statusCode, doc: The default is 503.}
      fixed-response-body:
        feature: redirects
        type: lines
        field: fixedResponse.body
        doc: Body of the fixed response.
      fixed-response-content-type:
        feature: redirects
        type: text
        field: fixedResponse.contentType
        doc: The default is text/plain.

_policySchema:
  fixedResponse: {description: "Responds after the guards, without contacting a pod."}
  fixedResponse.body: {description: The default is a standard page., minLength: 1, maxLength: 6000}
