# Reads certificates and their keys from Secrets, and tells which hosts they are valid for.
templateSnippets:
  # docs/reference/functions.md explains the fields of the last two.
  util-certificate-records:
    template: |
      {%- import "util-object-records" for ObjectMeta -%}
      {%%
        type CertificateSecret record { metadata ObjectMeta; data map[string]any }

        // The result of certificate_info.
        type CertificateInfo record {
          reason, notAfter, subject, keyAlgorithm, ocspURL string
          dnsNames []string
          valid, matches, selfSigned, mustStaple, hasIssuer bool
        }

        // An entry of ca_expiries or chain_expiries.
        type Expiry record { part, name, issuer, keyId, notBefore, notAfter, warnAt, warnUntil string }
      %%}

  util-pem:
    template: |
      {%%
        // The distinct PEM blocks whose label matches a pattern, rewritten in the strict format of RFC 7468.
        var PemBlocks = func(text string, label string) []string {
          blocks := []string{}
          text = text | replace(`\r`, "") | replace(`\n`, "\n")
          pattern := `-----BEGIN (` + label + `)-----([A-Za-z0-9+/=\s]+)-----END`
          for match in regexp(pattern).FindAllSubmatch(text, 16) {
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
      {%- import "util-certificate-records" -%}
      {%- import "util-pem" for PemBlocks -%}
      {%- import "util-readable" for LastKnownObject, ReadProblem -%}
      {%%
        // Reason and Message are empty if HAProxy can load PEM, which has the chain and the key.
        type Certificate struct {
          Secret CertificateSecret
          Info CertificateInfo
          PEM, Reason, Message string
        }

        // Repairs common mistakes: a byte order mark, lost or escaped line breaks, indentation, both parts in one
        // field, and a chain that does not start with the leaf. What cannot be repaired is returned unchanged.
        var repair = func(chain string, key string) (string, string) {
          certificates := PemBlocks(chain + key, "CERTIFICATE")
          privateKeys := PemBlocks(key + chain, "[A-Z ]*PRIVATE KEY")
          isTruncated := len(split(chain, "-----BEGIN")) != len(split(chain, "-----END"))
          for leaf in certificates {
            if privateKeys and not isTruncated and certificate_info(leaf, privateKeys[0]).matches {
              return leaf + join(certificates | reject(each => each == leaf), ""), privateKeys[0]
            }
          }
          return chain, key
        }

        var load = func(namespace string, name string) Certificate {
          var secret CertificateSecret = resources.tlsSecrets.GetSingle(namespace, name)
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
          var info CertificateInfo = certificate_info(chain, key)
          if not info.valid {
            chain, key = repair(chain, key)
            info = certificate_info(chain, key)
          }
          if not info.valid {
            message := "Secret " + toJSON(name) + " has no usable tls.crt and tls.key: " + info.reason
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

        // The certificate's DNS names, in lower case.
        var CertificateNames = func(certificate Certificate) []string {
          return toStringSlice(certificate.Info.dnsNames) | map(name => toLower(name))
        }

        // Whether clients accept a certificate with these names for a host, or for all hosts of a wildcard. The names
        // are a list, or the keys of a map.
        var NamesCover = func(names any, host string) bool {
          return names contains host or (host != "" and names contains ("*" + host[index(host + ".", "."):]))
        }

        // NamesCover for the names of a certificate.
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
          }
          if covering := certificates | filter(each => Covers(each, host)); covering {
            certificates = covering
          }
          selected, algorithms := []Certificate{}, map[string]bool{}
          for certificate in certificates {
            if algorithm := certificate.Info.keyAlgorithm; not algorithms[algorithm] {
              algorithms[algorithm] = true
              selected = append(selected, certificate)
            }
          }
          return selected
        }
      %%}
