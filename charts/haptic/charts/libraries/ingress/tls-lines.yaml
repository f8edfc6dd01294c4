# Publishes the finished crt-list lines of a host, and the map entry with which HAProxy checks the host's ciphers.
templateSnippets:
  util-ingress-certificate-cell:
    template: |
      {%- import "util-aws-lc" for HostCiphersProblem -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-tls-wildcards" for IsInTLSSettings, WildcardOf -%}
      {%%
        // 16 characters: the TLS versions that the crt-list options restrict ("1.2", "1.3" or "all"), then their hash.
        var ciphersID = func(options string) string {
          versions := "all"
          if regex_search(options, `^ciphers \S+$`) {
            versions = "1.2"
          } else if regex_search(options, `^ciphersuites \S+$`) {
            versions = "1.3"
          }
          return versions + sha256(options)[:13]
        }

        // The options in a host's lines that restrict its ciphers or curves.
        var cipherOptions = func(lines string) []string {
          const option = `\b(ciphers|ciphersuites|curves|ecdhe) [^\s\]]+`
          options := regexp(option).FindAll(split(lines, "\n")[0], -1)
          // Another host may have the same suites, but admit older protocols too.
          if options and lines contains "ciphersuites " and lines contains "ssl-min-ver TLSv1.3" {
            return append(options, "ssl-min-ver TLSv1.3")
          }
          return options
        }

        // For ssl-check-ciphers. A host without ciphers needs an entry only to hide that of its wildcard.
        var publishCiphers = func(ingress KubeObject, host string, lines string, rank string) {
          hasOptions := lines contains "["
          var ciphers []string
          if hasOptions {
            ciphers = cipherOptions(lines)
          }
          if ciphers {
            shared.Publish("host-ciphers", "any", true)
            MapEntry("annotation-data.map", "ciphers/" + host, ciphersID(join(ciphers, " ")), rank)
            if capabilities.uses_aws_lc {
              effect := " Until then, requests get 503 in the TLS versions that the ciphers are for."
              recordEvent(ingress, "CiphersUnsupported", HostCiphersProblem + effect, "error")
            }
          } else if hasOptions or IsInTLSSettings(WildcardOf(host)) {
            MapEntry("annotation-data.map", "ciphers/" + host, "default", rank)
          }
        }

        // The cell for the lines. The shared-address library passes on those of the hosts that no Gateway serves.
        var CertificateCell = func() string {
          if templateSnippets contains "ssl-certificates-500-shared-address" {
            return "ingress-certificates"
          }
          return "certificates.list"
        }

        // Publishes all lines of a host as one value. The smallest rank wins the host.
        var ClaimCertificates = func(ingress KubeObject, host string, rank string, lines string) {
          shared.PublishRanked(CertificateCell(), host, rank, lines)
          publishCiphers(ingress, host, lines, rank)
          if CertificateCell() != "certificates.list" {
            cell := join_key("/", "certificate-hosts", ingress.kind, ingress.metadata.namespace, ingress.metadata.name)
            shared.Publish(cell, host, host)
          }
        }
      %%}
