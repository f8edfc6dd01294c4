# Turns the annotations of a host into options of its TLS handshake: ciphers, protocols and the CA for client
# certificates. It also serves the host's certificates on its other names.
templateSnippets:
  # Runs for each crt-list line of an Ingress, and adds to tls.options.
  # Inherits: certificates, ingress, options, rank, tls
  ingress-tls-500-annotations:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-handshakes" for ApplyHandshake -%}
      {%- import "util-tls-wildcards" for HandshakeOptions -%}
      {%%-
        key := ingress.metadata.namespace + " " + tls.host
        ca, _ := shared.Select("route-inputs", "client-cas", key)
        // A wildcard asks for client certificates only if an Ingress with that CA is for all of its hosts.
        if ca and tls.isWildcard {
          if _, isServed := shared.Select("route-inputs", "wildcards-with-ca", key); not isServed {
            ca = nil
          }
        }
        hasOptions := ca or options.ownAnnotations or HandshakeOptions(ingress.metadata.namespace, tls.host)
        if hasOptions and not tls.isProbe {
          context := IngressContext{ingress: ingress, rank: rank}
          if not tls.omitsSettings {
            context.settings = options.ownAnnotations.settings
          }
          ApplyHandshake(context, tls, certificates, tostring(ca))
        }
      -%%}

  util-handshakes:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-annotation-hosts" for RedirectingHosts -%}
      {%- import "util-certificates" for Certificate, Covers -%}
      {%- import "util-cipher-lists" for TranslateTLS13Ciphers -%}
      {%- import "util-client-cas" for ClientCAFile, ClientCAID -%}
      {%- import "util-host-tls-cells" for ChoiceOf, ProposeTLS, SecretsOf -%}
      {%- import "util-ingress-certificate-cell" for ClaimCertificates -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%- import "util-tls-wildcards" for HandshakeOptions, OwnHandshakeOptions -%}
      {%%
        // The variable `tls` of the hook. `options` has the crt-list keywords.
        type Handshake record { host, options string; omitsAliases bool }

        type ServedName struct { Rank string; Certificates []Certificate }

        // The keywords so far, and those for ciphers and protocols. The Ingress's own values always count. Those of the
        // host's other Ingresses count unless an earlier hook has set the keyword.
        var withCiphers = func(context IngressContext, tls Handshake) string {
          keywords, own := tls.options, OwnHandshakeOptions(context.settings)
          ofHost := HandshakeOptions(context.ingress.metadata.namespace, tls.host)
          for name in []string{"ciphers", "ciphersuites", "alpn", "ssl-min-ver", "ssl-max-ver"} {
            if own[name] {
              keywords += " " + name + " " + own[name]
            } else if ofHost[name] and split(keywords, " ") not contains name {
              keywords += " " + name + " " + ofHost[name]
            }
          }
          if keywords not contains "TLS_" {
            return keywords
          }
          parameters := regexp(`(ciphers |ciphersuites )?\S+`).FindAll(keywords, -1)
          return join(TranslateTLS13Ciphers(parameters), " ")
        }

        // Publishes the CA's revocation lists for HAProxy. Returns their id, or "" if it has none.
        var publishRevocations = func(namespace string, ca string) string {
          revocations, _ := shared.Select("route-inputs", "client-revocations", namespace + " " + ca)
          id := tostring(revocations.id)
          if revocations.needsReload {
            shared.PublishRanked("client-crls", id, id, id)
          } else if revocations.entries {
            shared.PublishRanked("annotation-data.map", id, id, revocations.entries)
          }
          return id
        }

        // Tells route-client-cas.lua which CA each name asks for.
        var publishCA = func(namespace string, ca string, names map[string]ServedName) {
          id, revocationsID := ClientCAID(ca), publishRevocations(namespace, ca)
          members, _ := shared.Select("route-inputs", "client-ca-members", ca)
          shared.PublishRanked("client-cas", ca, ca, sprintf("proc.client_ca_%s str(%s)", id, members))
          MapEntry("annotation-data.map", "ca-members/" + id, members, id)
          for name, served := range names {
            MapEntry("annotation-data.map", "ca/" + name, id, served.Rank)
            MapEntry("annotation-data.map", "handshake-ca/" + name, ClientCAFile(id), served.Rank)
            algorithms := served.Certificates | map(each => toLower(tostring(each.Info.keyAlgorithm)))
            MapEntry("annotation-data.map", "key-algorithms/" + name, join(algorithms, "+"), served.Rank)
            // Also without a list, so that the list of an Ingress that loses the host never applies to it.
            MapEntry("annotation-data.map", "crl/" + name, "id:" + revocationsID, served.Rank)
          }
        }

        // Offers the certificates and options for an alias, and returns its rank. Each "~" ranks it later.
        var proposeAlias = func(
          context IngressContext, alias string, certificates []Certificate, options string,
        ) string {
          ingress, rank := context.ingress, "~" + context.rank
          // An alias without settings removes none from an older Ingress.
          settingsAge, _ := shared.Select("route-inputs", "tls-settings-ages", alias)
          if settingsAge and options == "" and tostring(settingsAge) < AgeRank(ingress) {
            rank = "~" + rank
          }
          provider := ChoiceOf(ingress, "alias", SecretsOf(certificates))
          ProposeTLS(alias, rank, provider, ChoiceOf(ingress, "host", options))
          lines := certificates | map(each => CertificateLine(each, alias, options, ""))
          ClaimCertificates(ingress, alias, rank, join(lines, ""))
          return rank
        }

        // Sets tls.options, and gives the host's other names the same. `ca` has the keywords of a client CA, or is "".
        var ApplyHandshake = func(context IngressContext, tls Handshake, certificates []Certificate, ca string) {
          keywords := withCiphers(context, tls)
          if ca != "" {
            // Each route decides whether it requires a certificate.
            keywords += " verify optional " + ca
          }
          tls.options = strip(keywords)

          s, names := context.settings, map[string]ServedName{}
          for alias in append(RedirectingHosts(s, tls.host), toStringSlice(s["host-alias"])...) {
            covering := certificates | filter(each => Covers(each, alias))
            if covering and not tls.omitsAliases and not IsReserved(context.ingress, alias) {
              names[alias] = ServedName{proposeAlias(context, alias, covering, tls.options), covering}
            }
          }
          if ca != "" {
            names[tls.host] = ServedName{context.rank, certificates}
            publishCA(context.ingress.metadata.namespace, ca, names)
          }
        }
      %%}
