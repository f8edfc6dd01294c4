# HAProxy would prefer the ECDSA certificate of a wildcard to the RSA certificate of an Ingress's or a listener's host.
# So the wildcard's line in the crt-list excludes such hosts.
templateSnippets:
  # Notes the Ingress's host under its wildcard if it may get only RSA certificates.
  # Inherits: published
  ingress-announce-530-shared-certificates:
    template: |
      {%- import "util-shared-record" for WildcardOf -%}
      {%- import "util-tls-offers" for SelectOffer -%}
      {%%-
        route := published.Route
        wildcard := WildcardOf(route.Host)
        for name in []string{route.Host, wildcard} | filter(each => route.Host != wildcard) {
          for cell in []string{"tls-valid", "tls-offers", "wildcard-certificates"} {
            if SelectOffer(cell, name).lacksECDSA {
              shared.Publish("rsa-hosts/" + wildcard, route.Host, route.Host)
            }
          }
        }
      -%%}

  util-shared-certificates:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for SecretsOf, SelectHostTLS -%}
      {%- import "util-listed-certificates" for IsECDSA -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%- import "util-shared-record" for NamespaceOf -%}
      {%- import "util-shared-types" -%}
      {%- import "util-tls-exclusions" for HasOnlyRSA, WithExclusions -%}
      {%%
        var lacksECDSA = func(host string, wildcard string) bool {
          decision := SelectHostTLS(host)
          if not decision.certificates {
            decision = SelectHostTLS(wildcard)
          }
          return decision.certificates.lacksECDSA
        }

        // The hosts of Ingresses below the wildcard that get only RSA certificates.
        var ingressHosts = func(wildcard string) []string {
          hosts := sort_strings(shared.SelectValues("routes", "rsa-hosts/" + wildcard))
          return hosts | filter(host => lacksECDSA(host, wildcard))
        }

        // The hosts below a namespace's wildcard that get only RSA certificates, from another namespace's listener.
        // `source` is that of the wildcard's TLSChoice.
        var listenerHosts = func(wildcard string, namespace string, source string) []string {
          hosts := []string{}
          for host in sort_strings(shared.SelectValues("routes", "rsa-listeners/" + wildcard)) {
            decision := DecideHost(host)
            isServed := FirstRoute(host) and (decision.IsStopped or hasPrefix(decision.Record.Server, "Gateway/"))
            isForeign := NamespaceOf(decision.Record.CertificateSource) != namespace
            if isServed and isForeign and HasOnlyRSA(decision.Certificates, host) {
              hosts = append(hosts, host)
              shared.Publish("excluded-hosts", source + " " + host, true)
            }
          }
          return hosts
        }

        // The lines of an Ingress's wildcard with the exclusions for listeners, or "" if they need none from it.
        var NarrowedLines = func(ingress KubeObject, wildcard string, lines string) string {
          decision, meta := SelectHostTLS(wildcard), ingress.metadata
          own := decision.certificates
          isDeciding := decision.settings.namespace == meta.namespace and decision.settings.name == meta.name
          if isDeciding and not own.lacksECDSA and lines not contains "verify required" {
            if hosts := listenerHosts(wildcard, own.namespace, own.source); hosts {
              return join(split(strip(lines), "\n") | map(line => WithExclusions(line, hosts) + "\n"), "")
            }
          }
          return ""
        }

        // Publishes the decision for a Gateway's host, and returns its crt-list lines. Only the last line of a name can
        // be replaced without a reload.
        var ListenerLines = func(host string, certificates []Certificate, parent string) string {
          if certificates {
            choice := TLSChoice{source: "listener", value: SecretsOf(certificates)}
            choice.lacksECDSA = not (certificates | filter(each => IsECDSA(each)))
            shared.Publish("host-tls", host, HostTLS{certificates: choice})
          }
          lines, lastLine := "", ""
          for certificate in certificates {
            line, hosts := CertificateLine(certificate, host, "", ""), []string{}
            if hasPrefix(host, "*") and IsECDSA(certificate) {
              hosts = append(ingressHosts(host), listenerHosts(host, NamespaceOf(parent), "listener")...)
            }
            if hosts {
              lastLine = WithExclusions(line, toStringSlice(unique(hosts)))
            } else {
              lines += line
            }
          }
          return lines + lastLine
        }
      %%}
