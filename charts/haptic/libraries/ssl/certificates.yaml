templateSnippets:
  util-pem:
    template: |
      {%%
        // The distinct PEM blocks whose label matches a pattern, rewritten in the strict format of RFC 7468.
        var PemBlocks = func(text string, label string) []string {
          blocks := []string{}
          text = text | replace(`\r`, "") | replace(`\n`, "\n")
          for _, match := range regexp(`-----BEGIN (` + label + `)-----([A-Za-z0-9+/=\s]+)-----END`).FindAllSubmatch(text, 16) {
            lines := regexp(`.{1,64}`).FindAll(regexp(`\s+`).ReplaceAll(match[2], ""), -1)
            block := "-----BEGIN " + match[1] + "-----\n" + join(lines, "\n") + "\n-----END " + match[1] + "-----\n"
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
      {%%
        // Reason is empty if HAProxy can load PEM. Info is the result of certificate_info.
        type Certificate struct {
          Secret any
          Info map[string]any
          PEM, Reason, Message string
        }

        // Repairs common mistakes: a byte order mark, lost or escaped line breaks, indentation, both parts in one field,
        // and a chain that does not start with the leaf. What cannot be repaired is returned unchanged.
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

        var LoadCertificate = func(namespace string, name string) Certificate {
          var secret any = resources.tlsSecrets.GetSingle(namespace, name)
          if isNil(secret) {
            secret = resources.secrets.GetSingle(namespace, name)
          }
          if isNil(secret) {
            return Certificate{Reason: "CertificateNotFound", Message: "Secret " + toJSON(name) + " does not exist or was rejected (see its Events)"}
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
          return Certificate{Secret: secret, Info: info, PEM: replace(strip(chain) + "\n" + strip(key) + "\n", "\r\n", "\n")}
        }
      %%}

  util-serve-certificate:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-names" for BoundedName -%}
      {%%
        // Registers the certificate's file from a routes-* snippet, and returns its path. Each variant gets its own file.
        var RegisterCertificate = func(certificate Certificate, variant string) string {
          meta := certificate.Secret.metadata
          // Kubernetes names contain neither "_" nor "..", so these names cannot collide.
          name := tostring(meta.namespace) + "_" + replace(meta.name, ".", "_")
          expiry := map[string]any{"namespace": meta.namespace, "name": meta.name, "uid": meta.uid, "notAfter": certificate.Info.notAfter}
          day := tostring(expiry.notAfter)[:10]
          shared.Publish("expiry-days", day, day)
          shared.Publish("expiry/" + day, name, expiry)
          if variant != "" {
            name += "__" + sha256(variant)[:16]
          }
          path := fileRegistry.Register("cert", BoundedName(name, 160) + ".pem", certificate.PEM)
          return path
        }

        // Offers the certificate for one SNI name, and returns the crt-list line. The smallest rank wins the name.
        var ServeCertificate = func(list string, certificate Certificate, host string, options string, rank string) string {
          // Lines change without a reload only if all lines of a file have the same options.
          line := RegisterCertificate(certificate, options)
          if options != "" {
            line += " [" + options + "]"
          }
          line += " " + host + "\n"
          shared.PublishRanked(list, host, rank, line)
          return line
        }
      %%}
