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
          // `source` says why the Secrets are offered: spec.tls names the host ("listed"), a certificate covers it
          // ("covering"), or they replace rejected ones ("valid"). A proposal also has "wildcard" and "default".
          // `namespace`, `name` and `age` are those of the Ingress.
          source, namespace, name, age string
          secrets []string
          // isValid: clients accept all that would be served. lacksECDSA: they accept some, but no ECDSA certificate.
          isValid, lacksECDSA bool
        }

        // `namespace` and `name` are those of an Ingress. `value` has the Secrets, or the crt-list options.
        type TLSChoice record { source, namespace, name, uid, value string; lacksECDSA bool }

        // The decision for a name.
        type HostTLS record { certificates, settings, passthrough TLSChoice }

        // The client CA, ciphers and protocols in crt-list lines, each with its keyword.
        var SettingsIn = func(lines string) []string {
          return regexp(`\b(ca-file|ciphers|ciphersuites|alpn) [^\s\]]+`).FindAll(lines, -1)
        }

        // The better offer wins, then an Ingress that adds its settings to it, then the older one. A listed name starts
        // with the age, so that users' ServeCertificate calls can compete with it.
        var Precedence = func(offer CertificateOffer, addsSettings bool, age string) string {
          rankPrefixes := map[string]string{"listed": "", "covering": "~", "wildcard": "~a", "default": "~b"}
          return join([]string{rankPrefixes[offer.source] + offer.age, tostring(not addsSettings), age}, " ")
        }
      %%}

  util-host-tls-cells:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-route" for ReadRoute -%}
      {%%
        var ChoiceOf = func(ingress IngressObject, source string, value string) TLSChoice {
          metadata := ingress.metadata
          return TLSChoice{source: source, namespace: metadata.namespace, name: metadata.name, value: value}
        }

        // Such as "shop/rsa+shop/ecdsa".
        var SecretsOf = func(certificates []Certificate) string {
          secrets := certificates | map(each => each.Secret.metadata)
          return secrets | map(secret => secret.namespace + "/" + secret.name) | join("+")
        }

        var describe = func(choice TLSChoice) string {
          return choice.source + ";" + choice.namespace + "/" + choice.name
        }

        // Proposes the decision for a name, with a map entry for `haptic explain`. A host that has only its own listed
        // certificate needs no entry.
        var ProposeTLS = func(host string, precedence string, certificates TLSChoice, settings TLSChoice) {
          shared.PublishRanked("host-tls", host, precedence, HostTLS{certificates: certificates, settings: settings})
          entry := ""
          if certificates.source != "listed" or settings.value != "" or hasPrefix(host, "*") {
            entry = sprintf("tls/%s %s;%s", host, describe(certificates), certificates.value)
            if settings.value != "" {
              entry += ";" + describe(settings)
            }
            entry += "\n"
          }
          shared.PublishRanked("annotation-data.map", "tls/" + host, precedence, entry)
        }

        // A closed proposal passes nothing through, but still keeps the host from younger ones.
        var ProposePassthrough = func(ingress IngressObject, host string, precedence string, isClosed bool) {
          choice, entry := ChoiceOf(ingress, "closed", ""), ""
          if not isClosed {
            choice = ChoiceOf(ingress, "annotation", "")
            choice.uid = ingress.metadata.uid
            if ingress.kind != "Ingress" {
              choice = merge(choice, map[string]any{"apiVersion": dig(ingress, "apiVersion"), "kind": ingress.kind})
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
