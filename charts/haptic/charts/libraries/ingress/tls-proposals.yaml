# Turns a Proposal of tls.yaml into crt-list lines, one for each certificate, such as `shop_web.pem [alpn h2] a.test`.
templateSnippets:
  # Runs the ingress-tls-* snippets, which may be those of users.
  util-tls-hooks:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%%
        // An Ingress, with what the ingress-options-* snippets made of it.
        type HookContext struct { Ingress resources.ingresses.T; Options IngressOptions }

        // The context of the offer's Ingress, or `own` if that is quarantined.
        var ContextOf = func(offer CertificateOffer, own HookContext) HookContext {
          ingress := resources.ingresses.GetSingle(offer.namespace, offer.name)
          options, rank := IngressOptions{}, offer.age
          if isNil(ingress) {
            return own
          } else if renderMode != "admission" {
            // A fault of that Ingress must not deny this one.
            _ = render_glob "ingress-options-*" inherit_context
          }
          return HookContext{ingress, options}
        }

        // The crt-list options for one of the certificates.
        var RunHooks = func(
          context HookContext, facts map[string]any, certificates []Certificate, certificate Certificate, rank string,
        ) string {
          ingress, options, tls := context.Ingress, context.Options, merge(facts, map[string]any{"options": ""})
          _ = render_glob "ingress-tls-*" inherit_context
          return tostring(tls.options)
        }

        var HasUsersHooks = func() bool {
          bundled := []string{"ingress-tls-400-nginx-ciphers", "ingress-tls-500-annotations"}
          added := glob_match(templateSnippets, "ingress-tls-*") | reject(name => bundled contains name)
          return added or glob_match(replacedSnippets, "ingress-tls-*")
        }

        // The options of users' snippets. The rank sorts last, which keeps what they publish from winning a key.
        var UsersOptions = func(context HookContext, host string, certificates []Certificate) string {
          return RunHooks(context, map[string]any{"host": host, "isProbe": true}, certificates, certificates[0], "~~~")
        }
      %%}

  util-tls-proposals:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-certificate-expiry" for WarnOfExpiry -%}
      {%- import "util-certificates" for Certificate, SelectCertificates -%}
      {%- import "util-covering-certificates" for CoveringCertificates -%}
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for ChoiceOf, ProposeTLS, SecretsOf -%}
      {%- import "util-ingress-certificate-cell" for ClaimCertificates -%}
      {%- import "util-listed-certificates" for IsECDSA, IsValidFor, OfferOf, RuleHosts -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%- import "util-tls-hooks" -%}
      {%- import "util-tls-offers" -%}
      {%- import "util-tls-wildcards" for WildcardCertificates, WildcardOf -%}
      {%%
        type Proposal struct {
          Host string
          Offer CertificateOffer
          Certificates []Certificate
          // AddsSettings: the Ingress brings settings to another's offer. HasSettings: it or its namespace has some.
          AddsSettings, HasSettings bool
          // OmitsSettings: the Ingress's settings are for other hosts. UsesWildcard: the wildcard's settings apply.
          OmitsSettings, OmitsAliases, UsesWildcard bool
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

        // Whether a user's snippet requires client certificates on the wildcard's line. No host may lose that.
        var WildcardRequiresClients = func(context HookContext, wildcard string, certificates []Certificate) bool {
          if not HasUsersHooks() {
            return false
          }
          first, _ := WildcardOffers(wildcard)
          contexts := []HookContext{context, ContextOf(first, context)}
          return join(contexts | map(c => UsersOptions(c, wildcard, certificates)), " ") contains "verify required"
        }

        var excludedHosts = func(wildcard string, served CertificateOffer, overflow bool) []any {
          arguments := map[string]any{"wildcard": wildcard, "served": served, "overflow": overflow}
          return toSlice(shared.Call("ingress-wildcard-exclusions", arguments))
        }

        // Whether the wildcard's oldest offer gives no line, because of a reservation or an eviction. Without either,
        // nothing depends on that offer's Ingress.
        var isWithheld = func(first CertificateOffer, wildcard string) bool {
          mayBe := extraContext.reserveHosts or shared.SelectValues("route-inputs", "shared-successors/" + wildcard)
          return mayBe and first and not MayServe(first, wildcard)
        }

        // The negative SNI filters, such as "!rsa.a.test ", that keep a wildcard's ECDSA certificate from RSA hosts.
        var exclusions = func(ingress any, wildcard string, served CertificateOffer) string {
          if overflow := excludedHosts(wildcard, served, true); overflow {
            const format = "Too many hosts below %q have an RSA certificate, so %q and younger ones get this ECDSA one."
            recordEvent(ingress, "CertificateConflict", sprintf(format, wildcard, overflow[0]) + " List exact hosts.")
          }
          hosts := excludedHosts(wildcard, served, false) | filter(each => MayServe(each.offer, each.host))
          return join(sort_strings(hosts | map(each => "!" + each.host + " ")), "")
        }

        // Replaces the certificates that clients reject with valid ones of an Ingress that has a rule for the host.
        var withValidCertificates = func(ingress any, p Proposal) (CertificateOffer, []Certificate) {
          valid := p.Certificates | filter(each => IsValidFor(each, p.Host))
          if len(valid) == len(p.Certificates) {
            return p.Offer, valid
          }
          replacement := SelectOffer("tls-valid", p.Host)
          if replacement and not MayServe(replacement, p.Host) {
            covering := CoveringCertificates(ingress, p.Host)
            replacement = OfferOf(ingress, "valid", p.Host, covering | filter(each => IsValidFor(each, p.Host)))
          }
          _, served := WildcardOffers(WildcardOf(p.Host))
          if not replacement.secrets and p.Offer.source == "wildcard" and served.source == "valid" {
            replacement = served
          }
          if not replacement.secrets {
            return p.Offer, p.Certificates
          }
          // Only clients without ECDSA still get a rejected certificate, which is all that they have.
          valid = append(valid, OfferedCertificates(replacement, p.Host)...)
          withoutECDSA := p.Certificates | reject(each => IsECDSA(each))
          return replacement, SelectCertificates(append(valid, withoutECDSA...), p.Host)
        }

        // For a key algorithm that a host lacks, HAProxy would take the wildcard's line and its options.
        var withWildcardAlgorithms = func(context HookContext, host string, certificates []Certificate) []Certificate {
          wildcard := WildcardOf(host)
          first, served := WildcardOffers(wildcard)
          others := WildcardCertificates(context.Ingress.metadata.namespace, wildcard)
          if served.source == "valid" {
            others = OfferedCertificates(served, host)
          }
          offer := OfferToProtect(host, nil)
          if others and offer and MayServe(offer, host) and MayServe(first, wildcard) {
            // A host that the wildcard's ECDSA line excludes cannot get that line.
            isExcluded := excludedHosts(wildcard, nil, true) not contains host
            if isExcluded and not WildcardRequiresClients(context, wildcard, others) {
              others = others | reject(each => IsECDSA(each))
            }
          }
          return SelectCertificates(append(certificates, others...), host)
        }

        // Publishes the proposal with its crt-list lines, and returns those. All lines of a host are one value, so that
        // no other Ingress can add a certificate to it.
        var Propose = func(context HookContext, p Proposal) string {
          ingress, host, isWildcard := context.Ingress, p.Host, hasPrefix(p.Host, "*")
          if IsReserved(ingress, host) {
            return ""
          }
          precedence := Precedence(p.Offer, p.AddsSettings, AgeRank(ingress))

          // Choose the certificates. The offer that decides a wildcard is the oldest, or a substitute for that.
          provider, certificates, decidesWildcard := p.Offer, p.Certificates, false
          var substitute CertificateOffer
          if isWildcard {
            first, served := WildcardOffers(host)
            decidesWildcard = first.namespace == provider.namespace and first.name == provider.name
            if decidesWildcard and served.source == "valid" {
              provider, certificates = served, OfferedCertificates(served, host)
            } else if not decidesWildcard and isWithheld(first, host) {
              decidesWildcard, substitute = true, OfferOf(ingress, "listed", host, certificates)
            }
          } else {
            provider, certificates = withValidCertificates(ingress, p)
            if p.HasSettings {
              certificates = withWildcardAlgorithms(context, host, certificates)
            }
          }
          if provider.source == "valid" {
            for replaced in p.Certificates {
              WarnOfExpiry(replaced)
            }
          }

          // Choose whose settings apply. The hooks see `facts` as `tls`, and turn the settings into crt-list options.
          facts := map[string]any{"host": host, "isWildcard": isWildcard, "omitsSettings": p.OmitsSettings}
          facts["omitsAliases"] = p.OmitsAliases or p.UsesWildcard
          settings, hookRank := ChoiceOf(ingress, "host", ""), precedence
          if p.UsesWildcard {
            context, hookRank = ContextOf(p.Offer, context), "~~~"
            settings = ChoiceOf(context.Ingress, "wildcard", "")
            facts["host"], facts["isWildcard"] = WildcardOf(host), true
            facts["omitsSettings"] = len(RuleHosts(context.Ingress)) > 0
          }
          // Lines for unlisted hosts have files of their own, so that listing the host later does not reorder the list.
          variant, lines, lastLine := "", "", ""
          if p.Offer.source and p.Offer.source != "listed" {
            variant = " unlisted"
          }
          for certificate in certificates {
            settings.value = RunHooks(context, facts, certificates, certificate, hookRank)
            filters := ""
            if decidesWildcard and IsECDSA(certificate) and settings.value not contains "verify required" {
              filters = exclusions(ingress, host, substitute)
            }
            if line := CertificateLine(certificate, filters + host, settings.value, variant); filters == "" {
              lines += line
            } else {
              // Only a name's last line can be replaced without a reload.
              lastLine = line
            }
          }
          chosen := TLSChoice{source: provider.source, namespace: provider.namespace, name: provider.name}
          chosen.value = SecretsOf(certificates)
          chosen.lacksECDSA = not (certificates | filter(each => IsECDSA(each)))
          ProposeTLS(host, precedence, chosen, settings)
          ClaimCertificates(ingress, host, precedence, lines + lastLine)
          return lines + lastLine
        }
      %%}
