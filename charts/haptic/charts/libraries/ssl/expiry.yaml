templateSnippets:
  util-certificate-expiry:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%%
        // Records an Event on the Secret of a certificate that has expired or soon will.
        var WarnOfExpiry = func(certificate Certificate) {
          notAfter := tostring(certificate.Info.notAfter)
          if timeHasPassed(notAfter) {
            message := "The certificate expired at " + notAfter + ". Renew it."
            recordEvent(certificate.Secret, "CertificateExpired", message)
          } else if timeHasPassed(notAfter, -86400 * toint(extraContext.certificateWarningDays)) {
            message := "The certificate expires at " + notAfter + ". Renew it."
            recordEvent(certificate.Secret, "CertificateExpiring", message)
          }
        }
      %%}

  # RegisterCertificate warns of the certificates of routes.
  features-200-certificate-expiry:
    template: |
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-certificate-expiry" for WarnOfExpiry -%}
      {%%
        standard := LoadDefaultCertificate()
        if standard.Reason == "" {
          WarnOfExpiry(standard)
        }
      %%}
