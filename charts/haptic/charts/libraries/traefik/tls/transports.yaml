# Translates a ServersTransport to the TLS keywords and timeouts of a backend.
templateSnippets:
  util-traefik-transports:
    template: |
      {%- import "util-ca-bundle" for CABundle, RegisterCABundle -%}
      {%- import "util-ca-expiry" for CASource, SourceOfCAs, WarnOfCAs -%}
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-names" for IsHostname, IsIP -%}
      {%- import "util-object-records" -%}
      {%- import "util-route-records" -%}
      {%- import "util-serve-certificate" for RegisterCertificate -%}
      {%- import "util-traefik-fields" for CheckFields, ReportIgnored -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-types" for CheckObjectTypes -%}
      {%%
        // 24 days in milliseconds, close to HAProxy's limit.
        const longestTimeout = 24 * 24 * 3600 * 1000

        // The certificates in a Secret or ConfigMap, or "".
        var ReadAuthorities = func(kind string, namespace string, name string) string {
          reference := map[string]any{"kind": kind, "reference": namespace + "/" + name}
          data := to_str_map(shared.Call("route-data-020-object-data", reference))
          text := data["tls.ca"]
          if text == "" {
            text = data["ca.crt"]
          }
          if len(data) == 1 {
            text = data[keys(data)[0]]
          }
          if kind == "Secret" {
            text = text | b64decode()
          }
          return CABundle(text)
        }

        // Reads a number of seconds or a duration such as 1m30s. Zero means no limit. Returns -1 for any other text.
        var milliseconds = func(text string) int {
          if not regex_search(text, `^(\d{1,9}|(\d{1,9}(\.\d+)?(ms|s|m|h))+)$`) {
            return -1
          }
          units, total := map[string]float64{"": 1000, "ms": 1, "s": 1000, "m": 60000, "h": 3600000}, 0.0
          for part in regexp(`([\d.]+)([a-z]*)`).FindAllSubmatch(text, 8) {
            total += tofloat(part[1]) * units[part[2]]
          }
          if total == 0 {
            return longestTimeout
          }
          return max(1, min(int(total), longestTimeout))
        }

        // Sets the timeouts. Returns false if the transport has a field that cannot be enforced.
        var ApplyTransport = func(object KubeObject, transport ServersTransport, serverOpts BackendSpec) bool {
          if not CheckObjectTypes(object, "InvalidBackend", transport) {
            return false
          }
          location := "ServersTransport " + transport.metadata.name + ": spec"
          settings := map[string]string{"dialTimeout": "timeout connect", "responseHeaderTimeout": "timeout server"}
          for name, value := range transport.spec.forwardingTimeouts {
            if settings contains name and milliseconds(tostring(value)) > 0 {
              serverOpts.settings[settings[name]] = sprintf("%dms", milliseconds(tostring(value)))
            } else {
              ReportIgnored(object, location + ".forwardingTimeouts." + name)
            }
          }
          const supported = "certificatesSecrets disableHTTP2 forwardingTimeouts insecureSkipVerify rootCAs " +
            "rootCAsSecrets serverName"
          return CheckFields(object, location, transport.spec, supported, "maxIdleConnsPerHost")
        }

        // Returns the file with the transport's CAs, or the problem and its fix.
        var caFile = func(transport ServersTransport) (string, string) {
          secrets := transport.spec.rootCAsSecrets | map(name => map[string]any{"secret": name})
          bundle, sources := "", []CASource{}
          for entry in append(secrets, toSlice(transport.spec.rootCAs)...) {
            kind, name := "Secret", tostring(entry.secret)
            if name == "" {
              kind, name = "ConfigMap", tostring(entry.configMap)
            }
            found := ReadAuthorities(kind, transport.metadata.namespace, name)
            if found == "" {
              return "", sprintf("the %s %q of rootCAs is missing or has no usable ca.crt. Add one", kind, name)
            }
            bundle += found
            sources = append(sources, SourceOfCAs(kind, transport.metadata.namespace, name, found))
          }
          WarnOfCAs(sources)
          if bundle == "" {
            return "@system-ca", ""
          }
          return RegisterCABundle(bundle), ""
        }

        // Returns the server keywords for HTTPS, or the problem and its fix. The transport may be nil.
        var TransportTLS = func(transport ServersTransport, externalName string) (string, string) {
          spec := transport.spec
          name, flags := toLower(spec.serverName), "ssl verify none"
          if name == "" and not IsIP(externalName) {
            name = externalName
          }
          if name != "" and (not IsHostname(name) or hasPrefix(name, "*")) {
            return "", "the ServersTransport's serverName is invalid. Use a DNS name"
          }
          skipsVerify := spec.insecureSkipVerify or not transport and extraContext.traefik.insecureSkipVerify == true
          if not skipsVerify {
            file, problem := caFile(transport)
            if name == "" {
              problem = "HTTPS pods cannot be verified by their address. Use a ServersTransport with serverName or " +
                "insecureSkipVerify, or set extraContext.traefik.insecureSkipVerify"
            }
            if problem != "" {
              return "", problem
            }
            flags = sprintf("ssl verify required ca-file %s verifyhost %s", file, name)
          }
          if name == "" {
            // HAProxy 3.3 and newer would send the client's Host. An unset variable sends nothing.
            flags += " sni var(txn.no_sni)"
          } else {
            flags += " sni str(" + name + ")"
          }
          if secrets := spec.certificatesSecrets; secrets {
            certificate := LoadCertificate(transport.metadata.namespace, secrets[0])
            if certificate.Reason != "" {
              return "", "certificatesSecrets: " + certificate.Message + ". Correct it"
            }
            flags += " crt " + RegisterCertificate(certificate, "client")
          }
          return flags, ""
        }
      %%}
