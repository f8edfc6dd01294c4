# HAPTIC's own annotations, haproxy-haptic.org/NAME. catalog.generated.yaml gives each setting of the catalog an
# annotation of its name. These entries add to that, mostly advice for names that are not supported.
# docs/reference/annotation-rules.md describes the fields.
templatingSettings:
  extraContext:
    annotationDialects:
      haptic-annotations:
        source: HAPTIC
        detect: {ingressClasses: [haptic], annotationPrefixes: [haproxy-haptic.org/]}
        annotations:
          websocket-protocol: {service: true}

          timeout-http-request: &frontend {status: unsupported, note: Set extraContext.timeouts.}
          timeout-keep-alive: *frontend
          scale-server-slots:
            feature: load-balancing
            status: unsupported
            note: Servers are added at run time without slots.
          bandwidth-limit-scope:
            feature: bodies
            status: unsupported
            accepts: [stream]
            note: Bandwidth is limited per request.
          nginx-compatible:
            feature: headers
            status: unsupported
            security: true
            accepts: ["false"]
            note: Enable the library nginx-ingress.
          mock-response: {feature: redirects, status: unsupported, security: true, note: Use fixed-response.}
          mock-response-code: &mock {feature: redirects, status: unsupported, note: Use fixed-response.}
          mock-response-content-type: *mock
          waf-policy:
            feature: waf
            status: unsupported
            security: true
            note: &waf Enable the library spoa-hub and connect a WAF.
          waf-mode: {feature: waf, status: unsupported, note: *waf}
          hmac-secret: &external
            feature: api-keys
            status: unsupported
            security: true
            note: Check this in the application or with auth-url.
          hmac-algorithm: *external
          hmac-header: *external
          hmac-signed-string: *external
          consumer-groups-secret: *external
          allowed-consumer-groups: *external
          request-schema-configmap: &schema
            feature: request-checks
            status: unsupported
            security: true
            note: Check this in the application or with auth-url.
          request-schema-secret: *schema
          request-schema-content-types: *schema
          request-schema-fail-open: *schema
          request-schema-max-body-size: *schema
