templatingSettings:
  extraContext:
    annotationSettings:
      path-type:
        values: [exact, prefix, string-prefix, begin, regex]
        doc: How ImplementationSpecific paths match. A string prefix ignores segment boundaries. Begin also ignores
          case. Expressions match from the start of the path.
      host-defaults:
        type: bool
        security: true
        doc: The other annotations are the defaults for all Ingresses of these hosts in this namespace.
      path-rewrite: {type: rewrites, doc: 'Replaces the path. `\1` is the first group.'}
      prefix-rewrite:
        type: target
        doc: 'Replaces the matched prefix. With `\1`, it replaces the whole path, using the groups of an expression
          path.'
      host-alias: {type: hosts, doc: Further hosts for the paths of this Ingress.}
      host-alias-regex: {type: regex, doc: Serves the paths of this Ingress on matching hosts that have no rules.}
      ssl-passthrough:
        type: bool
        security: true
        doc: Sends the host's TLS connections to the Service undecrypted. HTTP is redirected.
      ssl-passthrough-http-port: {type: token, doc: Service port that serves HTTP for a passthrough host.}
      default-backend: {type: service, doc: Serves requests while the rule's Service has no ready pod.}
      custom-errors:
        type: errors
        doc: "Replaces these responses with a page from the default backend, which gets `X-Code` and `X-Format`, or else
          with a plain page."

      https-redirect: {type: bool, security: true, doc: Redirects HTTP to HTTPS.}
      https-redirect-tls-hosts: {type: bool, security: true, doc: Redirects HTTP to HTTPS for hosts in spec.tls.}
      https-redirect-code: {type: redirect, doc: Status of the HTTPS redirect.}
      https-redirect-port: {type: port, doc: Port in the HTTPS redirect.}
      permanent-redirect: {type: location, defaults: {permanent-redirect-code: 301}, doc: Redirects every request.}
      permanent-redirect-code: {type: redirect, doc: The default is 301.}
      temporary-redirect: {type: location, defaults: {temporary-redirect-code: 302}, doc: Redirects every request.}
      temporary-redirect-code: {type: redirect, doc: The default is 302.}
      root-redirect: {type: location, doc: "Redirects `/`, unless another Ingress serves it."}
      apex-www-redirect: {type: bool, doc: "Redirects to each host from its name with or without `www.`."}
      redirect-from: {type: hosts, doc: Hosts that redirect to the first host of this Ingress.}
      redirect-from-code: {type: redirect, doc: The default is 308.}
      default-backend-redirect:
        type: location
        defaults: {default-backend-redirect-code: 302}
        doc: Redirects unmatched paths on the hosts of this Ingress.
      default-backend-redirect-code: {type: redirect, doc: The default is 302.}
      fixed-response:
        type: bool
        security: true
        defaults: {fixed-response-code: 503}
        doc: Responds without contacting a pod.
      fixed-response-code: {type: status, doc: The default is 503.}
      fixed-response-body: {type: lines, doc: Body of the fixed response.}
      fixed-response-content-type: {type: text, doc: The default is text/plain.}

      hsts: {type: bool, doc: Sends Strict-Transport-Security over HTTPS.}
      hsts-max-age: {type: number, defaults: &hsts {hsts: true}, doc: "Seconds. The default is `hsts.maxAge`."}
      hsts-include-subdomains: {type: bool, defaults: *hsts, doc: Adds includeSubDomains.}
      hsts-preload: {type: bool, defaults: *hsts, doc: Adds preload.}
      request-set-header: {type: headers, doc: Sets request headers to literal values.}
      response-set-header: {type: headers, doc: Sets response headers to literal values.}
      response-headers-configmap: {type: reference, doc: ConfigMap of response headers.}
      set-host: {type: template, doc: Host header sent to pods.}
      x-forwarded-prefix: {type: template, doc: X-Forwarded-Prefix header sent to pods.}
      backend-connection-header: {values: [close, keep-alive, upgrade], doc: Connection header sent to pods.}
      forwardfor:
        values: {add: replace, update: append, ignore: ignore, ifmissing: ifmissing}
        doc: How X-Forwarded-For is set. All but add keep what the client sent.
      request-id: {type: bool, defaults: {request-id-header: X-Request-ID}, doc: Sends a random ID to pods.}
      request-id-header: {type: header, doc: Header of the request ID.}
      request-id-accept-inbound: {type: bool, doc: Keeps the client's request ID.}
      response-cookie-domain: {type: pair, doc: Replaces the Domain of cookies.}
      response-cookie-path: {type: pair, doc: Replaces the start of the Path of cookies.}
      response-location-rewrite-from:
        type: template
        needs: response-location-rewrite-to
        doc: Start of the Location header to replace.
      response-location-rewrite-to: {type: template, doc: Replacement in the Location header.}
      access-log: {type: bool, doc: "If false, requests are not logged."}
      request-capture:
        type: samples
        defaults: {request-capture-len: 128}
        doc: "Values for the access log field `capture`."
      request-capture-len: {type: positive, doc: Bytes logged per value.}

      cors-enable: {type: bool, doc: Adds CORS headers and answers preflight requests before authentication.}
      cors-allow-origin: {type: origins, security: true, doc: "Allowed origins. The default is `*`."}
      cors-allow-origin-regex: {type: regex, security: true, doc: Allows origins that match as a whole.}
      cors-allow-methods: {type: tokens, doc: "The default is GET, PUT, POST, DELETE, PATCH and OPTIONS."}
      cors-allow-headers:
        type: tokens
        doc: "Allowed request headers. The default includes Authorization and Content-Type."
      cors-expose-headers: {type: tokens, doc: Response headers that scripts may read.}
      cors-allow-credentials: {type: bool, security: true, doc: "Allows cookies, except for the origin `*`."}
      cors-max-age: {type: number, doc: Seconds to cache a preflight response.}

      canary:
        type: bool
        security: true
        doc: Takes part of the traffic of the Ingress with the same host and path in this namespace.
      canary-by-header: {type: header, doc: "Header whose value `always` or `never` decides first."}
      canary-by-header-value: {type: text, doc: Header value that selects the canary.}
      canary-by-header-pattern: {type: regex, doc: Header values that select the canary.}
      canary-by-cookie: {type: token, doc: "Cookie whose value `always` or `never` decides second."}
      canary-weight: {type: number, doc: Share of the remaining requests.}
      canary-weight-total: {type: positive, doc: The default is 100.}
      canary-sticky:
        type: bool
        doc: "With affinity, a cookie keeps each client on its side of the split, unless this is false."
      mirror-target: {type: url, doc: Gets a copy of each request whose body has a known length of up to about 23 KiB.}
      mirror-host: {type: host, doc: Host header of the copies.}
