# Decides how HAProxy verifies the certificate behind an auth or mirror URL.
templateSnippets:
  util-url-certificates:
    template: |
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-escape" for Quote -%}
      {%- import "util-expiry-events" for IsDue -%}
      {%- import "util-superseded-cas" for RecordBundleExpiry -%}
      {%- import "util-service-summaries" for SummarizePort -%}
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
          return len(names) > 0 and not isNil(SummarizePort(names[2], names[1], port).Service)
        }

        // For an entry of urlHosts. A missing value would equal false too.
        var IsExempt = func(entry any) bool {
          return toJSON(entry.verify) == "false"
        }

        // The argument of ca-file, or "" if the host is not verified.
        var chooseCAs = func(a map[string]any, setting string, host string, isInCluster bool) string {
          own := extraContext.annotations.urlHosts[host]
          switch {
          case IsExempt(own):
            return ""
          case not isNil(own.ca):
            ca := shared.Call("route-data-420-url-host-ca", map[string]any{"host": host})
            for expiry in ca.expiries {
              if IsDue(expiry) {
                RecordBundleExpiry(a.object, "the operator's urlHosts entry for " + host, expiry, toSlice(ca.expiries))
              }
            }
            return RegisterCABundle(ca.bundle)
          case tostring(extraContext.annotations.caFile) != "":
            return Quote(extraContext.annotations.caFile)
          case isNil(own) and (isInCluster or a.sources[setting].skipsVerification == true):
            return ""
          }
          return systemCAs
        }

        // The server keywords for TLS to the host of a setting's URL. HAProxy requires the SNI name in the certificate.
        var URLTLSFlags = func(a map[string]any, setting string, host string, isInCluster bool) string {
          name := toLower(extraContext.annotations.urlHosts[host].serverName | fallback(host))
          if file := chooseCAs(a, setting, host, isInCluster); file != "" {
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

  features-030-check-url-hosts:
    template: |
      {%- import "util-ca-bundle" for CABundle -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-url-certificates" for IsExempt -%}
      {%%-
        isPlainHost := func(name string) bool { return IsHostname(name) and not hasPrefix(name, "*") }
        for host, own := range extraContext.annotations.urlHosts {
          subject := "extraContext.annotations.urlHosts has the host " + toJSON(host)
          if not isPlainHost(host) {
            fail(subject + ". Use the host of a URL in lower case, without a port or a wildcard.")
          }
          if not regex_search(toJSON(own), `^\{"`) or not regex_search(toJSON(own.verify), `^(null|true|false)$`) {
            fail(subject + " without a valid entry. Give it ca, serverName, or verify: true or false.")
          }
          if not isNil(own.ca) and IsExempt(own) {
            fail(subject + " with both ca and verify: false. Remove one of them.")
          }
          if not isNil(own.ca) and CABundle(tostring(own.ca)) == "" {
            fail(subject + " with a ca that is not readable. Use the text of PEM certificates, not a file name.")
          }
          if not isNil(own.serverName) and not isPlainHost(toLower(tostring(own.serverName))) {
            fail(subject + " with an invalid serverName. Use a DNS name of its certificate.")
          }
        }
      -%%}
