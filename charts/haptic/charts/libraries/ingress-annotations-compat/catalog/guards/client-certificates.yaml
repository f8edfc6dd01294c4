# The handshake asks for a client certificate per host. Each route then decides whether it needs one.
templatingSettings:
  extraContext:
    routeFeatures:
      client-certificates:
        title: Client certificates
        doc: Verifies the client's TLS certificate.
        kinds: [Ingress]
    annotationSettings:
      auth-tls-secret:
        feature: client-certificates
        type: reference
        security: true
        guard: true
        doc: Secret whose `ca.crt` and optional `ca.crl` verify client certificates.
      auth-tls-verify-client:
        feature: client-certificates
        values: {"on": required, optional: optional, "off": false}
        security: true
        needs: auth-tls-secret
        doc: Whether a client certificate is required.
        defaultDoc: "`on`"
      auth-tls-match-cn:
        feature: client-certificates
        type: regex
        security: true
        needs: auth-tls-secret
        doc: Admits only client certificates whose subject matches, such as `CN=(alice|bob)$`.
      auth-tls-error-page:
        feature: client-certificates
        type: location
        doc: Redirects clients without a certificate to this URL.
      auth-tls-cert-header: {feature: client-certificates, type: bool, doc: Sends the client certificate to pods.}
      auth-tls-cn-header:
        feature: client-certificates
        type: header
        security: true
        needs: auth-tls-secret
        doc: Sends the common name of a verified certificate to pods in this header, in place of the client's.

