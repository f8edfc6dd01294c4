# Decides how HAProxy verifies the certificate behind an auth or mirror URL.
templateSnippets:
  util-url-certificates:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-escape" for Quote -%}
      {%- import "util-expiry-events" for IsDue -%}
      {%- import "util-service-summaries" for SummarizePort -%}
      {%- import "util-superseded-cas" for RecordBundleExpiry -%}
      {%%
        // HAProxy 3.4 reads this variable itself, but older versions do not.
        const systemCAs = `"${SSL_CERT_DIR-@system-ca}"`

        // Whether a name that DNS resolves is that of a Service or a pod. The cluster's domain is unknown, so under any
        // but the usual one, the Service must exist.
        var IsClusterName = func(host string, port string) bool {
          if hasSuffix(host, ".cluster.local") {
            return true
          }
          names := regexp(`^(?:[^.]+\.)?([^.]+)\.([^.]+)\.svc\.`).FindSubmatch(host)
          if not names {
            return false
          }
          service, namespace := names[1], names[2]
          return not isNil(SummarizePort(namespace, service, port).Service)
        }

        // An entry of extraContext.annotations.urlHosts.
        type urlHost record { ca, serverName, verify any }

        // Whether the operator has turned verification off.
        var IsExempt = func(entry urlHost) bool {
          verifies, isSet := entry.verify.(bool)
          return isSet and not verifies
        }

        // The argument of ca-file, or "" if the host is not verified.
        var chooseCAs = func(annotations Annotations, setting string, host string, isInCluster bool) string {
          entry := extraContext.annotations.urlHosts[host]
          switch {
          case IsExempt(entry):
            return ""
          case not isNil(entry.ca):
            ca := shared.Call("route-data-420-url-host-ca", map[string]any{"host": host})
            for expiry in ca.expiries {
              if IsDue(expiry) {
                location := "the operator's urlHosts entry for " + host
                RecordBundleExpiry(annotations.object, location, expiry, toSlice(ca.expiries))
              }
            }
            return RegisterCABundle(ca.bundle)
          case tostring(extraContext.annotations.caFile) != "":
            return Quote(extraContext.annotations.caFile)
          case isNil(entry) and (isInCluster or annotations.sources[setting].skipsVerification == true):
            return ""
          }
          return systemCAs
        }

        // The server keywords for TLS to the host of a setting's URL. HAProxy requires the SNI name in the certificate.
        var URLTLSFlags = func(annotations Annotations, setting string, host string, isInCluster bool) string {
          name := toLower(extraContext.annotations.urlHosts[host].serverName | fallback(host))
          if file := chooseCAs(annotations, setting, host, isInCluster); file != "" {
            return sprintf("ssl verify required ca-file %s sni str(%s)", file, name)
          }
          return sprintf("ssl verify none sni str(%s)", name)
        }
      %%}

  # Parses a host's CAs once for all routes.
  route-data-420-url-host-ca:
    incremental: {mode: function}
    template: |
      {%- import "util-ca-bundle" for CABundle -%}
      {%- import "util-expiry-events" for WarningDays -%}
      {%%-
        bundle := CABundle(tostring(extraContext.annotations.urlHosts[props.host].ca))
        shared.Return(map[string]any{"bundle": bundle, "expiries": ca_expiries(bundle, "", WarningDays())})
      -%%}

  # Rejects a configuration with an invalid entry in urlHosts.
  features-030-check-url-hosts:
    template: |
      {%- import "util-ca-bundle" for CABundle -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-url-certificates" for IsExempt -%}
      {%%-
        isPlainHost := func(name string) bool { return IsHostname(name) and not hasPrefix(name, "*") }
        for host, entry := range extraContext.annotations.urlHosts {
          subject := "extraContext.annotations.urlHosts has the host " + toJSON(host)
          if not isPlainHost(host) {
            fail(subject + ". Use the host of a URL in lower case, without a port or a wildcard.")
          }
          fields, _ := entry.(map[string]any)
          _, isBool := fields.verify.(bool)
          if not fields or not (isBool or isNil(fields.verify)) {
            fail(subject + " without a valid entry. Give it ca, serverName, or verify: true or false.")
          }
          if not isNil(entry.ca) and IsExempt(entry) {
            fail(subject + " with both ca and verify: false. Remove one of them.")
          }
          if not isNil(entry.ca) and CABundle(tostring(entry.ca)) == "" {
            fail(subject + " with a ca that is not readable. Use the text of PEM certificates, not a file name.")
          }
          if not isNil(entry.serverName) and not isPlainHost(toLower(tostring(entry.serverName))) {
            fail(subject + " with an invalid serverName. Use a DNS name of its certificate.")
          }
        }
      -%%}
