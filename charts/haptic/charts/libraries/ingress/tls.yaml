templateSnippets:
  ingress-certificates:
    template: |
      {%- import "util-ingress-hosts" for HasTooManyTLSNames -%}
      {%- import "util-ingress-tls" for ProposeAll -%}
      {%- import "util-listed-certificates" for ListsHost -%}
      {%- import "util-tls-wildcards" for IsInTLSSettings, WildcardOf -%}
      {%%
        var HasTLS = func(ingress resources.ingresses.T, host string) bool {
          return ListsHost(ingress, host)
        }

        // Proposes the TLS of the Ingress's names, and returns their claims.
        var PublishCertificates = func(ingress resources.ingresses.T, options map[string]any, rank string) []any {
          hasOthersSettings := func(host string) bool {
            return IsInTLSSettings(ingress.metadata.namespace + " " + host) or IsInTLSSettings(WildcardOf(host))
          }
          if renderSubject.rejected and HasTooManyTLSNames(ingress) {
            return []any{}
          }
          hosts := toStringSlice(unique(ingress.spec.rules | map(rule => tostring(rule.host))))
          if ingress.spec.tls or options.ownAnnotations or hosts | filter(host => hasOthersSettings(host)) {
            return ProposeAll(ingress, options, rank)
          }
          return []any{}
        }
      %%}

  util-ingress-tls:
    template: |
      {%- import "util-certificates" -%}
      {%- import "util-covering-certificates" for CoveringCertificates -%}
      {%- import "util-host-tls" for CertificateOffer, SettingsIn -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-ingress-hosts" for HostsOf, IngressHosts -%}
      {%- import "util-listed-certificates" -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-tls-hooks" for ContextOf, HasUsersHooks, HookContext, UsersOptions -%}
      {%- import "util-tls-offers" for OfferedCertificates, SelectOffer, WildcardOffers -%}
      {%- import "util-tls-proposals" -%}
      {%- import "util-tls-wildcards" -%}
      {%%
        // A wildcard in spec.tls is checked only for the hosts of the rules that it stands for.
        var warnOfOtherHost = func(ingress resources.ingresses.T, listed string, served Certificate, byHost any) {
          hosts := []string{listed}
          if hasPrefix(listed, "*") {
            hosts = keys(HostsOf(ingress).ByWildcard[listed]) | filter(host => host == listed or not byHost[host])
          }
          for _, host := range hosts | reject(host => Covers(served, host)) {
            const format = "The certificate in Secret %q is not valid for %q. Clients reject it if it is served."
            message := sprintf(format, served.Secret.metadata.name, host)
            recordEvent(ingress, "CertificateHostMismatch", message + " Reissue it with this DNS name.")
          }
        }

        // A host that spec.tls does not name. It needs lines of its own below a wildcard if either of the two has
        // settings, or if the wildcard's certificate fails it.
        var forUnlistedHost = func(context HookContext, p Proposal, all []Certificate, listed []Certificate) Proposal {
          ingress, host, wildcard := context.Ingress, p.Host, WildcardOf(p.Host)
          covering := CoveringCertificates(ingress, host)
          if covering and not ListsHost(ingress, host) {
            p.Offer.source, p.Certificates, p.AddsSettings = "covering", SelectCertificates(covering, host), false
            return p
          }
          needsSettings := p.HasSettings or IsInTLSSettings(wildcard)
          if host == wildcard or not needsSettings and not all {
            return p
          }
          first, served := WildcardOffers(wildcard)
          p.Offer = CertificateOffer{source: "wildcard", namespace: first.namespace, name: first.name}
          if needsSettings {
            p.Certificates = WildcardCertificates(ingress.metadata.namespace, wildcard)
            if not p.Certificates {
              p.Certificates = listed
            }
            if not p.Certificates and HandshakeOptions(ingress.metadata.namespace, host) {
              p.Offer, p.AddsSettings = CertificateOffer{source: "default"}, false
              p.Certificates = DefaultCertificates(host)
            }
            p.Certificates = SelectCertificates(p.Certificates, host)
            if not p.Certificates or not WildcardRequiresClients(context, wildcard, p.Certificates) {
              return p
            } else if UsersOptions(context, host, p.Certificates) contains "verify required" {
              return p
            }
          }
          p.Certificates, p.AddsSettings, p.HasSettings, p.UsesWildcard = nil, false, false, true
          if first and not first.isValid and covering | filter(each => IsValidFor(each, host)) {
            offered := OfferedCertificates(first, wildcard)
            if served.source == "valid" or offered | reject(each => IsValidFor(each, host)) {
              p.Certificates = offered
            }
          }
          return p
        }

        // A younger Ingress without settings may provide the host's certificate, but removes no settings.
        var keepSettings = func(context HookContext, host string, age string) {
          offer := SelectOffer("tls-offers", host)
          hasSettings := []string{" " + host, "/" + offer.name} | filter(key => IsInTLSSettings(offer.namespace + key))
          if offer.age <= age or hasSettings or hasPrefix(host, "*") or not MayServe(offer, host) {
            return
          }
          p := Proposal{Host: host, Offer: offer, AddsSettings: true, HasSettings: true, OmitsAliases: true}
          p.Certificates = OfferedCertificates(offer, host)
          if p.Certificates and HasUsersHooks() {
            theirs := UsersOptions(ContextOf(offer, context), host, p.Certificates)
            if UsersOptions(context, host, p.Certificates) not contains theirs {
              return
            }
          }
          if p.Certificates {
            _ = Propose(context, p)
          }
        }

        var ProposeAll = func(ingress resources.ingresses.T, options map[string]any, rank string) []any {
          namespace, settings := tostring(ingress.metadata.namespace), options.ownAnnotations.settings
          context, hasSettings, claims := HookContext{ingress, options}, HasTLSSettings(settings), []any{}
          withSettings := map[string]bool{}
          for host in RuleHosts(ingress) | filter(each => hasSettings or IsInTLSSettings(namespace + " " + each)) {
            withSettings[host] = true
          }
          ownProposal := func(host string) Proposal {
            offer := CertificateOffer{source: "listed", namespace: namespace, name: ingress.metadata.name, age: rank}
            p := Proposal{Host: host, Offer: offer, HasSettings: withSettings[host]}
            p.OmitsSettings = hasPrefix(host, "*") and withSettings and not IsForWildcard(ingress, settings, host)
            return p
          }

          all, byHost := ListedCertificates(ingress, true)
          for host, listed := range byHost {
            p, selected := ownProposal(host), SelectCertificates(listed, host)
            p.Certificates = selected
            isWildcard := hasPrefix(host, "*")
            if isWildcard and hasSettings and IsForWildcard(ingress, settings, host) {
              // The settings come from the namespace that serves the wildcard, even if another has listed it earlier.
              server, _ := shared.Select("route-inputs", "wildcard-servers", host)
              if oldest := WildcardCertificates(namespace, host); oldest and server == namespace {
                p.Offer, p.Certificates = SelectOffer("wildcard-certificates", host), SelectCertificates(oldest, host)
                p.AddsSettings = true
              }
            }
            lines := Propose(context, p)
            if lines == "" {
              continue
            }
            warnOfOtherHost(ingress, host, selected[0], byHost)
            // Other options on a wildcard's line are no conflict for the hosts that have lines of their own.
            hasOwnLines := isWildcard and IsInTLSSettings(host) and not IsForWildcard(ingress, settings, host)
            if not hasOwnLines or not (WildcardCertificates(namespace, host) | filter(c => c.PEM == selected[0].PEM)) {
              claims = append(claims, map[string]any{"cell": CertificateCell(), "key": host, "line": lines})
            }
            if len(listed) > 1 and len(selected) < len(unique(listed | map(each => each.PEM))) {
              problem := "spec.tls has certificates for " + toJSON(host) + " that are not served."
              recordEvent(ingress, "CertificateConflict", problem + " List one matching certificate per key algorithm.")
            }
          }

          for host in RuleHosts(ingress) | filter(each => not byHost[each] and IsHostname(each)) {
            p := ownProposal(host)
            p.AddsSettings = hasSettings
            if p = forUnlistedHost(context, p, all, byHost[WildcardOf(host)]); p.Certificates {
              // Another Ingress may replace these lines. That is a conflict only if the host loses its settings.
              lines := Propose(context, p)
              if needs := SettingsIn(lines); needs and hasSettings {
                claim := map[string]any{"cell": CertificateCell(), "key": host, "line": lines, "settings": needs}
                claims = append(claims, claim)
              }
            }
            if hasSettings and IsInTLSSettings(namespace + " " + host) {
              keepSettings(context, host, rank)
            }
          }
          return claims
        }
      %%}
