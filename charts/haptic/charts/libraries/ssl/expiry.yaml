# Records Events for certificates, CAs and revocation lists that have expired or soon will. Nothing else changes.
templateSnippets:
  util-expiry-events:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-object-records" for KubeObject -%}
      {%%
        var WarningDays = func() int {
          return toint(extraContext.certificateWarningDays)
        }

        // Whether it is time to warn.
        var IsDue = func(expiry Expiry) bool {
          if expiry.warnUntil and timeHasPassed(expiry.warnUntil) {
            return false
          }
          return expiry.part == "missing list" or timeHasPassed(expiry.warnAt)
        }

        // `location` names the part of the object that has the entry, such as "tls.crt".
        var RecordExpiry = func(object KubeObject, location string, expiry Expiry) {
          name := toJSON(expiry.name)
          if expiry.keyId {
            name += " with the key identifier " + expiry.keyId
          }
          reason, subject, effect := "CA", "The CA " + name, "No certificate below it passes"
          switch expiry.part {
          case "missing list":
            const message = "%s has no list of the CA %s, so no certificate below that CA passes. Add its list."
            recordEvent(object, "RevocationListMissing", sprintf(message, location, name))
            return
          case "list":
            reason, subject = "RevocationList", "The revocation list of " + name
            effect = "No certificate of that CA passes"
          case "intermediate":
            reason, subject, effect = "Intermediate", "The intermediate " + name, "Clients reject the chain"
          }
          state, verb := "Expiring", "expires"
          if timeHasPassed(expiry.notAfter) {
            state, verb = "Expired", "expired"
          }
          const message = "%s in %s %s at %s. %s after that. Replace it."
          recordEvent(object, reason + state, sprintf(message, subject, location, verb, expiry.notAfter, effect))
        }
      %%}

  util-certificate-expiry:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-expiry-events" for IsDue, RecordExpiry, WarningDays -%}
      {%%
        const secondsPerDay = 86400

        // The hosts of one object mostly share a certificate.
        var checked = map[string]bool{}

        // Records Events on the Secret of a certificate.
        var WarnOfExpiry = func(certificate Certificate) {
          secret := certificate.Secret
          key := sprint(secret.metadata.namespace, "/", secret.metadata.name)
          if checked[key] {
            return
          }
          checked[key] = true
          notAfter := certificate.Info.notAfter
          if timeHasPassed(notAfter) {
            recordEvent(secret, "CertificateExpired", "The certificate expired at " + notAfter + ". Renew it.")
          } else if timeHasPassed(notAfter, -secondsPerDay * WarningDays()) {
            recordEvent(secret, "CertificateExpiring", "The certificate expires at " + notAfter + ". Renew it.")
          }
          if certificate.Info.hasIssuer {
            cas, _ := b64decode(secret | dig_string("", "data", "ca.crt"))
            for expiry in chain_expiries(certificate.PEM, cas, WarningDays()) {
              if IsDue(expiry) {
                RecordExpiry(secret, "tls.crt", expiry)
              }
            }
          }
        }
      %%}

  # Warns of the default certificate. RegisterCertificate warns of those of routes.
  features-200-certificate-expiry:
    template: |
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-certificate-expiry" for WarnOfExpiry -%}
      {%%
        if certificate := LoadDefaultCertificate(); certificate.Reason == "" {
          WarnOfExpiry(certificate)
        }
      %%}
