# Turns a Proposal of tls.yaml into crt-list lines, one for each certificate, such as `shop_web.pem [alpn h2] a.test`.
templateSnippets:
  util-tls-proposals:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-certificate-expiry" for WarnOfExpiry -%}
      {%- import "util-certificates" for Certificate, SelectCertificates -%}
      {%- import "util-covering-certificates" for CoveringCertificates -%}
      {%- import "util-excluded-host" for ExcludedHost -%}
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for ChoiceOf, ProposeTLS, SecretsOf -%}
      {%- import "util-ingress-certificate-cell" for ClaimCertificates -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-listed-certificates" for IsECDSA, IsValidFor, OfferOf, RuleHosts -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%- import "util-tls-hooks" -%}
      {%- import "util-tls-offers" -%}
      {%- import "util-tls-subject" for TLSSubject -%}
      {%- import "util-tls-wildcards" for WildcardCertificates, WildcardOf -%}
      {%%
        // What an Ingress wants served for one name.
        type Proposal struct {
          Host string
          Offer CertificateOffer
          Certificates []Certificate
          // AddsSettings: the Ingress brings settings to another's offer. HasSettings: it or its namespace has some.
          AddsSettings, HasSettings bool
          // OmitsSettings: the Ingress's settings are for other hosts. OmitsAliases: its aliases get no lines.
          // UsesWildcard: the wildcard's settings apply.
          OmitsSettings, OmitsAliases, UsesWildcard bool
        }

        // The certificates that a proposal ends up with, and the offer that they come from.
        type certificateChoice struct {
          Provider CertificateOffer
          Certificates []Certificate
          // The line is the one that serves the wildcard. `Substitute` is set if it stands in for the oldest offer.
          DecidesWildcard bool
          Substitute CertificateOffer
        }

        // Whether the offer's Ingress may serve the host. Unlike IsReserved, it denies nothing.
        var MayServe = func(offer CertificateOffer, host string) bool {
          verdict := map[string]any{}
          if glob_match(templateSnippets, "ingress-reserved-*") {
            if ingress := resources.ingresses.GetSingle(offer.namespace, offer.name); not isNil(ingress) {
              _ = render_glob "ingress-reserved-*" inherit_context
            }
          }
          if not isNil(verdict.isReserved) or not extraContext.reserveHosts {
            return verdict.isReserved != true
          }
          own, _ := shared.Select("route-inputs", "host-reservations", "ingress " + host)
          covering, _ := shared.Select("route-inputs", "host-reservations", "ingress " + WildcardOf(host))
          oldest := []any{own, covering} | filter(each => each) | sort_by([]string{"age"})
          return not oldest or oldest[0].namespace == offer.namespace
        }

        // Whether a user's hook requires client certificates on the wildcard's line. No host may lose that.
        var WildcardRequiresClients = func(context HookContext, wildcard string, certificates []Certificate) bool {
          if not HasUsersHooks() {
            return false
          }
          oldest, _ := WildcardOffers(wildcard)
          contexts := []HookContext{context, ContextOf(oldest, context)}
          options := contexts | map(each => UsersOptions(each, wildcard, certificates))
          return join(options, " ") contains "verify required"
        }

        // The hosts that the wildcard's line excludes. `served` is nil, or replaces the wildcard's offer.
        var excludedHosts = func(wildcard string, served CertificateOffer) []ExcludedHost {
          props := map[string]any{"wildcard": wildcard, "served": served, "overflow": false}
          return toSlice(shared.Call("ingress-wildcard-exclusions", props))
        }

        // The hosts for which that line has no room.
        var overflowingHosts = func(wildcard string, served CertificateOffer) []string {
          props := map[string]any{"wildcard": wildcard, "served": served, "overflow": true}
          return toSlice(shared.Call("ingress-wildcard-exclusions", props))
        }

        // Whether the wildcard's oldest offer gives no line, because of a reservation or an eviction. Without either,
        // nothing depends on that offer's Ingress.
        var isWithheld = func(oldest CertificateOffer, wildcard string) bool {
          if extraContext.reserveHosts or shared.SelectValues("route-inputs", "shared-successors/" + wildcard) {
            return oldest and not MayServe(oldest, wildcard)
          }
          return false
        }

        // The negative SNI filters, such as "!rsa.a.test ", that keep a wildcard's ECDSA certificate from RSA hosts.
        var exclusions = func(ingress IngressObject, wildcard string, served CertificateOffer) string {
          if overflow := overflowingHosts(wildcard, served); overflow {
            const format = "Too many hosts below %q have an RSA certificate, so %q and younger ones get this ECDSA one."
            recordEvent(ingress, "CertificateConflict", sprintf(format, wildcard, overflow[0]) + " List exact hosts.")
          }
          hosts := excludedHosts(wildcard, served) | filter(each => MayServe(each.offer, each.host))
          return join(sort_strings(hosts | map(each => "!" + each.host + " ")), "")
        }

        // The offer that decides a wildcard is the oldest, or else the proposal as a substitute for that.
        var chooseForWildcard = func(ingress IngressObject, proposal Proposal) certificateChoice {
          wildcard := proposal.Host
          choice := certificateChoice{Provider: proposal.Offer, Certificates: proposal.Certificates}
          oldest, served := WildcardOffers(wildcard)
          choice.DecidesWildcard = oldest.namespace == proposal.Offer.namespace and oldest.name == proposal.Offer.name
          if choice.DecidesWildcard and served.source == "valid" {
            choice.Provider, choice.Certificates = served, OfferedCertificates(served, wildcard)
          } else if not choice.DecidesWildcard and isWithheld(oldest, wildcard) {
            choice.DecidesWildcard, choice.Substitute = true, OfferOf(ingress, "listed", wildcard, choice.Certificates)
          }
          return choice
        }

        // An offer with certificates that clients accept for the host. Without `secrets`, there is none.
        var findReplacement = func(ingress IngressObject, host string, replaced CertificateOffer) CertificateOffer {
          replacement := SelectOffer("tls-valid", host)
          if replacement and not MayServe(replacement, host) {
            valid := CoveringCertificates(ingress, host) | filter(each => IsValidFor(each, host))
            replacement = OfferOf(ingress, "valid", host, valid)
          }
          _, served := WildcardOffers(WildcardOf(host))
          if not replacement.secrets and replaced.source == "wildcard" and served.source == "valid" {
            return served
          }
          return replacement
        }

        // Replaces the certificates that clients reject with valid ones of an Ingress that has a rule for the host.
        var chooseForHost = func(ingress IngressObject, proposal Proposal) certificateChoice {
          host, proposed := proposal.Host, proposal.Certificates
          valid := proposed | filter(each => IsValidFor(each, host))
          if len(valid) < len(proposed) {
            if replacement := findReplacement(ingress, host, proposal.Offer); replacement.secrets {
              valid = append(valid, OfferedCertificates(replacement, host)...)
              // Only clients without ECDSA still get a rejected certificate, which is all that they have.
              withoutECDSA := proposed | reject(each => IsECDSA(each))
              certificates := SelectCertificates(append(valid, withoutECDSA...), host)
              return certificateChoice{Provider: replacement, Certificates: certificates}
            }
          }
          return certificateChoice{Provider: proposal.Offer, Certificates: proposed}
        }

        // Adds the wildcard's certificates for the key algorithms that the host lacks. For those, HAProxy would
        // otherwise take the wildcard's line, without the host's options.
        var withWildcardAlgorithms = func(context HookContext, host string, certificates []Certificate) []Certificate {
          wildcard := WildcardOf(host)
          oldest, served := WildcardOffers(wildcard)
          others := WildcardCertificates(context.Ingress.metadata.namespace, wildcard)
          if served.source == "valid" {
            others = OfferedCertificates(served, host)
          }
          offer := OfferToProtect(host, nil)
          if others and offer and MayServe(offer, host) and MayServe(oldest, wildcard) {
            // A host that the wildcard's ECDSA line excludes cannot get that line.
            isExcluded := overflowingHosts(wildcard, nil) not contains host
            if isExcluded and not WildcardRequiresClients(context, wildcard, others) {
              others = others | reject(each => IsECDSA(each))
            }
          }
          return SelectCertificates(append(certificates, others...), host)
        }

        // Returns the crt-list lines for the chosen certificates, and the settings that they have.
        var buildLines = func(
          context HookContext, proposal Proposal, choice certificateChoice, rank string,
        ) (string, TLSChoice) {
          ingress, host := context.Ingress, proposal.Host
          settings := ChoiceOf(ingress, "host", "")
          subject := TLSSubject{host: host, isWildcard: hasPrefix(host, "*"), omitsSettings: proposal.OmitsSettings}
          subject.omitsAliases = proposal.OmitsAliases or proposal.UsesWildcard
          if proposal.UsesWildcard {
            // The hooks run for the wildcard's Ingress. This rank keeps what they publish from winning a key.
            context, rank = ContextOf(proposal.Offer, context), "~~~"
            settings = ChoiceOf(context.Ingress, "wildcard", "")
            subject.host, subject.isWildcard = WildcardOf(host), true
            subject.omitsSettings = len(RuleHosts(context.Ingress)) > 0
          }
          // Lines for unlisted hosts have files of their own, so that listing the host later does not reorder the list.
          variant := ""
          if proposal.Offer.source and proposal.Offer.source != "listed" {
            variant = " unlisted"
          }
          lines, lastLine := "", ""
          for certificate in choice.Certificates {
            settings.value = RunHooks(context, subject, choice.Certificates, certificate, rank)
            filters := ""
            if choice.DecidesWildcard and IsECDSA(certificate) and settings.value not contains "verify required" {
              filters = exclusions(ingress, host, choice.Substitute)
            }
            line := CertificateLine(certificate, filters + host, settings.value, variant)
            if filters == "" {
              lines += line
            } else {
              // Only a name's last line can be replaced without a reload.
              lastLine = line
            }
          }
          return lines + lastLine, settings
        }

        // Publishes the proposal with its crt-list lines, and returns those. All lines of a host are one value, so that
        // no other Ingress can add a certificate to it.
        var Propose = func(context HookContext, proposal Proposal) string {
          ingress, host := context.Ingress, proposal.Host
          if IsReserved(ingress, host) {
            return ""
          }
          var choice certificateChoice
          if hasPrefix(host, "*") {
            choice = chooseForWildcard(ingress, proposal)
          } else {
            choice = chooseForHost(ingress, proposal)
            if proposal.HasSettings {
              choice.Certificates = withWildcardAlgorithms(context, host, choice.Certificates)
            }
          }
          provider := choice.Provider
          if provider.source == "valid" {
            for replaced in proposal.Certificates {
              WarnOfExpiry(replaced)
            }
          }

          precedence := Precedence(proposal.Offer, proposal.AddsSettings, AgeRank(ingress))
          lines, settings := buildLines(context, proposal, choice, precedence)
          certificates := TLSChoice{source: provider.source, namespace: provider.namespace, name: provider.name}
          certificates.value = SecretsOf(choice.Certificates)
          certificates.lacksECDSA = not (choice.Certificates | filter(each => IsECDSA(each)))
          ProposeTLS(host, precedence, certificates, settings)
          ClaimCertificates(ingress, host, precedence, lines)
          return lines
        }
      %%}
