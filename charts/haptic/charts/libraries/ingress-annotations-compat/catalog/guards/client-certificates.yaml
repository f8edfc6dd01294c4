# Client certificates (mutual TLS). The handshake asks for one per host, with the CA from client-cas.yaml. Each route
# then decides here whether it needs one.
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
        defaultDoc: "`on`"
      auth-tls-match-cn:
        feature: client-certificates
        type: regex
        security: true
        needs: auth-tls-secret
        doc: Admits only client certificates whose subject matches, such as `CN=(alice|bob)$`.
      auth-tls-error-page:
        feature: client-certificates
        type: location
        doc: Redirects clients without a certificate to this URL.
      auth-tls-cert-header: {feature: client-certificates, type: bool, doc: Sends the client certificate to pods.}
      auth-tls-cn-header:
        feature: client-certificates
        type: header
        security: true
        needs: auth-tls-secret
        doc: Sends the common name of a verified certificate to pods in this header, in place of the client's.

templateSnippets:
  # Inherits: routeContext, s
  annotation-policy-210-client-certificates:
    template: |
      {%- import "util-client-certificate-step" for BuildCertificateCheck -%}
      {%%-
        if s["auth-tls-secret"] and fallback(s["auth-tls-verify-client"], true) {
          show BuildCertificateCheck(routeContext)
        }
      -%%}

  # Sends the certificate's common name in a header. It follows the check directly, so that auth services get it too.
  # Inherits: s
  annotation-policy-211-common-name:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if name := tostring(s["auth-tls-cn-header"]); name != "" {
          show Filter("common_name", name)
        }
      -%%}

  util-client-certificate-step:
    template: |
      {%- import "util-annotation-challenges" for ServesOnlyChallenges -%}
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-references" for CAOptions -%}
      {%- import "util-annotations" for Flag, Unresolved -%}
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-client-cas" for ClientCAField, RegisterClientCA -%}
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-route-access" for ClientCertificate, ClientCertificateStep -%}
      {%- import "util-tls-hooks" for HookContext -%}
      {%- import "util-tls-proposals" for Proposal, Propose -%}
      {%- import "util-tls-wildcards" for WildcardCertificates -%}
      {%%
        // Whether spec.tls or another Ingress's wildcard gives the route's host a certificate.
        var hasServerCertificate = func(context RouteContext) bool {
          host := context.route.host
          wildcard := regexp(`^[^.]+`).ReplaceAll(host, "*")
          for entry in context.ingress.spec.tls | filter(each => each.secretName) {
            hosts := toStringSlice(entry.hosts)
            if host == "" or not hosts or hosts contains host or hosts contains wildcard {
              return true
            }
          }
          return host != wildcard and len(WildcardCertificates(context.ingress.metadata.namespace, wildcard)) > 0
        }

        // Gives the host a crt-list line with the default certificate, because only such a line can ask for client
        // certificates. Any other certificate wins over it.
        var useDefaultCertificate = func(context RouteContext) {
          certificate, host := LoadDefaultCertificate(), context.route.host
          if certificate.Reason != "" or host == "" {
            problem := "it needs a secretName in spec.tls, or a host and a default certificate"
            Unresolved(context.annotations, "auth-tls-secret", problem)
            return
          }
          _ = Propose(HookContext{context.ingress, context.options}, Proposal{
            Host: host,
            Offer: CertificateOffer{source: "default"},
            Certificates: []Certificate{certificate},
            AddsSettings: true,
          })
        }

        // Returns the step that checks the client's certificate.
        var BuildCertificateCheck = func(context RouteContext) string {
          s, annotations, host := context.settings, context.annotations, context.route.host
          // An ACME client's own Ingress must be able to renew the host's certificate.
          isInherited := annotations.sources["auth-tls-secret"].layer != ""
          if isInherited and ServesOnlyChallenges(context.path, s) {
            return ""
          }
          ca := CAOptions(annotations, "auth-tls-secret", "", RegisterClientCA)
          caOfHost, _ := shared.Select("route-inputs", "client-cas", context.ingress.metadata.namespace + " " + host)
          hasCertificate := hasServerCertificate(context)
          if ca != "" and caOfHost and caOfHost != ca {
            Unresolved(annotations, "auth-tls-secret", "an older Ingress uses another CA for " + toJSON(host))
          } else if ca != "" and not hasCertificate and not isInherited {
            useDefaultCertificate(context)
          }
          if s["auth-tls-error-page"] or context.options.isNginx {
            Flag(context.route, "client-certificate")
          }
          return ClientCertificateStep(ClientCertificate{
            CA: ClientCAField(ca),
            Mode: s["auth-tls-verify-client"] | fallback("required"),
            SubjectPattern: s["auth-tls-match-cn"],
            ErrorPage: s["auth-tls-error-page"],
            Forward: s["auth-tls-cert-header"],
          })
        }
      %%}
