# HAProxy would prefer the ECDSA certificate of a Gateway's wildcard to the RSA certificate of an Ingress's host.
templateSnippets:
  # Inherits the `route` that an Ingress has published.
  ingress-published-530-shared-certificates:
    template: |
      {%%-
        wildcard := regexp(`^[^.]+`).ReplaceAll(route.Host, "*")
        for name in []string{route.Host, wildcard} | filter(each => route.Host != wildcard) {
          for cell in []string{"tls-valid", "tls-offers", "wildcard-certificates"} {
            if offer, _ := shared.Select("route-inputs", cell, name); offer.lacksECDSA {
              shared.Publish("rsa-hosts/" + wildcard, route.Host, route.Host)
            }
          }
        }
      -%%}

  util-shared-certificates:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for SecretsOf, SelectHostTLS -%}
      {%- import "util-listed-certificates" for IsECDSA -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%%
        var hasOnlyRSA = func(host string, wildcard string) bool {
          decision := SelectHostTLS(host)
          if not decision.certificates {
            decision = SelectHostTLS(wildcard)
          }
          return decision.certificates.lacksECDSA
        }

        var exclusions = func(wildcard string) string {
          hosts := sort_strings(shared.SelectValues("routes", "rsa-hosts/" + wildcard))
          hosts = hosts | filter(host => hasOnlyRSA(host, wildcard))
          filters := join(hosts[:min(len(hosts), MaxExclusions)] | map(host => "!" + host + " "), "")
          return filters[:lastIndex(filters[:min(len(filters), MaxExclusionBytes)], " ") + 1]
        }

        // Publishes the decision for a Gateway's host, and returns its crt-list lines. Only the last line of a name can
        // be replaced without a reload.
        var ListenerLines = func(host string, certificates []Certificate) string {
          if certificates {
            choice := TLSChoice{source: "listener", value: SecretsOf(certificates)}
            choice.lacksECDSA = not (certificates | filter(each => IsECDSA(each)))
            shared.Publish("host-tls", host, HostTLS{certificates: choice})
          }
          lines, lastLine := "", ""
          for certificate in certificates {
            if hasPrefix(host, "*") and IsECDSA(certificate) and exclusions(host) != "" {
              lastLine = CertificateLine(certificate, exclusions(host) + host, "", "")
            } else {
              lines += CertificateLine(certificate, host, "", "")
            }
          }
          return lines + lastLine
        }
      %%}
