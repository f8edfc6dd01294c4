# The handshake asks for a client certificate per host. Each route then decides whether it needs one.
templateSnippets:
  annotation-input-200-client-ca:
    template: |
      {%- import "util-annotation-references" for CAOptions -%}
      {%%-
        if s["auth-tls-secret"] and fallback(s["auth-tls-verify-client"], true) and not s.canary {
          ca := CAOptions(a, "auth-tls-secret", "")
          tlsHosts := toSlice(item.spec.tls) | flat_map(entry => toSlice(entry.hosts))
          for _, host := range append(toSlice(item.spec.rules) | map(rule => rule.host), tlsHosts...) {
            if ca != "" {
              shared.PublishRanked("client-cas", item.metadata.namespace + " " + tostring(host), rank, ca)
            }
          }
        }
      -%%}

  ingress-tls-500-annotations:
    template: |
      {%%-
        ca, _ := shared.Select("route-inputs", "client-cas", ingress.metadata.namespace + " " + tls.host)
        if ca or options.ownAnnotations {
          _ = render "annotation-tls" inherit_context
        }
      -%%}

  annotation-tls:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotation-hosts" for RedirectingHosts -%}
      {%- import "util-certificates" for Covers -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%%-
        s, words := options.ownAnnotations.settings, tostring(tls.options)
        for name in []string{"ciphers", "ciphersuites"} {
          if value := s["ssl-" + name]; value {
            words += " " + name + " " + value
          }
        }
        if s["tls-alpn"] {
          words += " alpn " + join(s["tls-alpn"], ",")
        }
        if ca {
          words += " verify optional " + ca
          shared.PublishRanked("client-cas", ca, ca, ca)
        }
        tls["options"] = strip(words)

        ranks := map[string]string{}
        for other in append(RedirectingHosts(s, tls.host), toStringSlice(s["host-alias"])...) {
          covering := certificates | filter(each => Covers(each, other))
          if covering and not IsReserved(ingress, other) {
            ranks[other] = "~" + rank
            lines := covering | map(each => CertificateLine(each, other, tls.options, ""))
            shared.PublishRanked("certificates.list", other, ranks[other], join(lines, ""))
          }
        }
        ranks[tls.host] = rank
        for name, order := range ranks {
          if ca {
            MapEntry("annotation-data.map", "ca/" + name, sha256(ca)[:32], order)
          }
        }
      -%%}

  # A resumed session is not verified again, even under another SNI name. The reload for a new CA discards all sessions.
  # The variables tell route-access.lua which CAs this worker has loaded.
  global-settings-610-client-certificates:
    template: |
      {% cas := incremental_values("routes", "client-cas") %}
      {% for ca in sort_strings(cas) %}
          set-var proc.client_ca_{{ sha256(ca)[:32] }} int(1)
      {% end %}
      {% if len(cas) > 1 %}
          ssl-default-bind-options no-tls-tickets
          tune.ssl.cachesize 0
      {% end %}

  annotation-policy-210-client-certificates:
    template: |
      {%- import "util-annotation-references" for CAOptions -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-route-access" for ClientCertificate, ClientCertificateStep -%}
      {%%-
        mode := s["auth-tls-verify-client"] | fallback("required")
        if not s["auth-tls-secret"] or not mode {
          return
        }
        ca := CAOptions(a, "auth-tls-secret", "")
        winner, _ := shared.Select("route-inputs", "client-cas", ingress.metadata.namespace + " " + route.host)
        hasCertificate := toSlice(ingress.spec.tls) | filter(entry => entry.secretName)
        if ca != "" and winner and winner != ca {
          Unresolved(a, "auth-tls-secret", "an older Ingress uses another CA for " + toJSON(route.host))
        } else if not hasCertificate and not a.sources["auth-tls-secret"].layer {
          Unresolved(a, "auth-tls-secret", "it needs an entry with a secretName in spec.tls")
        }
        show ClientCertificateStep(ClientCertificate{
          CA: sha256(ca)[:32],
          Mode: mode,
          SubjectPattern: s["auth-tls-match-cn"],
          ErrorPage: s["auth-tls-error-page"],
          Forward: s["auth-tls-cert-header"],
        })
      -%%}