templateSnippets:
  # Right after the certificate check, so that auth services get the name.
  # Inherits: s
  annotation-policy-211-common-name:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if name := tostring(s["auth-tls-cn-header"]); name != "" {
          show Filter("common_name", name)
        }
      -%%}

  util-client-cas:
    template: |
      {%%
        // Until a reload has brought a file with such a name, the controller keeps the previous one: in the crt-list,
        // and in the map entries whose value is the name.
        var ClientCAFile = func(id string) string {
          return "haptic-client-ca-" + id + ".pem"
        }

        var RegisterClientCA = func(bundle string) string {
          path := fileRegistry.Register("ca-file", ClientCAFile(sha256(bundle)[:32]), bundle)
          return path
        }

        // Both take the result of CAOptions. The id does not depend on the revocation list, so that handshakes use the
        // previous list until a reload has brought the new one.
        var ClientCAID = func(options string) string {
          return regexp(`^.*haptic-client-ca-|\.pem.*`).ReplaceAll(options, "")
        }

        // The id, followed by "-" and the file name of the revocation list if there is one.
        var ClientCAField = func(options string) string {
          if options not contains " crl-file " {
            return ClientCAID(options)
          }
          return ClientCAID(options) + "-" + options[lastIndex(options, "/") + 1:]
        }
      %%}

  util-client-revocations:
    template: |
      {%- import "util-pem" for PemBlocks -%}
      {%%
        // Describes a Secret's revocation lists for route-client-cas.lua. A short list becomes map entries below its
        // id. Several lists may revoke an intermediate CA, whose serial number HAProxy does not reveal. They and long
        // lists get the name of a variable as their id, which only a worker that has loaded their revocations has.
        var Revocations = func(secret string, text string) map[string]any {
          lists := PemBlocks(text, "X509 CRL")
          content := secret
          for _, list := range lists {
            serials, err := crl_serials(list)
            if err != nil {
              content += "\n" + list
            } else if len(lists) > 1 or len(serials) > 2000 {
              content += "\n" + join(serials, " ")
            } else {
              id := "revoked/" + sha256(secret)[:32] + "/"
              lines := serials | unique() | map(serial => id + serial + " 1\n")
              return map[string]any{"id": id, "entries": join(lines, "")}
            }
          }
          return map[string]any{"id": "proc.client_crl_" + sha256(content)[:32], "needsReload": true}
        }
      %%}

  route-data-410-revocations:
    incremental: {mode: function}
    template: |
      {%- import "util-client-revocations" for Revocations -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- shared.Return(Revocations(props.secret, ReadSecret(props.secret)["ca.crl"])) -%}

  util-publish-client-ca:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-annotation-references" for CAOptions, ReadCA -%}
      {%- import "util-client-cas" for RegisterClientCA -%}
      {%- import "util-tls-wildcards" for IsForWildcard -%}
      {%%
        var PublishClientCA = func(context IngressContext) {
          s, annotations, ingress, rank := context.settings, context.annotations, context.ingress, context.rank
          if s["auth-tls-secret"] and fallback(s["auth-tls-verify-client"], true) and not s.canary {
            ca := CAOptions(annotations, "auth-tls-secret", "", RegisterClientCA)
            if ca != "" {
              shared.PublishRanked("client-ca-members", ca, ca, ReadCA(annotations, "auth-tls-secret", "").members)
            }
            if ca contains " crl-file " {
              revocations := shared.Call("route-data-410-revocations", map[string]any{"secret": s["auth-tls-secret"]})
              shared.PublishRanked("client-revocations", ingress.metadata.namespace + " " + ca, rank, revocations)
            }
            tlsHosts := toSlice(ingress.spec.tls) | flat_map(entry => toSlice(entry.hosts))
            for _, host := range append(toSlice(ingress.spec.rules) | map(rule => rule.host), tlsHosts...) {
              order := rank
              if hasPrefix(tostring(host), "*") and not IsForWildcard(ingress, s, host) {
                order = "~" + rank
              }
              if ca != "" {
                shared.PublishRanked("client-cas", ingress.metadata.namespace + " " + tostring(host), order, ca)
              }
            }
          }
        }
      %%}

  # Inherits: certificates, ingress, options, rank, tls
  ingress-tls-500-annotations:
    template: |
      {%- import "util-tls-wildcards" for HandshakeOptions -%}
      {%%-
        ca, _ := shared.Select("route-inputs", "client-cas", ingress.metadata.namespace + " " + tls.host)
        if ca and tls.isWildcard {
          key := ingress.metadata.namespace + " " + tls.host
          if _, isServed := shared.Select("route-inputs", "wildcards-with-ca", key); not isServed {
            ca = nil
          }
        }
        hasOptions := ca or options.ownAnnotations or HandshakeOptions(ingress.metadata.namespace, tls.host)
        if hasOptions and not tls.isProbe {
          _ = render "annotation-tls" inherit_context
        }
      -%%}

  # Inherits: ca, certificates, ingress, options, rank, tls
  annotation-tls:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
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
      {%%-
        s, words := options.ownAnnotations.settings, tostring(tls.options)
        if tls.omitsSettings {
          s = nil
        }
        own, ofHost := OwnHandshakeOptions(s), HandshakeOptions(ingress.metadata.namespace, tls.host)
        for name in []string{"ciphers", "ciphersuites", "alpn", "ssl-min-ver", "ssl-max-ver"} {
          if own[name] {
            words += " " + name + " " + own[name]
          } else if ofHost[name] and split(words, " ") not contains name {
            words += " " + name + " " + ofHost[name]
          }
        }
        if words contains "TLS_" {
          words = join(TranslateTLS13Ciphers(regexp(`(ciphers |ciphersuites )?\S+`).FindAll(words, -1)), " ")
        }
        revocationsID := ""
        if ca {
          revocations, _ := shared.Select("route-inputs", "client-revocations", ingress.metadata.namespace + " " + ca)
          if revocations {
            revocationsID = tostring(revocations.id)
            if revocations.needsReload {
              shared.PublishRanked("client-crls", revocationsID, revocationsID, revocationsID)
            } else if revocations.entries {
              shared.PublishRanked("annotation-data.map", revocationsID, revocationsID, revocations.entries)
            }
          }
          words += " verify optional " + ca
          members, _ := shared.Select("route-inputs", "client-ca-members", ca)
          shared.PublishRanked("client-cas", ca, ca, sprintf("proc.client_ca_%s str(%s)", ClientCAID(ca), members))
          MapEntry("annotation-data.map", "ca-members/" + ClientCAID(ca), members, ClientCAID(ca))
        }
        tls["options"] = strip(words)

        ranks, offered := map[string]string{}, map[string][]Certificate{}
        for other in append(RedirectingHosts(s, tls.host), toStringSlice(s["host-alias"])...) {
          covering := certificates | filter(each => Covers(each, other))
          if covering and not tls.omitsAliases and not IsReserved(ingress, other) {
            ranks[other], offered[other] = "~" + rank, covering
            // An alias without settings removes none from an older Ingress.
            if age, _ := shared.Select("route-inputs", "tls-settings-ages", other); age and not tls.options {
              if tostring(age) < AgeRank(ingress) {
                ranks[other] = "~~" + rank
              }
            }
            provider := ChoiceOf(ingress, "alias", SecretsOf(covering))
            ProposeTLS(other, ranks[other], provider, ChoiceOf(ingress, "host", tls.options))
            lines := covering | map(each => CertificateLine(each, other, tls.options, ""))
            ClaimCertificates(ingress, other, ranks[other], join(lines, ""))
          }
        }
        ranks[tls.host], offered[tls.host] = rank, certificates
        for name, order := range ranks {
          if ca {
            MapEntry("annotation-data.map", "ca/" + name, ClientCAID(ca), order)
            MapEntry("annotation-data.map", "handshake-ca/" + name, ClientCAFile(ClientCAID(ca)), order)
            algorithms := offered[name] | map(each => toLower(tostring(each.Info.keyAlgorithm)))
            MapEntry("annotation-data.map", "key-algorithms/" + name, join(algorithms, "+"), order)
            // Also without a list, so that the list of an Ingress that loses the host never applies to it.
            MapEntry("annotation-data.map", "crl/" + name, "id:" + revocationsID, order)
          }
        }
      -%%}

  # A resumed session is not verified again, even under another SNI name. The reload for a new CA discards all sessions.
  # The variables tell route-client-cas.lua which CAs and revocations this worker has loaded.
  global-settings-610-client-certificates:
    template: |
      {% cas := incremental_values("routes", "client-cas") %}
      {% for ca in sort_strings(cas) %}
          set-var {{ ca }}
      {% end %}
      {% for name in sort_strings(incremental_values("routes", "client-crls")) %}
          set-var {{ name }} int(1)
      {% end %}
      {% if len(cas) > 1 %}
          ssl-default-bind-options no-tls-tickets
          tune.ssl.cachesize 0
      {% end %}

  # Inherits: a, ingress, options, path, route, s
  annotation-policy-210-client-certificates:
    template: |
      {%- import "util-annotation-challenges" for ServesOnlyChallenges -%}
      {%- import "util-annotation-references" for CAOptions -%}
      {%- import "util-annotations" for Flag, Unresolved -%}
      {%- import "util-client-cas" for ClientCAField, RegisterClientCA -%}
      {%- import "util-route-access" for ClientCertificate, ClientCertificateStep -%}
      {%- import "util-tls-wildcards" for WildcardCertificates -%}
      {%%-
        mode := s["auth-tls-verify-client"] | fallback("required")
        if not s["auth-tls-secret"] or not mode {
          return
        }
        // An ACME client's own Ingress must be able to renew the host's certificate.
        isInherited := a.sources["auth-tls-secret"].layer
        if isInherited and ServesOnlyChallenges(path, s) {
          return
        }
        ca := CAOptions(a, "auth-tls-secret", "", RegisterClientCA)
        winner, _ := shared.Select("route-inputs", "client-cas", ingress.metadata.namespace + " " + route.host)
        wildcard := regexp(`^[^.]+`).ReplaceAll(route.host, "*")
        hasCertificate := false
        for entry in toSlice(ingress.spec.tls) | filter(each => each.secretName) {
          hosts := toStringSlice(entry.hosts)
          hasCertificate = hasCertificate or not hosts or hosts contains route.host or hosts contains wildcard
          hasCertificate = hasCertificate or route.host == ""
        }
        if not hasCertificate and route.host != wildcard {
          hasCertificate = len(WildcardCertificates(ingress.metadata.namespace, wildcard)) > 0
        }
        if ca != "" and winner and winner != ca {
          Unresolved(a, "auth-tls-secret", "an older Ingress uses another CA for " + toJSON(route.host))
        } else if ca != "" and not hasCertificate and not isInherited {
          _ = render "annotation-default-certificate" inherit_context
        }
        if s["auth-tls-error-page"] or options.isNginx {
          Flag(route, "client-certificate")
        }
        show ClientCertificateStep(ClientCertificate{
          CA: ClientCAField(ca),
          Mode: mode,
          SubjectPattern: s["auth-tls-match-cn"],
          ErrorPage: s["auth-tls-error-page"],
          Forward: s["auth-tls-cert-header"],
        })
      -%%}

  # Asks for client certificates on a host that has only the default certificate. Any other certificate wins.
  # Inherits: a, ingress, options, route
  annotation-default-certificate:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-tls-hooks" for HookContext -%}
      {%- import "util-tls-proposals" for Proposal, Propose -%}
      {%%-
        standard := LoadDefaultCertificate()
        if standard.Reason != "" or route.host == "" {
          Unresolved(a, "auth-tls-secret", "it needs a secretName in spec.tls, or a host and a default certificate")
          return
        }
        p := Proposal{Host: route.host, Offer: CertificateOffer{source: "default"}, AddsSettings: true}
        p.Certificates = []Certificate{standard}
        _ = Propose(HookContext{ingress, options}, p)
      -%%}
