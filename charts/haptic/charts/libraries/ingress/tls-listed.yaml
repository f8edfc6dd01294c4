# Reads the certificates that an Ingress lists in spec.tls.
templateSnippets:
  util-listed-certificates:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate, CertificateNames, Covers, LoadCertificate, SelectCertificates -%}
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-ingress-hosts" for HostsOf, IngressHosts -%}
      {%- import "util-ingress-records" for IngressObject, IngressTLS -%}
      {%- import "util-names" for AgeRank, IsHostname -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%%
        var RuleHosts = func(ingress IngressObject) []string {
          return HostsOf(ingress).OfRules
        }

        // Whether spec.tls names the host or its wildcard. An entry without hosts covers the hosts of the rules.
        var ListsHost = func(ingress IngressObject, host string) bool {
          if not ingress.spec.tls {
            return false
          }
          hosts := HostsOf(ingress)
          return hosts.HostlessEntries > 0 or hosts.IsListed[host] or hosts.IsListed[WildcardOf(host)]
        }

        var IsECDSA = func(certificate Certificate) bool {
          return certificate.Info.keyAlgorithm == "ECDSA"
        }

        // Whether clients accept the certificate for the host now.
        var IsValidFor = func(certificate Certificate, host string) bool {
          return Covers(certificate, host) and not timeHasPassed(certificate.Info.notAfter)
        }

        var reportUnusable = func(ingress IngressObject, certificate Certificate) {
          effect := ". The default certificate is served instead, or another Ingress's."
          if LoadDefaultCertificate().Reason != "" {
            effect = ". There is no default certificate, so TLS handshakes fail unless another Ingress has one."
          }
          recordEvent(ingress, certificate.Reason, certificate.Message + effect)
          if not isNil(certificate.Secret) {
            recordEvent(certificate.Secret, certificate.Reason, certificate.Message + effect)
          }
        }

        // The hosts that the entry lists, or else those of the rules, or else the names in its certificate.
        var hostsOfEntry = func(ingress IngressObject, entry IngressTLS, certificate Certificate) []string {
          if entry.hosts {
            return toStringSlice(entry.hosts)
          }
          if hosts := RuleHosts(ingress); hosts {
            return hosts
          }
          return CertificateNames(certificate)
        }

        // The usable certificates of spec.tls: all of them, and by the hosts that their entries list.
        // With `reports`, the other certificates and invalid hosts become Events.
        var ListedCertificates = func(ingress IngressObject, reports bool) ([]Certificate, map[string][]Certificate) {
          all, byHost, isInAll := []Certificate{}, map[string][]Certificate{}, map[string]bool{}
          for entry in ingress.spec.tls | filter(each => each.secretName) {
            certificate := LoadCertificate(ingress.metadata.namespace, entry.secretName)
            if certificate.Reason != "" {
              if reports {
                reportUnusable(ingress, certificate)
              }
              continue
            }
            if not isInAll[entry.secretName] {
              isInAll[entry.secretName] = true
              all = append(all, certificate)
            }
            for host in hostsOfEntry(ingress, entry, certificate) {
              if byHost contains host or IsHostname(host) {
                byHost[host] = append(byHost[host], certificate)
              } else if reports {
                problem := "The TLS host " + toJSON(host) + " is ignored."
                recordEvent(ingress, "InvalidHost", problem + " Use a lower-case DNS name.")
              }
            }
          }
          return all, byHost
        }

        // Offers these certificates of the Ingress for the host.
        var OfferOf = func(
          ingress IngressObject, source string, host string, certificates []Certificate,
        ) CertificateOffer {
          selected := SelectCertificates(certificates, host)
          valid := selected | filter(each => IsValidFor(each, host))
          return CertificateOffer{
            source: source, namespace: ingress.metadata.namespace, name: ingress.metadata.name, age: AgeRank(ingress),
            secrets: certificates | map(each => tostring(each.Secret.metadata.name)),
            isValid: len(valid) == len(selected),
            lacksECDSA: valid and not (valid | filter(each => IsECDSA(each))),
          }
        }
      %%}
