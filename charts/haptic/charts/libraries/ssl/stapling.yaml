# OCSP stapling. A certificate names its responder, and any tenant can write a certificate, so HAProxy asks only the
# responders that the operator lists.
templatingSettings:
  extraContext:
    # URLs such as http://ocsp.example.com. Each also covers the paths below it.
    ocspResponders: []

templateSnippets:
  features-010-check-ocsp:
    template: |
      {%%-
        urls, isList := extraContext.ocspResponders.([]any)
        if not isList or urls | reject(url => regex_search(tostring(url), `^https?://[-.\w]+(:\d+)?(/[-./\w]*)?$`)) {
          fail("extraContext.ocspResponders is invalid. Use a list of URLs, such as [http://ocsp.example.com].")
        }
      -%%}

  util-stapling:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate -%}
      {%%
        var isListed = func(url string) bool {
          const plainPath = `(/[-\w][-.\w]*)*/?`
          for responder in toStringSlice(extraContext.ocspResponders) {
            if regex_search(url, "^" + sanitize_regex(trimSuffix(responder, "/")) + plainPath + "$") {
              return true
            }
          }
          return false
        }

        // The crt-list option that staples OCSP responses, or "". Records an Event if one is needed but not possible.
        var StaplingOption = func(certificate Certificate) string {
          info := certificate.Info
          isAllowed := info.ocspURL and isListed(info.ocspURL)
          if isAllowed and info.hasIssuer {
            return "ocsp-update on"
          }
          fix := ""
          if isAllowed {
            fix = "Add the issuer's certificate to tls.crt."
          } else if info.mustStaple and info.ocspURL {
            fix = "Add its responder to extraContext.ocspResponders, or issue it without must-staple."
          } else if info.mustStaple {
            fix = "Issue it with one OCSP URL, or without must-staple."
          }
          if fix != "" {
            problem := "No OCSP response is stapled. Clients may reject a certificate with the must-staple extension. "
            recordEvent(certificate.Secret, "OCSPNotStapled", problem + fix)
          }
          return ""
        }
      %%}
