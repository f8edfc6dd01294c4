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
      {%- import "util-ingress-records" for IngressObject -%}
      {%%
        // Turns "a.example.com" into "*.example.com".
        var WildcardOf = func(host string) string {
          return "*" + host[max(0, index(host, ".")):]
        }

        // The certificates of the oldest Ingress that lists the wildcard, which all hosts below it are served with.
        var WildcardCertificates = func(namespace string, wildcard string) []Certificate {
          offer, _ := shared.Select("route-inputs", "wildcard-certificates", wildcard)
          if not offer or (extraContext.reserveHosts and offer.namespace != namespace) {
            return nil
          }
          certificates := toStringSlice(offer.secrets) | map(name => LoadCertificate(offer.namespace, name))
          return certificates | filter(each => each.Reason == "")
        }

        // The default certificate, if it is valid for the host and no wildcard takes its place.
        var DefaultCertificates = func(host string) []Certificate {
          _, hasWildcard := shared.Select("route-inputs", "wildcard-certificates", WildcardOf(host))
          certificate := LoadDefaultCertificate()
          if hasWildcard or certificate.Reason != "" or not Covers(certificate, host) {
            return nil
          }
          return []Certificate{certificate}
        }

        // Takes a key in one of the three forms above.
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

        // The same for one Ingress, whose settings are `s`.
        var OwnHandshakeOptions = func(s any) map[string]any {
          protocols := join(toStringSlice(s["tls-alpn"]), ",")
          return map[string]any{
            "ciphers": s["ssl-ciphers"], "ciphersuites": s["ssl-ciphersuites"], "alpn": protocols,
            // No annotation sets the versions, only a TLSOption of the traefik library.
            "ssl-min-ver": s.tlsMinVersion, "ssl-max-ver": s.tlsMaxVersion,
          }
        }

        // Whether an Ingress's settings need options in the crt-list.
        var HasTLSSettings = func(s any) bool {
          hasVersions := s.tlsMinVersion or s.tlsMaxVersion
          return s["auth-tls-secret"] or s["ssl-ciphers"] or s["ssl-ciphersuites"] or s["tls-alpn"] or hasVersions
        }

        // Whether an Ingress is for the whole wildcard, and not only for hosts that it names.
        var IsForWildcard = func(ingress IngressObject, s any, wildcard string) bool {
          hasRule := HostsOf(ingress).HasRule
          hasAlias := s["host-alias-regex"] or toStringSlice(s["host-alias"]) contains wildcard
          return not hasRule or hasRule[""] or hasRule[wildcard] or hasAlias
        }
      %%}
