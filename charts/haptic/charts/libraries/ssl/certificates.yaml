templateSnippets:
  util-pem:
    template: |
      {%%
        // The distinct PEM blocks whose label matches a pattern, rewritten in the strict format of RFC 7468.
        var PemBlocks = func(text string, label string) []string {
          blocks := []string{}
          text = text | replace(`\r`, "") | replace(`\n`, "\n")
          pattern := `-----BEGIN (` + label + `)-----([A-Za-z0-9+/=\s]+)-----END`
          for _, match := range regexp(pattern).FindAllSubmatch(text, 16) {
            lines := regexp(`.{1,64}`).FindAll(regexp(`\s+`).ReplaceAll(match[2], ""), -1)
            block := sprintf("-----BEGIN %s-----\n%s\n-----END %s-----\n", match[1], join(lines, "\n"), match[1])
            if blocks not contains block {
              blocks = append(blocks, block)
            }
          }
          return blocks
        }
      %%}

  util-certificates:
    template: |
      {%- import "util-pem" for PemBlocks -%}
      {%- import "util-readable" for LastKnownObject, ReadProblem -%}
      {%%
        // Reason is empty if HAProxy can load PEM. Info is the result of certificate_info.
        type Certificate struct {
          Secret any
          Info map[string]any
          PEM, Reason, Message string
        }

        // Repairs common mistakes: a byte order mark, lost or escaped line breaks, indentation, both parts in one
        // field, and a chain that does not start with the leaf. What cannot be repaired is returned unchanged.
        var repair = func(chain string, key string) (string, string) {
          certificates := PemBlocks(chain + key, "CERTIFICATE")
          privateKeys := PemBlocks(key + chain, "[A-Z ]*PRIVATE KEY")
          truncated := len(split(chain, "-----BEGIN")) != len(split(chain, "-----END"))
          for _, leaf := range certificates {
            if privateKeys and not truncated and certificate_info(leaf, privateKeys[0]).matches {
              return leaf + join(certificates | reject(each => each == leaf), ""), privateKeys[0]
            }
          }
          return chain, key
        }

        var load = func(namespace string, name string) Certificate {
          var secret any = resources.tlsSecrets.GetSingle(namespace, name)
          if isNil(secret) {
            secret = LastKnownObject("secrets", namespace, name)
          }
          if isNil(secret) {
            const absent = "does not exist or was rejected (see its Events)"
            message := "Secret " + toJSON(name) + " " + ReadProblem("secrets", namespace, name, absent)
            return Certificate{Reason: "CertificateNotFound", Message: message}
          }
          chain, _ := b64decode(secret | dig_string("", "data", "tls.crt"))
          key, _ := b64decode(secret | dig_string("", "data", "tls.key"))
          info := certificate_info(chain, key)
          if not info.valid {
            chain, key = repair(chain, key)
            info = certificate_info(chain, key)
          }
          if not info.valid {
            message := "Secret " + toJSON(name) + " has no usable tls.crt and tls.key: " + tostring(info.reason)
            return Certificate{Secret: secret, Reason: "InvalidCertificate", Message: message}
          }
          pem := replace(strip(chain) + "\n" + strip(key) + "\n", "\r\n", "\n")
          return Certificate{Secret: secret, Info: info, PEM: pem}
        }

        // The hosts of one object mostly share a certificate.
        var loaded = map[string]Certificate{}
        var namesByPEM = map[string]map[string]bool{}

        var LoadCertificate = func(namespace string, name string) Certificate {
          key := namespace + "/" + name
          if loaded not contains key {
            loaded[key] = load(namespace, name)
          }
          return loaded[key]
        }

        var CertificateNames = func(certificate Certificate) []string {
          return toStringSlice(certificate.Info.dnsNames) | map(name => toLower(name))
        }

        // Whether clients accept a certificate with these names for a host, or for all hosts of a wildcard. The names
        // are a list, or the keys of a map.
        var NamesCover = func(names any, host string) bool {
          return names contains host or host != "" and names contains ("*" + host[index(host + ".", "."):])
        }

        var Covers = func(certificate Certificate, host string) bool {
          if namesByPEM not contains certificate.PEM {
            names := map[string]bool{}
            for name in certificate.Info.dnsNames {
              names[toLower(name)] = true
            }
            namesByPEM[certificate.PEM] = names
          }
          return NamesCover(namesByPEM[certificate.PEM], host)
        }

        // The certificates to offer for a host: the first one of each key algorithm, so that HAProxy can choose one
        // that the client supports. Those that do not cover the host count only if none does.
        var SelectCertificates = func(certificates []Certificate, host string) []Certificate {
          if len(certificates) == 1 {
            return []Certificate{certificates[0]}
          } else if covering := certificates | filter(each => Covers(each, host)); covering {
            certificates = covering
          }
          selected, algorithms := []Certificate{}, map[string]bool{}
          for _, certificate := range certificates {
            if algorithm := tostring(certificate.Info.keyAlgorithm); not algorithms[algorithm] {
              algorithms[algorithm] = true
              selected = append(selected, certificate)
            }
          }
          return selected
        }
      %%}

  # HAProxy prefers a wildcard's ECDSA certificate to a host's RSA certificate, unless the wildcard's line excludes it.
  util-tls-exclusions:
    template: |
      {%- import "util-certificates" for Certificate, Covers, LoadCertificate -%}
      {%%
        // HAProxy reads at most 2,048 words and 64 KiB of a crt-list line.
        const MaxExclusions, MaxExclusionBytes = 2000, 60000

        // Whether clients accept one of these Secrets for the host, and none of them has an ECDSA certificate for it.
        var HasOnlyRSA = func(secrets any, host string) bool {
          all := toSlice(secrets) | map(ref => LoadCertificate(ref.namespace, ref.name)) | filter(c => Covers(c, host))
          valid := all | reject(each => timeHasPassed(each.Info.notAfter))
          return valid and not (all | filter(each => each.Info.keyAlgorithm == "ECDSA"))
        }

        // Adds as many negative filters as fit the crt-list line.
        var WithExclusions = func(line string, hosts []string) string {
          count := max(0, min(len(hosts), MaxExclusions + 2 - len(split(line, " "))))
          filters := join(hosts[:count] | map(host => "!" + host + " "), "")
          size, at := max(0, min(len(filters), MaxExclusionBytes - len(line))), lastIndex(line, " ") + 1
          return line[:at] + filters[:lastIndex(filters[:size], " ") + 1] + line[at:]
        }
      %%}

  util-serve-certificate:
    template: |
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
          meta := certificate.Secret.metadata
          // Kubernetes names contain neither "_" nor "..", so these names cannot collide.
          // src/diagnosis/certificates/secrets.ts reads them.
          name := tostring(meta.namespace) + "_" + replace(meta.name, ".", "_")
          WarnOfExpiry(certificate)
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
