# Incremental snippets cannot read the clock. They publish certificates by day of expiry, and a root reads the days that are due.
templateSnippets:
  features-200-certificate-expiry:
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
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

        for _, day := range incremental_values("routes", "expiry-days") | filter(day => day < horizon) {
          for _, entry := range incremental_values("routes", "expiry/" + day) {
            warn(map[string]any{"apiVersion": "v1", "kind": "Secret", "metadata": entry}, entry.notAfter)
          }
        }
        if standard := LoadCertificate(extraContext.defaultCertificate.namespace, extraContext.defaultCertificate.name); standard.Reason == "" {
          warn(standard.Secret, standard.Info.notAfter)
        }
      %%}
