templateSnippets:
  ingress-certificates:
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-serve-certificate" for ServeCertificate -%}
      {%%
        // An entry of spec.tls without hosts covers the hosts of the rules.
        var hostsOf = func(ingress any, entry any) []string {
          if entry.hosts {
            return toStringSlice(entry.hosts)
          }
          return toSlice(ingress.spec.rules) | filter(rule => rule.host) | map(rule => rule.host) | toStringSlice()
        }

        var HasTLS = func(ingress any, host string) bool {
          for _, entry := range ingress.spec.tls {
            if not entry.hosts or entry.hosts contains host or entry.hosts contains regexp(`^[^.]+`).ReplaceAll(host, "*") {
              return true
            }
          }
          return false
        }

        // Publishes the certificates of spec.tls, and returns their claims.
        var PublishCertificates = func(ingress any, options map[string]any, rank string) []any {
          claims := []any{}
          for _, entry := range ingress.spec.tls {
            if not entry.secretName {
              continue
            }
            certificate := LoadCertificate(ingress.metadata.namespace, entry.secretName)
            if certificate.Reason != "" {
              message := certificate.Message + ". The default certificate is served instead."
              recordEvent(ingress, certificate.Reason, message)
              if not isNil(certificate.Secret) {
                recordEvent(certificate.Secret, certificate.Reason, message)
              }
              continue
            }
            hosts := hostsOf(ingress, entry)
            if not hosts {
              hosts = certificate.Info.dnsNames | map(name => toLower(name)) | toStringSlice()
            }
            for _, host := range hosts {
              if not IsHostname(host) {
                recordEvent(ingress, "InvalidHost", "The TLS host " + toJSON(host) + " is ignored. Use a lower-case DNS name.")
                continue
              }
              tls := map[string]any{"host": host, "options": ""}
              _ = render_glob "ingress-tls-*" inherit_context
              line := ServeCertificate("certificates.list", certificate, host, tls.options, rank)
              claims = append(claims, map[string]any{"cell": "certificates.list", "key": host, "line": line})
            }
          }
          return claims
        }
      %%}
