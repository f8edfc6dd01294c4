# What each Ingress offers for the TLS of a name, published one stage before the decisions. The oldest offer wins a key.
#   wildcard-certificates  wildcards in spec.tls
#   tls-offers             other names in spec.tls, and then the hosts of rules that a certificate covers
#   tls-valid              the hosts of rules, with the certificates of that Ingress that clients accept now
#   tls-usual              stands for both where an Ingress has one valid certificate, as most do. See SelectOffer
#   rsa-hosts/WILDCARD     the hosts with an offer that lacks ECDSA
templateSnippets:
  route-inputs-520-ingress-wildcards:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      whenAnyPathExists: [spec.tls]
      effects: [publishValue]
      runsWhenRejected: true
    template: '{%- _ = render "ingress-publish-wildcards" inherit_context -%}'

  # Inherits: nothing
  ingress-publish-wildcards:
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-publish-offers" for PublishOffers -%}
      {%%-
        if ingress := item; IsOurs(ingress) {
          PublishOffers(ingress)
        }
      -%%}

  util-publish-offers:
    template: |
      {%- import "util-covering-certificates" for CoveringCertificates -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-ingress-hosts" for HasTooManyTLSNames, HostsOf, IngressHosts -%}
      {%- import "util-listed-certificates" -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%%
        var PublishOffers = func(ingress resources.ingresses.T) {
          publish := func(cell string, host string, offer CertificateOffer, standing string) {
            if not offer.secrets {
              return
            }
            shared.PublishRanked(cell, host, standing + offer.age, offer)
            if offer.lacksECDSA and not hasPrefix(host, "*") {
              shared.PublishRanked("rsa-hosts/" + WildcardOf(host), host, offer.age, offer.age + " " + host)
            }
          }
          if renderSubject.rejected and HasTooManyTLSNames(ingress) {
            return
          }
          hosts, complete := HostsOf(ingress), map[string]bool{}
          all, byHost := ListedCertificates(ingress, false)
          for host, listed := range byHost {
            offer := OfferOf(ingress, "listed", host, listed)
            switch {
            case hasPrefix(host, "*"):
              publish("wildcard-certificates", host, offer, "")
              if hosts.HasRule[host] or not hosts.OfRules and (ingress.spec.rules or ingress.spec.defaultBackend) {
                shared.PublishRanked("wildcard-servers", host, offer.age, offer.namespace)
              }
            case len(all) == 1 and offer.isValid and hosts.HasRule[host]:
              publish("tls-usual", host, offer, "")
              complete[host] = true
            default:
              publish("tls-offers", host, offer, "")
            }
          }
          for host in hosts.OfRules | reject(each => complete[each]) {
            covering := CoveringCertificates(ingress, host)
            valid := covering | filter(each => IsValidFor(each, host))
            publish("tls-valid", host, OfferOf(ingress, "valid", host, valid), "")
            if not ListsHost(ingress, host) {
              publish("tls-offers", host, OfferOf(ingress, "covering", host, covering), "~")
            }
          }
        }
      %%}

  util-listed-certificates:
    template: |
      {%- import "util-certificates" for Certificate, CertificateNames, Covers, LoadCertificate, SelectCertificates -%}
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-ingress-hosts" for HostsOf, IngressHosts -%}
      {%- import "util-names" for AgeRank, IsHostname -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%%
        var RuleHosts = func(ingress any) []string {
          return HostsOf(ingress).OfRules
        }

        // An entry without hosts covers the hosts of the rules.
        var ListsHost = func(ingress any, host string) bool {
          if not ingress.spec.tls {
            return false
          }
          hosts := HostsOf(ingress)
          return hosts.HostlessEntries > 0 or hosts.IsListed[host] or hosts.IsListed[WildcardOf(host)]
        }

        var IsECDSA = func(certificate Certificate) bool {
          return certificate.Info.keyAlgorithm == "ECDSA"
        }

        var IsValidFor = func(certificate Certificate, host string) bool {
          return Covers(certificate, host) and not timeHasPassed(certificate.Info.notAfter)
        }

        var describeFallback = func() string {
          if LoadDefaultCertificate().Reason != "" {
            return ". There is no default certificate, so TLS handshakes fail unless another Ingress has one."
          }
          return ". The default certificate is served instead, or another Ingress's."
        }

        // The usable certificates of spec.tls: all of them, and by the hosts that their entries list.
        var ListedCertificates = func(ingress any, reports bool) ([]Certificate, map[string][]Certificate) {
          all, byHost, isInAll := []Certificate{}, map[string][]Certificate{}, map[string]bool{}
          for entry in toSlice(ingress.spec.tls) | filter(each => each.secretName) {
            certificate := LoadCertificate(ingress.metadata.namespace, entry.secretName)
            if certificate.Reason != "" {
              for object in []any{ingress, certificate.Secret} | filter(each => reports and not isNil(each)) {
                recordEvent(object, certificate.Reason, certificate.Message + describeFallback())
              }
              continue
            }
            if name := tostring(entry.secretName); not isInAll[name] {
              isInAll[name] = true
              all = append(all, certificate)
            }
            hosts := toStringSlice(entry.hosts)
            if not hosts {
              hosts = RuleHosts(ingress)
            }
            if not hosts {
              hosts = CertificateNames(certificate)
            }
            for host in hosts {
              if byHost contains host or IsHostname(host) {
                byHost[host] = append(byHost[host], certificate)
              } else if reports {
                problem := "The TLS host " + toJSON(host) + " is ignored."
                recordEvent(ingress, "InvalidHost", problem + " Use a lower-case DNS name.")
              }
            }
          }
          return all, byHost
        }

        var OfferOf = func(ingress any, source string, host string, certificates []Certificate) CertificateOffer {
          selected := SelectCertificates(certificates, host)
          valid := selected | filter(each => IsValidFor(each, host))
          return CertificateOffer{
            source: source, namespace: ingress.metadata.namespace, name: ingress.metadata.name, age: AgeRank(ingress),
            secrets: certificates | map(each => tostring(each.Secret.metadata.name)),
            isValid: len(valid) == len(selected), lacksECDSA: valid and not (valid | filter(each => IsECDSA(each))),
          }
        }
      %%}

  util-tls-offers:
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate, SelectCertificates -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-listed-certificates" for IsECDSA, IsValidFor -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%%
        var SelectOffer = func(cell string, host string) CertificateOffer {
          offer, _ := shared.Select("route-inputs", cell, host)
          if hasPrefix(host, "*") or cell == "wildcard-certificates" {
            return offer
          }
          usual, _ := shared.Select("route-inputs", "tls-usual", host)
          if not usual or offer and offer.source != "covering" and offer.age < usual.age {
            return offer
          } else if cell == "tls-valid" {
            return merge(usual, CertificateOffer{source: "valid"})
          }
          return usual
        }

        var OfferedCertificates = func(offer CertificateOffer, host string) []Certificate {
          certificates := offer.secrets | map(name => LoadCertificate(offer.namespace, name))
          return SelectCertificates(certificates | filter(each => each.Reason == ""), host)
        }

        // The offer that decides a wildcard's line, and the one whose certificates that line has.
        var WildcardOffers = func(wildcard string) (CertificateOffer, CertificateOffer) {
          first := SelectOffer("wildcard-certificates", wildcard)
          if not first {
            first = SelectOffer("tls-offers", wildcard)
          }
          if first and not first.isValid {
            own := SelectOffer("tls-valid", wildcard)
            if own and (own.namespace == first.namespace or not extraContext.reserveHosts) {
              return first, own
            }
          }
          return first, first
        }

        // HAProxy prefers a wildcard's ECDSA certificate to a host's RSA certificate. Returns the offer for whose sake
        // the wildcard's line must exclude the host, or nil. `served` is nil, or replaces that of WildcardOffers.
        var OfferToProtect = func(host string, served CertificateOffer) CertificateOffer {
          offer, own := SelectOffer("tls-offers", host), SelectOffer("tls-valid", host)
          if not offer.lacksECDSA and not own.lacksECDSA {
            return nil
          } else if not served {
            _, served = WildcardOffers(WildcardOf(host))
          }
          for certificate in OfferedCertificates(served, WildcardOf(host)) | filter(each => IsECDSA(each)) {
            hides := func(other CertificateOffer, isHostsOwn bool) bool {
              isForeign := isHostsOwn and other.namespace != served.namespace
              return other.lacksECDSA and (isForeign or not IsValidFor(certificate, host))
            }
            replacesFirstChoice := offer and not offer.isValid or not offer and served.source == "valid"
            if hides(own, replacesFirstChoice) {
              return own
            } else if hides(offer, not own or own.namespace == offer.namespace) {
              return offer
            }
          }
          return nil
        }
      %%}

  # The hosts that the line of props.wildcard excludes, oldest first, or with props.overflow those that do not fit it.
  ingress-wildcard-exclusions:
    incremental: {mode: function, consumes: [route-inputs]}
    template: |
      {%- import "util-tls-exclusions" for MaxExclusionBytes, MaxExclusions -%}
      {%- import "util-tls-offers" for OfferToProtect -%}
      {%%-
        fitting, overflow, size := []any{}, []string{}, 0
        for entry in sort_strings(shared.SelectValues("route-inputs", "rsa-hosts/" + props.wildcard)) {
          host := entry[lastIndex(entry, " ") + 1:]
          if size > MaxExclusionBytes or len(fitting) == MaxExclusions {
            overflow = append(overflow, host)
          } else if offer := OfferToProtect(host, props.served); offer {
            fitting, size = append(fitting, map[string]any{"host": host, "offer": offer}), size + len(host) + 2
          }
        }
        if props.overflow {
          shared.Return(overflow)
        } else {
          shared.Return(fitting)
        }
      -%%}
