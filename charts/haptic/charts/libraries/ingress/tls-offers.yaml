# An offer is the list of Secrets that an Ingress has for a name. Ingresses publish their offers in the group
# route-inputs, one stage before tls.yaml reads them. In each of these cells, the oldest offer wins the name:
#   wildcard-certificates  wildcards in spec.tls
#   tls-offers             other names in spec.tls, and then the hosts of rules that a certificate covers
#   tls-valid              the hosts of rules, with the certificates of that Ingress that clients accept now
#   tls-usual              stands for both where an Ingress has one valid certificate, as most do. See SelectOffer
#   wildcard-servers       not offers, but the namespace that has routes for the whole wildcard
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
    template: '{%- _ = render "ingress-publish-wildcards" -%}'

  ingress-publish-wildcards:
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-publish-offers" for PublishOffers -%}
      {%%-
        if IsOurs(item) {
          PublishOffers(item)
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
        // `rankPrefix` is "~" for an offer that yields to all others, whatever their age.
        var publish = func(cell string, host string, offer CertificateOffer, rankPrefix string) {
          if not offer.secrets {
            return
          }
          shared.PublishRanked(cell, host, rankPrefix + offer.age, offer)
          if offer.lacksECDSA and not hasPrefix(host, "*") {
            shared.PublishRanked("rsa-hosts/" + WildcardOf(host), host, offer.age, offer.age + " " + host)
          }
        }

        // Publishes the offers for the names in spec.tls, and then for the hosts of the rules.
        var PublishOffers = func(ingress resources.ingresses.T) {
          if renderSubject.rejected and HasTooManyTLSNames(ingress) {
            return
          }
          hosts, isUsual := HostsOf(ingress), map[string]bool{}
          all, byHost := ListedCertificates(ingress, false)
          for host, listed := range byHost {
            offer := OfferOf(ingress, "listed", host, listed)
            switch {
            case hasPrefix(host, "*"):
              publish("wildcard-certificates", host, offer, "")
              servesAllHosts := not hosts.OfRules and (ingress.spec.rules or ingress.spec.defaultBackend)
              if hosts.HasRule[host] or servesAllHosts {
                shared.PublishRanked("wildcard-servers", host, offer.age, offer.namespace)
              }
            case len(all) == 1 and offer.isValid and hosts.HasRule[host]:
              publish("tls-usual", host, offer, "")
              isUsual[host] = true
            default:
              publish("tls-offers", host, offer, "")
            }
          }
          for host in hosts.OfRules | reject(each => isUsual[each]) {
            covering := CoveringCertificates(ingress, host)
            valid := covering | filter(each => IsValidFor(each, host))
            publish("tls-valid", host, OfferOf(ingress, "valid", host, valid), "")
            if not ListsHost(ingress, host) {
              publish("tls-offers", host, OfferOf(ingress, "covering", host, covering), "~")
            }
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
        // The winning offer for the host in one of the cells above, or nil. It takes tls-usual into account.
        var SelectOffer = func(cell string, host string) CertificateOffer {
          offer, _ := shared.Select("route-inputs", cell, host)
          if hasPrefix(host, "*") or cell == "wildcard-certificates" {
            return offer
          }
          usual, _ := shared.Select("route-inputs", "tls-usual", host)
          if not usual or (offer and offer.source != "covering" and offer.age < usual.age) {
            return offer
          }
          if cell == "tls-valid" {
            return merge(usual, CertificateOffer{source: "valid"})
          }
          return usual
        }

        // Loads the offer's certificates, and selects those for the host.
        var OfferedCertificates = func(offer CertificateOffer, host string) []Certificate {
          certificates := offer.secrets | map(name => LoadCertificate(offer.namespace, name))
          return SelectCertificates(certificates | filter(each => each.Reason == ""), host)
        }

        // The offer that decides a wildcard's line, and the one whose certificates that line has. They differ if
        // clients reject the certificates of the first, and an Ingress with a rule for the wildcard has valid ones.
        var WildcardOffers = func(wildcard string) (CertificateOffer, CertificateOffer) {
          oldest := SelectOffer("wildcard-certificates", wildcard)
          if not oldest {
            oldest = SelectOffer("tls-offers", wildcard)
          }
          if oldest and not oldest.isValid {
            valid := SelectOffer("tls-valid", wildcard)
            if valid and (valid.namespace == oldest.namespace or not extraContext.reserveHosts) {
              return oldest, valid
            }
          }
          return oldest, oldest
        }

        // HAProxy prefers a wildcard's ECDSA certificate to a host's RSA certificate. Returns the offer for whose sake
        // the wildcard's line must exclude the host, or nil. `served` is nil, or replaces that of WildcardOffers.
        var OfferToProtect = func(host string, served CertificateOffer) CertificateOffer {
          oldest, valid := SelectOffer("tls-offers", host), SelectOffer("tls-valid", host)
          if not oldest.lacksECDSA and not valid.lacksECDSA {
            return nil
          }
          if not served {
            _, served = WildcardOffers(WildcardOf(host))
          }
          isValidInUse := (oldest and not oldest.isValid) or (not oldest and served.source == "valid")
          isOldestInUse := not valid or valid.namespace == oldest.namespace
          for certificate in OfferedCertificates(served, WildcardOf(host)) | filter(each => IsECDSA(each)) {
            // The wildcard's certificate may hide an offer only if it is valid, and not another namespace's.
            needsProtection := func(offer CertificateOffer, isInUse bool) bool {
              isForeign := isInUse and offer.namespace != served.namespace
              return offer.lacksECDSA and (isForeign or not IsValidFor(certificate, host))
            }
            if needsProtection(valid, isValidInUse) {
              return valid
            }
            if needsProtection(oldest, isOldestInUse) {
              return oldest
            }
          }
          return nil
        }
      %%}

  util-excluded-host:
    template: |
      {%- import "util-host-tls" for CertificateOffer -%}
      {%%
        // A host that a wildcard's line excludes, with the result of OfferToProtect.
        type ExcludedHost record { host string; offer CertificateOffer }
      %%}

  # The hosts that the line of props.wildcard excludes, oldest first, or with props.overflow those that do not fit it.
  ingress-wildcard-exclusions:
    incremental: {mode: function, consumes: [route-inputs]}
    template: |
      {%- import "util-excluded-host" for ExcludedHost -%}
      {%- import "util-tls-exclusions" for MaxExclusionBytes, MaxExclusions -%}
      {%- import "util-tls-offers" for OfferToProtect -%}
      {%%-
        fitting, overflow, bytes := []ExcludedHost{}, []string{}, 0
        for ageAndHost in sort_strings(shared.SelectValues("route-inputs", "rsa-hosts/" + props.wildcard)) {
          host := ageAndHost[lastIndex(ageAndHost, " ") + 1:]
          if bytes > MaxExclusionBytes or len(fitting) == MaxExclusions {
            overflow = append(overflow, host)
          } else if offer := OfferToProtect(host, props.served); offer {
            fitting = append(fitting, ExcludedHost{host: host, offer: offer})
            bytes += len("!" + host + " ")
          }
        }
        if props.overflow {
          shared.Return(overflow)
        } else {
          shared.Return(fitting)
        }
      -%%}
