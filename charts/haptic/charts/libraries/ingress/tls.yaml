# Proposes certificates and TLS settings for each name of an Ingress, from the offers of all (tls-offers.yaml).
# With *.a.test in spec.tls and a rule for x.a.test, there is one Proposal (tls-proposals.yaml) for the wildcard. If the
# Ingress has settings, such as a client CA, a second one gives x.a.test its own crt-list line with that certificate.
templateSnippets:
  ingress-certificates:
    template: |
      {%- import "util-entry-claim" for EntryClaim -%}
      {%- import "util-ingress-hosts" for HasTooManyTLSNames -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-ingress-tls" for ProposeAll -%}
      {%- import "util-listed-certificates" for ListsHost -%}
      {%- import "util-tls-wildcards" for IsInTLSSettings, WildcardOf -%}
      {%%
        // Whether spec.tls covers the host.
        var HasTLS = func(ingress resources.ingresses.T, host string) bool {
          return ListsHost(ingress, host)
        }

        // Publishes the crt-list lines of the Ingress, and returns them as claims, for the check of conflicts.
        var PublishCertificates = func(
          ingress resources.ingresses.T, options IngressOptions, rank string,
        ) []EntryClaim {
          if renderSubject.rejected and HasTooManyTLSNames(ingress) {
            return []EntryClaim{}
          }
          if ingress.spec.tls or options.ownAnnotations {
            return ProposeAll(ingress, options, rank)
          }
          // Another Ingress may have settings for one of the hosts.
          for host in unique(ingress.spec.rules | map(rule => tostring(rule.host))) {
            if IsInTLSSettings(ingress.metadata.namespace + " " + host) or IsInTLSSettings(WildcardOf(host)) {
              return ProposeAll(ingress, options, rank)
            }
          }
          return []EntryClaim{}
        }
      %%}

  util-ingress-tls:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate, Covers, SelectCertificates -%}
      {%- import "util-covering-certificates" for CoveringCertificates -%}
      {%- import "util-entry-claim" for EntryClaim -%}
      {%- import "util-host-tls" for CertificateOffer, SettingsIn -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-ingress-hosts" for HostsOf, IngressHosts -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-listed-certificates" -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-tls-hooks" for ContextOf, HasUsersHooks, HookContext, UsersOptions -%}
      {%- import "util-tls-offers" for OfferedCertificates, SelectOffer, WildcardOffers -%}
      {%- import "util-tls-proposals" -%}
      {%- import "util-tls-wildcards" -%}
      {%%
        // What the proposals of one Ingress share.
        type ingressTLS struct {
          Context HookContext
          Namespace, Rank string
          // The settings of its own annotations.
          Settings map[string]any
          // Whether any of those is for TLS, and whether spec.tls has a usable certificate.
          HasSettings, HasCertificates bool
          // The hosts of its rules for which it or its namespace has TLS settings.
          HostsWithSettings map[string]bool
          // The certificates of spec.tls, by the hosts that their entries list.
          Listed map[string][]Certificate
        }

        var newProposal = func(own *ingressTLS, host string) Proposal {
          ingress := own.Context.Ingress
          offer := CertificateOffer{
            source: "listed", namespace: own.Namespace, name: ingress.metadata.name, age: own.Rank,
          }
          proposal := Proposal{Host: host, Offer: offer, HasSettings: own.HostsWithSettings[host]}
          if hasPrefix(host, "*") and own.HostsWithSettings {
            proposal.OmitsSettings = not IsForWildcard(ingress, own.Settings, host)
          }
          return proposal
        }

        // A wildcard in spec.tls is checked only for the hosts of the rules that it stands for.
        var warnOfMismatch = func(own *ingressTLS, name string, served Certificate) {
          ingress, hosts := own.Context.Ingress, []string{name}
          if hasPrefix(name, "*") {
            hosts = keys(HostsOf(ingress).ByWildcard[name]) | filter(host => host == name or not own.Listed[host])
          }
          for host in hosts | reject(host => Covers(served, host)) {
            const format = "The certificate in Secret %q is not valid for %q. Clients reject it if it is served."
            message := sprintf(format, served.Secret.metadata.name, host)
            recordEvent(ingress, "CertificateHostMismatch", message + " Reissue it with this DNS name.")
          }
        }

        // Proposes the lines for a name in spec.tls. Returns their claim, or nil if they cannot conflict.
        var proposeListed = func(own *ingressTLS, host string) EntryClaim {
          ingress, listed := own.Context.Ingress, own.Listed[host]
          selected := SelectCertificates(listed, host)
          proposal := newProposal(own, host)
          proposal.Certificates = selected
          isWildcard := hasPrefix(host, "*")
          if isWildcard and own.HasSettings and IsForWildcard(ingress, own.Settings, host) {
            // The settings come from the namespace that serves the wildcard, even if another has listed it earlier.
            server, _ := shared.Select("route-inputs", "wildcard-servers", host)
            if oldest := WildcardCertificates(own.Namespace, host); oldest and server == own.Namespace {
              proposal.Offer, proposal.AddsSettings = SelectOffer("wildcard-certificates", host), true
              proposal.Certificates = SelectCertificates(oldest, host)
            }
          }
          lines := Propose(own.Context, proposal)
          if lines == "" {
            return nil
          }
          warnOfMismatch(own, host, selected[0])
          if len(listed) > 1 and len(selected) < len(unique(listed | map(each => each.PEM))) {
            problem := "spec.tls has certificates for " + toJSON(host) + " that are not served."
            recordEvent(ingress, "CertificateConflict", problem + " List one matching certificate per key algorithm.")
          }
          // Other options on a wildcard's line are no conflict for the hosts that have lines of their own.
          hasOwnLines := isWildcard and IsInTLSSettings(host) and not IsForWildcard(ingress, own.Settings, host)
          if hasOwnLines and WildcardCertificates(own.Namespace, host) | filter(each => each.PEM == selected[0].PEM) {
            return nil
          }
          return EntryClaim{cell: CertificateCell(), key: host, line: lines}
        }

        // Gives the host the certificates of its wildcard, or else the default certificate.
        var borrowCertificates = func(own *ingressTLS, proposal *Proposal) {
          host, wildcard := proposal.Host, WildcardOf(proposal.Host)
          borrowed := WildcardCertificates(own.Namespace, wildcard)
          if not borrowed {
            borrowed = own.Listed[wildcard]
          }
          if not borrowed and HandshakeOptions(own.Namespace, host) {
            proposal.Offer, proposal.AddsSettings = CertificateOffer{source: "default"}, false
            borrowed = DefaultCertificates(host)
          }
          proposal.Certificates = SelectCertificates(borrowed, host)
        }

        // Completes the proposal for a host that spec.tls does not name. Without Certificates, it gets no line.
        // The first case that applies decides:
        // 1. A certificate of this Ingress covers the host: it gets that one.
        // 2. The host or its wildcard has TLS settings: it gets the wildcard's certificate, or else the default one.
        // 3. Otherwise, or if case 2 would drop the wildcard's client check, the wildcard's line serves it.
        var chooseForUnlisted = func(own *ingressTLS, proposal *Proposal) {
          ingress, host := own.Context.Ingress, proposal.Host
          covering := CoveringCertificates(ingress, host)
          if covering and not ListsHost(ingress, host) {
            proposal.Offer.source, proposal.AddsSettings = "covering", false
            proposal.Certificates = SelectCertificates(covering, host)
            return
          }

          wildcard := WildcardOf(host)
          needsSettings := proposal.HasSettings or IsInTLSSettings(wildcard)
          if host == wildcard or (not needsSettings and not own.HasCertificates) {
            return
          }
          oldest, served := WildcardOffers(wildcard)
          proposal.Offer = CertificateOffer{source: "wildcard", namespace: oldest.namespace, name: oldest.name}
          if needsSettings {
            borrowCertificates(own, proposal)
            borrowed := proposal.Certificates
            dropsClientCheck := borrowed and WildcardRequiresClients(own.Context, wildcard, borrowed) and
              UsersOptions(own.Context, host, borrowed) not contains "verify required"
            if not dropsClientCheck {
              return
            }
          }

          // The wildcard's settings apply. The host needs lines only so that a valid certificate can replace a bad one.
          proposal.Certificates = nil
          proposal.AddsSettings, proposal.HasSettings, proposal.UsesWildcard = false, false, true
          if oldest and not oldest.isValid and (covering | filter(each => IsValidFor(each, host))) {
            offered := OfferedCertificates(oldest, wildcard)
            if served.source == "valid" or (offered | reject(each => IsValidFor(each, host))) {
              proposal.Certificates = offered
            }
          }
        }

        // Proposes the lines for another host of the rules. Returns their claim, or nil if they cannot conflict.
        var proposeUnlisted = func(own *ingressTLS, host string) EntryClaim {
          proposal := newProposal(own, host)
          proposal.AddsSettings = own.HasSettings
          chooseForUnlisted(own, &proposal)
          if not proposal.Certificates {
            return nil
          }
          // Another Ingress may replace these lines. That is a conflict only if the host loses its settings.
          lines := Propose(own.Context, proposal)
          if needed := SettingsIn(lines); needed and own.HasSettings {
            return EntryClaim{cell: CertificateCell(), key: host, line: lines, settings: needed}
          }
          return nil
        }

        // A younger Ingress without settings may provide the host's certificate. This adds the own settings to it.
        var keepSettings = func(own *ingressTLS, host string) {
          offer := SelectOffer("tls-offers", host)
          settingsKeys := []string{offer.namespace + " " + host, offer.namespace + "/" + offer.name}
          bringsSettings := settingsKeys | filter(key => IsInTLSSettings(key))
          if offer.age <= own.Rank or bringsSettings or hasPrefix(host, "*") or not MayServe(offer, host) {
            return
          }
          certificates := OfferedCertificates(offer, host)
          if not certificates {
            return
          }
          // The options that users' hooks give the younger Ingress must not be lost either.
          if HasUsersHooks() {
            theirs := UsersOptions(ContextOf(offer, own.Context), host, certificates)
            if UsersOptions(own.Context, host, certificates) not contains theirs {
              return
            }
          }
          _ = Propose(own.Context, Proposal{
            Host: host, Offer: offer, Certificates: certificates,
            AddsSettings: true, HasSettings: true, OmitsAliases: true,
          })
        }

        // Proposes lines for the names in spec.tls and then for the other hosts of the rules, and returns the claims.
        var ProposeAll = func(ingress resources.ingresses.T, options IngressOptions, rank string) []EntryClaim {
          all, listed := ListedCertificates(ingress, true)
          settings := options.ownAnnotations.settings
          own := &ingressTLS{
            Context: HookContext{ingress, options}, Namespace: ingress.metadata.namespace, Rank: rank,
            Settings: settings, HasSettings: HasTLSSettings(settings), HasCertificates: len(all) > 0,
            HostsWithSettings: map[string]bool{}, Listed: listed,
          }
          for host in RuleHosts(ingress) {
            if own.HasSettings or IsInTLSSettings(own.Namespace + " " + host) {
              own.HostsWithSettings[host] = true
            }
          }

          claims := []EntryClaim{}
          for host in listed {
            claims = append(claims, proposeListed(own, host))
          }
          for host in RuleHosts(ingress) | filter(each => not listed[each] and IsHostname(each)) {
            claims = append(claims, proposeUnlisted(own, host))
            if own.HasSettings and IsInTLSSettings(own.Namespace + " " + host) {
              keepSettings(own, host)
            }
          }
          return claims | filter(claim => claim)
        }
      %%}
