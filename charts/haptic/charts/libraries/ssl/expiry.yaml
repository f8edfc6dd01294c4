# Records Events for certificates, CAs and revocation lists that have expired or soon will. Nothing else changes.
templateSnippets:
  util-expiry-events:
    template: |
      {%%
        var WarningDays = func() int {
          return toint(extraContext.certificateWarningDays)
        }

        // Both take an entry of ca_expiries or chain_expiries.
        var IsDue = func(expiry any) bool {
          if expiry.warnUntil and timeHasPassed(expiry.warnUntil) {
            return false
          }
          return expiry.part == "missing list" or timeHasPassed(expiry.warnAt)
        }

        var RecordExpiry = func(object any, location string, expiry any) {
          name := toJSON(expiry.name)
          if expiry.keyId {
            name += " with the key identifier " + tostring(expiry.keyId)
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

  util-superseded-cas:
    template: |
      {%- import "util-expiry-events" for RecordExpiry -%}
      {%%
        // A newer, valid CA can stand in for the old one if it is another root, or has the same issuer.
        var canReplace = func(old any, other any) bool {
          if other.part != "CA" or tostring(other.notBefore) <= tostring(old.notBefore) {
            return false
          }
          isOtherRoot := other.issuer == "" and other.name != old.issuer
          isPeer := isOtherRoot or other.issuer == old.issuer
          return isPeer and timeHasPassed(other.notBefore) and not timeHasPassed(other.notAfter)
        }

        // Like RecordExpiry, but an expired CA that one of the bundle's entries replaces raises no alert.
        var RecordBundleExpiry = func(object any, location string, expiry any, bundle []any) {
          if expiry.part == "CA" and timeHasPassed(expiry.notAfter) {
            for other in bundle {
              if canReplace(expiry, other) {
                const message = "The CA %s in %s expired at %s, and the newer CA %s is valid. " +
                  "Remove the old one, and reissue any certificate that still depends on it."
                old, newer := toJSON(expiry.name), toJSON(other.name)
                recordEvent(object, "CASuperseded", sprintf(message, old, location, expiry.notAfter, newer))
                return
              }
            }
          }
          RecordExpiry(object, location, expiry)
        }
      %%}

  util-ca-expiry:
    template: |
      {%- import "util-expiry-events" for IsDue, WarningDays -%}
      {%- import "util-superseded-cas" for RecordBundleExpiry -%}
      {%- import "util-readable" for LastKnownObject -%}
      {%%
        // An object with CAs. Kind is Secret, ConfigMap or ClusterTrustBundle. Expiries come from ca_expiries.
        type CASource struct {
          Kind, Namespace, Name string
          Expiries any
        }

        var SourceOfCAs = func(kind string, namespace string, name string, bundle string) CASource {
          return CASource{kind, namespace, name, ca_expiries(bundle, "", WarningDays())}
        }

        // The sources form one bundle, so a CA in one of them can replace that of another.
        var isReplaced = func(expiry any, own CASource, sources []CASource) bool {
          for source in sources | reject(each => each.Kind == own.Kind and each.Name == own.Name) {
            for other in source.Expiries {
              if other.name == expiry.name and tostring(other.notAfter) > tostring(expiry.notAfter) {
                return true
              }
            }
          }
          return false
        }

        var WarnOfCAs = func(sources []CASource) {
          bundle := []any{}
          for source in sources {
            bundle = append(bundle, toSlice(source.Expiries)...)
          }
          for source in sources {
            for expiry in source.Expiries {
              if not IsDue(expiry) or isReplaced(expiry, source, sources) {
                continue
              }
              alias := toLower(source.Kind[:1]) + source.Kind[1:] + "s"
              location := "ca.crl"
              if expiry.part == "CA" {
                location = "the bundle"
              }
              if object := LastKnownObject(alias, source.Namespace, source.Name); not isNil(object) {
                RecordBundleExpiry(object, location, expiry, bundle)
              }
            }
          }
        }
      %%}

  util-certificate-expiry:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-expiry-events" for IsDue, RecordExpiry, WarningDays -%}
      {%%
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
          notAfter := tostring(certificate.Info.notAfter)
          if timeHasPassed(notAfter) {
            recordEvent(secret, "CertificateExpired", "The certificate expired at " + notAfter + ". Renew it.")
          } else if timeHasPassed(notAfter, -86400 * WarningDays()) {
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
