# HAProxy would prefer the ECDSA certificate of a Gateway's wildcard to the RSA certificate of an Ingress's host.
templateSnippets:
  # Inherits the `route` that an Ingress has published.
  ingress-published-530-shared-certificates:
    template: |
      {%%-
        if own, _ := shared.Select("route-inputs", "tls-valid", route.Host); own.lacksECDSA {
          shared.Publish("rsa-hosts/" + regexp(`^[^.]+`).ReplaceAll(route.Host, "*"), route.Host, route.Host)
        }
      -%%}

  util-shared-certificates:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" for MaxExclusionBytes, MaxExclusions -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-listed-certificates" for IsECDSA -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%%
        var hasIngressLines = func(name string) bool {
          _, found := shared.Select("routes", CertificateCell(), name)
          return found
        }

        var exclusions = func(wildcard string) string {
          hosts := sort_strings(shared.SelectValues("routes", "rsa-hosts/" + wildcard)) | reject(h => h == wildcard)
          hosts = hosts | filter(host => hasIngressLines(host) or hasIngressLines(wildcard))
          filters := join(hosts[:min(len(hosts), MaxExclusions)] | map(host => "!" + host + " "), "")
          return filters[:lastIndex(filters[:min(len(filters), MaxExclusionBytes)], " ") + 1]
        }

        // The crt-list lines of a Gateway's host. Only the last can be replaced without a reload.
        var ListenerLines = func(host string, certificates []Certificate) string {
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
