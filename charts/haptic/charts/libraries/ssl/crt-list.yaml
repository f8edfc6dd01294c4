# Writes the lines of a crt-list, the file that tells HAProxy which certificate and options each SNI name gets:
#   FILE [OPTIONS] !EXCLUDED_NAME NAME
templateSnippets:
  util-serve-certificate:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-certificate-expiry" for WarnOfExpiry -%}
      {%- import "util-names" for BoundedName -%}
      {%- import "util-stapling" for StaplingOption -%}
      {%%
        // Registers the certificate's file from a routes-* snippet, and returns its path. Each variant has a file.
        var RegisterCertificate = func(certificate Certificate, variant string) string {
          if certificate.Reason != "" {
            fail(certificate.Message + ". Serve a certificate only if its Reason is empty.")
          }
          WarnOfExpiry(certificate)
          metadata := certificate.Secret.metadata
          // Kubernetes names contain neither "_" nor "..", so these names cannot collide.
          // src/diagnosis/certificates/secrets.ts reads them.
          name := metadata.namespace + "_" + replace(metadata.name, ".", "_")
          if variant != "" {
            name += "__" + sha256(variant)[:16]
          }
          path := fileRegistry.Register("cert", BoundedName(name, 160) + ".pem", certificate.PEM)
          return path
        }

        // Registers the certificate and returns its crt-list line for one SNI name.
        var CertificateLine = func(certificate Certificate, host string, options string, variant string) string {
          // A line's ALPN list also replaces that of the QUIC bind.
          if extraContext.http3.enabled and not regex_search(options, `\balpn (\S+,)?h3(,| |$)`) {
            options = regexp(`\balpn \S+`).ReplaceAll(options, "${0},h3")
          }
          if certificate.Info.ocspURL or certificate.Info.mustStaple {
            options = strip(options + " " + StaplingOption(certificate))
          }
          // Lines change without a reload only if all lines of a file have the same options.
          path := RegisterCertificate(certificate, options + variant)
          if options == "" {
            return sprintf("%s %s\n", path, host)
          }
          return sprintf("%s [%s] %s\n", path, options, host)
        }

        // Offers the certificate for one SNI name, and returns the crt-list line. The smallest rank wins the name.
        var ServeCertificate = func(
          list string, certificate Certificate, host string, options string, rank string,
        ) string {
          line := CertificateLine(certificate, host, options, "")
          shared.PublishRanked(list, host, rank, line)
          return line
        }
      %%}

  # HAProxy prefers a wildcard's ECDSA certificate to a host's RSA certificate, unless the wildcard's line excludes it.
  util-tls-exclusions:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate, Covers, LoadCertificate -%}
      {%%
        // HAProxy reads at most 2,048 words and 64 KiB of a crt-list line.
        const MaxExclusions, MaxExclusionBytes = 2000, 60000

        // Whether clients accept one of these Secrets for the host, and none of them has an ECDSA certificate for it.
        var HasOnlyRSA = func(secrets any, host string) bool {
          certificates := toSlice(secrets) | map(secret => LoadCertificate(secret.namespace, secret.name))
          covering := certificates | filter(each => Covers(each, host))
          valid := covering | reject(each => timeHasPassed(each.Info.notAfter))
          return valid and not (covering | filter(each => each.Info.keyAlgorithm == "ECDSA"))
        }

        // Adds as many negative filters as fit the crt-list line, in front of its name.
        var WithExclusions = func(line string, hosts []string) string {
          freeWords := max(0, MaxExclusions + 2 - len(split(line, " ")))
          freeBytes := max(0, MaxExclusionBytes - len(line))
          filters := hosts[:min(len(hosts), freeWords)] | map(host => "!" + host + " ") | join("")
          filters = filters[:min(len(filters), freeBytes)]
          wholeFilters := filters[:lastIndex(filters, " ") + 1]
          nameStart := lastIndex(line, " ") + 1
          return line[:nameStart] + wholeFilters + line[nameStart:]
        }
      %%}
