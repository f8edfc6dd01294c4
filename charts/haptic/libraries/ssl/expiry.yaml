# Incremental snippets cannot read the clock. They publish certificates by month of expiry, and a root reads the months that are due.
templateSnippets:
  util-expiry:
    template: |
      {%%
        const FirstYear = 2025

        var ExpiryCell = func(notAfter string) string {
          if toint(notAfter[:4]) < FirstYear {
            return "expiry/" + FirstYear + "-01"
          }
          return "expiry/" + notAfter[:7]
        }
      %%}

  features-200-certificate-expiry:
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-expiry" for ExpiryCell, FirstYear -%}
      {%%
        const layout = "2006-01-02T15:04:05Z07:00"
        current := cycleTimeBucket(3600, layout)
        horizon := parseTime(layout, current).AddDate(0, 0, toint(extraContext.certificateWarningDays)).Format(layout)

        warn := func(secret any, notAfter string) {
          if notAfter < current {
            recordEvent(secret, "CertificateExpired", "The certificate expired at " + notAfter + " and is still served. Renew it.")
          } else if notAfter < horizon {
            recordEvent(secret, "CertificateExpiring", "The certificate expires at " + notAfter + ". Renew it.")
          }
        }

        for month := date(FirstYear, 1, 1, 0, 0, 0, 0, "UTC"); month.Format(layout) < horizon; month = month.AddDate(0, 1, 0) {
          for _, entry := range incremental_values("routes", ExpiryCell(month.Format(layout))) {
            warn(map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": entry}, entry.notAfter)
          }
        }
        if standard := LoadCertificate(extraContext.defaultCertificate.namespace, extraContext.defaultCertificate.name); standard.Reason == "" {
          warn(standard.Secret, standard.Info.notAfter)
        }
      %%}
