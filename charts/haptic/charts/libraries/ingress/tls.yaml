templateSnippets:
  util-ingress-certificate-cell:
    template: |
      {%%
        // The shared-address library passes on the certificates of the hosts that no Gateway serves.
        var CertificateCell = func() string {
          if templateSnippets contains "ssl-certificates-500-shared-address" {
            return "ingress-certificates"
          }
          return "certificates.list"
        }

        var ClaimCertificates = func(ingress any, host string, rank string, lines string) {
          shared.PublishRanked(CertificateCell(), host, rank, lines)
          if CertificateCell() != "certificates.list" {
            cell := join_key("/", "certificate-hosts/Ingress", ingress.metadata.namespace, ingress.metadata.name)
            shared.Publish(cell, host, host)
          }
        }
      %%}

  ingress-certificates:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-certificates" -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell, ClaimCertificates -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%%
        var ruleHosts = func(ingress resources.ingresses.T) []string {
          hosts := []string{}
          for _, rule := range ingress.spec.rules {
            if rule.host and hosts not contains rule.host {
              hosts = append(hosts, rule.host)
            }
          }
          return hosts
        }

        // Whether an entry of spec.tls lists the host. An entry without hosts covers the hosts of the rules.
        var HasTLS = func(ingress resources.ingresses.T, host string) bool {
          wildcard := regexp(`^[^.]+`).ReplaceAll(host, "*")
          for _, entry := range ingress.spec.tls {
            if not entry.hosts or entry.hosts contains host or entry.hosts contains wildcard {
              return true
            }
          }
          return false
        }

        // The usable certificates of spec.tls: all of them, and by the hosts that their entries list.
        var loadCertificates = func(ingress resources.ingresses.T) ([]Certificate, map[string][]Certificate) {
          all, byHost := []Certificate{}, map[string][]Certificate{}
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
            all = append(all, certificate)
            hosts := toStringSlice(entry.hosts)
            if not hosts {
              hosts = ruleHosts(ingress)
            }
            if not hosts {
              hosts = CertificateNames(certificate)
            }
            for _, host := range hosts {
              if IsHostname(host) {
                byHost[host] = append(byHost[host], certificate)
              } else {
                problem := "The TLS host " + toJSON(host) + " is ignored."
                recordEvent(ingress, "InvalidHost", problem + " Use a lower-case DNS name.")
              }
            }
          }
          return all, byHost
        }

        // A wildcard in spec.tls is checked only for the hosts of the rules that it stands for.
        var warnOfOtherHost = func(ingress resources.ingresses.T, listed string, served Certificate, byHost any) {
          hosts := []string{listed}
          if hasPrefix(listed, "*") {
            isBelow := func(host string) bool { return NamesCover([]string{listed}, host) }
            hosts = ruleHosts(ingress) | filter(host => isBelow(host) and (host == listed or not byHost[host]))
          }
          for _, host := range hosts | reject(host => Covers(served, host)) {
            const format = "The certificate in Secret %q is not valid for %q, so clients reject it."
            message := sprintf(format, served.Secret.metadata.name, host)
            recordEvent(ingress, "CertificateHostMismatch", message + " Reissue it with this DNS name.")
          }
        }

        // Publishes the certificates of spec.tls, and returns their claims.
        var PublishCertificates = func(ingress resources.ingresses.T, options map[string]any, rank string) []any {
          // All lines of a host are one value, so that no other Ingress can add a certificate to it.
          publish := func(host string, certificates []Certificate, rank string, variant string) string {
            if IsReserved(ingress, host) {
              return ""
            }
            lines := ""
            for _, certificate := range certificates {
              tls := map[string]any{"host": host, "options": ""}
              _ = render_glob "ingress-tls-*" inherit_context
              lines += CertificateLine(certificate, host, tls.options, variant)
            }
            ClaimCertificates(ingress, host, rank, lines)
            return lines
          }

          claims := []any{}
          all, byHost := loadCertificates(ingress)
          for host, listed := range byHost {
            selected := SelectCertificates(listed, host)
            lines := publish(host, selected, rank, "")
            if lines == "" {
              continue
            }
            warnOfOtherHost(ingress, host, selected[0], byHost)
            claims = append(claims, map[string]any{"cell": CertificateCell(), "key": host, "line": lines})
            if len(selected) < len(unique(listed | map(each => each.PEM))) {
              problem := "spec.tls has certificates for " + toJSON(host) + " that are not served."
              recordEvent(ingress, "CertificateConflict", problem + " List one matching certificate per key algorithm.")
            }
          }

          // A host that spec.tls leaves out still gets a certificate that covers it, unless another Ingress lists it.
          // These lines have files of their own, so that listing the host later does not reorder the crt-list.
          for _, host := range ruleHosts(ingress) {
            covering := all | filter(each => Covers(each, host))
            if covering and IsHostname(host) and not HasTLS(ingress, host) {
              _ = publish(host, SelectCertificates(covering, host), "~" + rank, " unlisted")
            }
          }
          return claims
        }
      %%}
