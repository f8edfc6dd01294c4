templateSnippets:
  util-certificate-expiry:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%%
        // Records an Event on the Secret of a certificate that has expired or soon will.
        var WarnOfExpiry = func(certificate Certificate) {
          const layout = "2006-01-02T15:04:05Z07:00"
          notAfter := tostring(certificate.Info.notAfter)
          warnFrom := parseTime(layout, notAfter).AddDate(0, 0, -toint(extraContext.certificateWarningDays))
          if timeHasPassed(notAfter) {
            message := "The certificate expired at " + notAfter + ". Renew it."
            recordEvent(certificate.Secret, "CertificateExpired", message)
          } else if timeHasPassed(warnFrom.Format(layout)) {
            message := "The certificate expires at " + notAfter + ". Renew it."
            recordEvent(certificate.Secret, "CertificateExpiring", message)
          }
        }
      %%}

  # RegisterCertificate warns of the certificates of routes.
  features-200-certificate-expiry:
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-certificate-expiry" for WarnOfExpiry -%}
      {%%
        standard := LoadCertificate(extraContext.defaultCertificate.namespace, extraContext.defaultCertificate.name)
        if standard.Reason == "" {
          WarnOfExpiry(standard)
        }
      %%}
