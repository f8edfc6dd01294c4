# Writes the crt-list lines with which HAProxy chooses a listener's certificate by the SNI name.
templateSnippets:
  util-gateway-listener-certificates:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-certificates" -%}
      {%- import "util-gateway-conflicts" for Slot -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for ListenerFor -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%- import "util-tls-exclusions" for WithExclusions -%}
      {%%
        // The certificates for the listener's own hostname. If none covers it, they are the first one and those with
        // the same names.
        var defaultCertificates = func(certificates []Certificate, hostname string) []Certificate {
          if not (certificates | filter(each => Covers(each, hostname))) {
            names := func(each Certificate) string { return join(sort_strings(CertificateNames(each)), " ") }
            first := names(certificates[0])
            certificates = certificates | filter(each => names(each) == first)
          }
          return SelectCertificates(certificates, hostname)
        }

        var isECDSA = func(certificate Certificate) bool { return certificate.Info.keyAlgorithm == "ECDSA" }

        // HAProxy prefers an ECDSA certificate for a wildcard to an RSA certificate for the name itself. Returns the
        // negative filters that keep it from choosing such a certificate if it is not valid for the name.
        var exclusions = func(wildcard Certificate, byName map[string][]Certificate) string {
          filters := ""
          for name, named := range byName {
            hidden := not (named | filter(each => isECDSA(each)))
            if hidden and not hasPrefix(name, "*") and not Covers(wildcard, name) {
              filters += " !" + name
            }
          }
          return filters
        }

        // The hosts below a wildcard for which another namespace's listener has only RSA certificates.
        var othersRSAHosts = func(gatewayKey string, listener Listener, wildcard string) []string {
          cell := "rsa-listeners/" + gatewayKey + " " + Slot(listener.port, wildcard)
          var below []Listener = shared.SelectValues("gateway-parents", cell)
          others := below | filter(each => NamespaceOf(each.parent) != NamespaceOf(listener.parent))
          return sort_strings(others | map(each => each.hostname))
        }

        // `filters` has the SNI names of the line, and with "!" those that it excludes.
        var lineOf = func(certificate Certificate, filters string, alpn string) string {
          if alpn == "" {
            return CertificateLine(certificate, filters, "", "")
          }
          // A TLS listener has no QUIC bind, so it must not offer the h3 that CertificateLine adds.
          option := "alpn " + alpn
          return replace(CertificateLine(certificate, filters, option, "tcp " + alpn), option + ",h3", option)
        }

        // Joins names with spaces, into as few parts as possible. A line must fit into one runtime command.
        var joinNames = func(names []string) []string {
          const maxLength = 4096
          parts := []string{names[0]}
          for _, name := range names[1:] {
            if last := len(parts) - 1; len(parts[last]) + len(name) < maxLength {
              parts[last] += " " + name
            } else {
              parts = append(parts, name)
            }
          }
          return parts
        }

        // For each name that selects the listener, its certificates in the order of preference.
        var certificatesByName = func(gateway string, listener Listener, all []Certificate) map[string][]Certificate {
          byName := map[string][]Certificate{}
          for _, certificate := range all {
            for _, name := range unique(CertificateNames(certificate)) {
              isOther := name != listener.hostname and IsHostname(name)
              if isOther and ListenerFor(gateway, listener.port, name).id == listener.id {
                byName[name] = append(byName[name], certificate)
              }
            }
          }
          if listener.hostname != "" {
            byName[listener.hostname] = defaultCertificates(all, listener.hostname)
          }
          return byName
        }

        // Publishes the crt-list lines of a listener. HAProxy builds a TLS context for each line, so the names of a
        // certificate share one. Only a name's last line can be replaced without a reload, so a name keeps lines of
        // its own if it has several certificates, or excludes hosts.
        var PublishListenerCertificates = func(list string, gatewayKey string, listener Listener) {
          certificates := []Certificate{}
          for _, ref := range listener.certificates {
            certificates = append(certificates, LoadCertificate(ref.namespace, ref.name))
          }
          publish := func(line string, rank string) { shared.PublishRanked(list, strip(line), rank, line) }
          // The port's default certificate is that of the listener that is named for it, or that has no hostname.
          if listener.defaultListener == listener.id or not listener.defaultListener and listener.hostname == "" {
            for position, certificate := range defaultCertificates(certificates, listener.hostname) {
              publish(lineOf(certificate, "*", listener.alpn), sprintf("* %02d", position))
            }
          }

          byName := certificatesByName(gatewayKey, listener, certificates)
          namesByPEM := map[string][]string{}
          for name, named := range byName {
            for position, certificate := range named {
              filters, excluded := name, []string{}
              if hasPrefix(name, "*.") and isECDSA(certificate) {
                excluded = othersRSAHosts(gatewayKey, listener, name)
                if name == listener.hostname {
                  filters += exclusions(certificate, byName)
                }
              }
              if excluded {
                line := WithExclusions(lineOf(certificate, filters, listener.alpn), excluded)
                publish(line, sprintf("%s ~%02d", name, position))
              } else if len(named) > 1 or filters != name {
                publish(lineOf(certificate, filters, listener.alpn), sprintf("%s %02d", name, position))
              } else {
                namesByPEM[certificate.PEM] = append(namesByPEM[certificate.PEM], name)
              }
            }
          }
          for _, names := range namesByPEM {
            certificate := byName[names[0]][0]
            for _, filters := range joinNames(sort_strings(names)) {
              publish(lineOf(certificate, filters, listener.alpn), split(filters, " ")[0] + " 00")
            }
          }
        }
      %%}
