# A wildcard in spec.tls only selects the certificate. A host below it that needs other TLS options gets crt-list lines
# of its own. Annotation libraries name such hosts in the cell tls-settings of route-inputs:
#   NAMESPACE HOST   an Ingress of the namespace has options for the host
#   NAMESPACE/NAME   this Ingress has options
#   *.DOMAIN         an Ingress serves the whole wildcard with options
templateSnippets:
  util-tls-wildcards:
    template: |
      {%- import "util-certificates" for Certificate, Covers, LoadCertificate -%}
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-ingress-hosts" for HostsOf, IngressHosts -%}
      {%%
        var WildcardOf = func(host string) string {
          return "*" + host[max(0, index(host, ".")):]
        }

        // The certificates of the oldest Ingress that lists the wildcard, which all hosts below it are served with.
        var WildcardCertificates = func(namespace string, wildcard string) []Certificate {
          source, _ := shared.Select("route-inputs", "wildcard-certificates", wildcard)
          if not source or extraContext.reserveHosts and source.namespace != namespace {
            return nil
          }
          certificates := toStringSlice(source.secrets) | map(name => LoadCertificate(source.namespace, name))
          return certificates | filter(each => each.Reason == "")
        }

        // The default certificate, if it is valid for the host and no wildcard takes its place.
        var DefaultCertificates = func(host string) []Certificate {
          _, hasWildcard := shared.Select("route-inputs", "wildcard-certificates", WildcardOf(host))
          standard := LoadDefaultCertificate()
          if hasWildcard or standard.Reason != "" or not Covers(standard, host) {
            return nil
          }
          return []Certificate{standard}
        }

        var IsInTLSSettings = func(key string) bool {
          _, found := shared.Select("route-inputs", "tls-settings", key)
          return found
        }

        // The ciphers and protocols that a namespace's Ingresses set for a host, by crt-list keyword.
        var HandshakeOptions = func(namespace string, host string) map[string]string {
          found := map[string]string{}
          if IsInTLSSettings(namespace + " " + host) {
            for name in keys(OwnHandshakeOptions(nil)) {
              if value, _ := shared.Select("route-inputs", "tls-options", join_key(" ", namespace, host, name)); value {
                found[name] = tostring(value)
              }
            }
          }
          return found
        }

        var OwnHandshakeOptions = func(s any) map[string]any {
          protocols := join(toStringSlice(s["tls-alpn"]), ",")
          return map[string]any{
            "ciphers": s["ssl-ciphers"], "ciphersuites": s["ssl-ciphersuites"], "alpn": protocols,
            // No annotation sets the versions, only a TLSOption of the traefik library.
            "ssl-min-ver": s.tlsMinVersion, "ssl-max-ver": s.tlsMaxVersion,
          }
        }

        // `s` holds an Ingress's settings.
        var HasTLSSettings = func(s any) bool {
          hasVersions := s.tlsMinVersion or s.tlsMaxVersion
          return s["auth-tls-secret"] or s["ssl-ciphers"] or s["ssl-ciphersuites"] or s["tls-alpn"] or hasVersions
        }

        // Whether an Ingress is for the whole wildcard, and not only for hosts that it names.
        var IsForWildcard = func(ingress any, s any, wildcard string) bool {
          hasRule := HostsOf(ingress).HasRule
          hasAlias := s["host-alias-regex"] or toStringSlice(s["host-alias"]) contains wildcard
          return not hasRule or hasRule[""] or hasRule[wildcard] or hasAlias
        }
      %%}
