templatingSettings:
  extraContext:
    routeFeatures:
      client-certificates:
        title: Client certificates
        doc: Verifies the client's TLS certificate.
        kinds: [Ingress]
    annotationSettings:
      auth-tls-secret:
        feature: client-certificates
        type: reference
        security: true
        guard: true
        doc: Secret whose `ca.crt` and optional `ca.crl` verify client certificates.
      auth-tls-verify-client:
        feature: client-certificates
        values: {"on": required, optional: optional, "off": false}
        security: true
        needs: auth-tls-secret
        doc: Whether a client certificate is required.
      auth-tls-match-cn:
        feature: client-certificates
        type: regex
        security: true
        needs: auth-tls-secret
        doc: "Must match the subject, such as `CN=(alice|bob)$`."
      auth-tls-error-page: {feature: client-certificates, type: location, doc: Redirects clients without a certificate.}
      auth-tls-cert-header: {feature: client-certificates, type: bool, doc: Sends the client certificate to pods.}
      auth-tls-cn-header:
        feature: client-certificates
        type: header
        security: true
        needs: auth-tls-secret
        doc: Sends the common name of a verified certificate to pods in this header, in place of the client's.

templateSnippets:
  # Only the certificate check can have set X-SSL-Client-CN. Without that header, the step removes the client's own.
  annotation-policy-580-common-name:
    template: |
      {%- import "util-route-headers" for Header, HeaderStep -%}
      {%%-
        if name := tostring(s["auth-tls-cn-header"]); name != "" {
          const commonName = "$http_x_ssl_client_cn"
          show HeaderStep(Header{Operation: "set", Side: "request", Name: name, Value: commonName, IsTemplate: true})
        }
      -%%}
