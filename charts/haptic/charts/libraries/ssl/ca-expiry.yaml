# Finds the CAs and revocation lists of a bundle that have expired or soon will. expiry.yaml records their Events.
templateSnippets:
  util-superseded-cas:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-expiry-events" for RecordExpiry -%}
      {%- import "util-object-records" for KubeObject -%}
      {%%
        // A newer, valid CA can stand in for the old one if it is another root, or has the same issuer.
        var canReplace = func(old Expiry, other Expiry) bool {
          if other.part != "CA" or other.notBefore <= old.notBefore {
            return false
          }
          isOtherRoot := other.issuer == "" and other.name != old.issuer
          isPeer := isOtherRoot or other.issuer == old.issuer
          return isPeer and timeHasPassed(other.notBefore) and not timeHasPassed(other.notAfter)
        }

        // Like RecordExpiry, but an expired CA that one of the bundle's entries replaces raises no alert.
        var RecordBundleExpiry = func(object KubeObject, location string, expiry Expiry, bundle []Expiry) {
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
      {%- import "util-certificate-records" -%}
      {%- import "util-expiry-events" for IsDue, WarningDays -%}
      {%- import "util-superseded-cas" for RecordBundleExpiry -%}
      {%- import "util-readable" for LastKnownObject -%}
      {%%
        // An object with CAs. Kind is Secret, ConfigMap or ClusterTrustBundle. Expiries is a list of Expiry.
        type CASource struct {
          Kind, Namespace, Name string
          Expiries any
        }

        // The source for a PEM bundle without revocation lists.
        var SourceOfCAs = func(kind string, namespace string, name string, bundle string) CASource {
          return CASource{kind, namespace, name, ca_expiries(bundle, "", WarningDays())}
        }

        // Whether another source has a later entry with the same name. The sources form one bundle.
        var isRenewed = func(expiry Expiry, own CASource, sources []CASource) bool {
          for source in sources | reject(each => each.Kind == own.Kind and each.Name == own.Name) {
            var others []Expiry = source.Expiries
            for other in others {
              if other.name == expiry.name and other.notAfter > expiry.notAfter {
                return true
              }
            }
          }
          return false
        }

        var report = func(source CASource, expiry Expiry, bundle []Expiry) {
          location := "ca.crl"
          if expiry.part == "CA" {
            location = "the bundle"
          }
          // The watch of the kind ConfigMap is called configMaps.
          watch := toLower(source.Kind[:1]) + source.Kind[1:] + "s"
          if object := LastKnownObject(watch, source.Namespace, source.Name); not isNil(object) {
            RecordBundleExpiry(object, location, expiry, bundle)
          }
        }

        // Records Events on the sources of one bundle.
        var WarnOfCAs = func(sources []CASource) {
          bundle := []Expiry{}
          for source in sources {
            bundle = append(bundle, toSlice(source.Expiries)...)
          }
          for source in sources {
            for expiry in source.Expiries {
              if IsDue(expiry) and not isRenewed(expiry, source, sources) {
                report(source, expiry, bundle)
              }
            }
          }
        }
      %%}
