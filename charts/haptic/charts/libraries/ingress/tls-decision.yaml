# One decision for each name chooses its certificates, its TLS settings and passthrough, each with its source. Every
# Ingress proposes one for its names, from the offers of all. docs/reference/ingress.md has the rules.
#
# Ingresses publish their certificates as offers, one stage early. Each then proposes a typed decision for its names,
# which may combine another Ingress's offer with its own settings. The proposal with the better offer wins, then the one
# that adds settings, then the older. Its crt-list lines, the Events and `haptic explain` come from that decision.
#
# HAProxy prefers a wildcard's ECDSA certificate to a host's RSA certificate, so the wildcard's line excludes such hosts
# with negative filters. An Ingress reads only the winning offer for a name, so its cost does not grow with the number
# of Ingresses that list it. A line holds at most 2,000 exclusions, and one of 12 KiB changes only with a reload.
#
# Rejected alternatives, given that users' `ingress-tls-*` snippets need the context of an Ingress, and their copies of
# `ssl-bind-options` read the lines from the group `routes`:
# - Decide in a later stage. The decision would see every proposal, but copies of released snippets would lose all
#   certificates, and each Ingress would cost another run.
# - Give every host below a wildcard its own line. Hosts without a rule would lose the wildcard's certificate.
templateSnippets:
  util-host-tls:
    template: |
      {%%
        // The Secrets that an Ingress offers for a name.
        type CertificateOffer record {
          // listed, covering or valid; a proposal also has wildcard and default.
          source, namespace, name, age string
          secrets []string
          // Clients accept all that would be served. lacksECDSA: they accept some, but no ECDSA certificate.
          isValid, lacksECDSA bool
        }

        // `namespace` and `name` are those of an Ingress. `value` has the Secrets, or the crt-list options.
        type TLSChoice record { source, namespace, name, uid, value string; lacksECDSA bool }
        type HostTLS record { certificates, settings, passthrough TLSChoice }

        // The client CA, ciphers and protocols in crt-list lines, each with its keyword.
        var SettingsIn = func(lines string) []string {
          return regexp(`\b(ca-file|ciphers|ciphersuites|alpn) [^\s\]]+`).FindAll(lines, -1)
        }

        // The better offer wins, then an Ingress that adds its settings to it, then the older one. A listed name starts
        // with the age, so that users' ServeCertificate calls can compete with it.
        var Precedence = func(offer CertificateOffer, addsSettings bool, age string) string {
          sources := map[string]string{"listed": "", "covering": "~", "wildcard": "~a", "default": "~b"}
          return join([]string{sources[offer.source] + offer.age, tostring(not addsSettings), age}, " ")
        }
      %%}

  util-host-tls-cells:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" -%}
      {%- import "util-route" for ReadRoute -%}
      {%%
        var ChoiceOf = func(ingress any, source string, value string) TLSChoice {
          meta := ingress.metadata
          return TLSChoice{source: source, namespace: meta.namespace, name: meta.name, value: value}
        }

        var SecretsOf = func(certificates []Certificate) string {
          return certificates | map(c => c.Secret.metadata.namespace + "/" + c.Secret.metadata.name) | join("+")
        }

        // haptic explain reads the map entry. A host that has only its own listed certificate needs none.
        var ProposeTLS = func(host string, precedence string, certificates TLSChoice, settings TLSChoice) {
          shared.PublishRanked("host-tls", host, precedence, HostTLS{certificates: certificates, settings: settings})
          entry := ""
          if certificates.source != "listed" or settings.value != "" or hasPrefix(host, "*") {
            describe := func(c TLSChoice) string { return c.source + ";" + c.namespace + "/" + c.name }
            entry = sprintf("tls/%s %s;%s", host, describe(certificates), certificates.value)
            if settings.value != "" {
              entry += ";" + describe(settings)
            }
            entry += "\n"
          }
          shared.PublishRanked("annotation-data.map", "tls/" + host, precedence, entry)
        }

        var ProposePassthrough = func(ingress any, host string, precedence string, isClosed bool) {
          choice, entry := ChoiceOf(ingress, "closed", ""), ""
          if not isClosed {
            choice = merge(ChoiceOf(ingress, "annotation", ""), TLSChoice{uid: ingress.metadata.uid})
            if ingress.kind != "Ingress" {
              choice = merge(choice, map[string]any{"apiVersion": ingress.apiVersion, "kind": ingress.kind})
            }
            entry = sprintf("passthrough/%s %s/%s\n", host, choice.namespace, choice.name)
          }
          shared.PublishRanked("host-passthrough", host, precedence, choice)
          shared.PublishRanked("annotation-data.map", "passthrough/" + host, precedence, entry)
        }

        // The decision for a name, without its wildcard's. As in ssl-tcp-request-500-annotations, another namespace's
        // route for / turns passthrough off.
        var SelectHostTLS = func(host string) HostTLS {
          decision, _ := shared.Select("routes", "host-tls", host)
          passthrough, _ := shared.Select("routes", "host-passthrough", host)
          if passthrough.source == "annotation" {
            root, _ := shared.Select("routes", "path-prefix.map", trimPrefix(host, "*") + "/")
            if owner := ReadRoute(tostring(root)).Namespace; owner == "" or owner == passthrough.namespace {
              return merge(decision, HostTLS{passthrough: passthrough})
            }
          }
          return decision
        }
      %%}

  util-ingress-certificate-cell:
    template: |
      {%- import "util-aws-lc" for HostCiphersProblem -%}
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

        // For ssl-check-ciphers. A host without ciphers needs an entry only to hide that of its wildcard.
        var publishCiphers = func(ingress any, host string, lines string, rank string) {
          if lines contains "[" {
            const option = `\b(ciphers|ciphersuites|curves|ecdhe) [^\s\]]+`
            if ciphers := regexp(option).FindAll(split(lines, "\n")[0], -1); ciphers {
              // Another host may have the same suites, but admit older protocols too.
              if lines contains "ciphersuites " and lines contains "ssl-min-ver TLSv1.3" {
                ciphers = append(ciphers, "ssl-min-ver TLSv1.3")
              }
              shared.Publish("host-ciphers", "any", true)
              MapEntry("annotation-data.map", "ciphers/" + host, ciphersID(join(ciphers, " ")), rank)
              if capabilities.uses_aws_lc {
                effect := " Until then, requests get 503 in the TLS versions that the ciphers are for."
                recordEvent(ingress, "CiphersUnsupported", HostCiphersProblem + effect, "error")
              }
              return
            }
          }
          if lines contains "[" or IsInTLSSettings(WildcardOf(host)) {
            MapEntry("annotation-data.map", "ciphers/" + host, "default", rank)
          }
        }

        // The shared-address library passes on the certificates of the hosts that no Gateway serves.
        var CertificateCell = func() string {
          if templateSnippets contains "ssl-certificates-500-shared-address" {
            return "ingress-certificates"
          }
          return "certificates.list"
        }

        var ClaimCertificates = func(ingress any, host string, rank string, lines string) {
          shared.PublishRanked(CertificateCell(), host, rank, lines)
          publishCiphers(ingress, host, lines, rank)
          if CertificateCell() != "certificates.list" {
            cell := join_key("/", "certificate-hosts", ingress.kind, ingress.metadata.namespace, ingress.metadata.name)
            shared.Publish(cell, host, host)
          }
        }
      %%}
