# Connects Ingresses to base/route/claims.yaml.
templateSnippets:
  # Inherits ingress, route, view, rank and path from PublishRoute.
  ingress-published-100-claims:
    template: |
      {%- import "util-publish-claim" for PublishClaim -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%%-
        claim := RequestClaim{host: route.Host, path: path, precedence: rank, passesThrough: view.passthrough}
        switch route.Match {
        case "exact":
          claim.exactPath = path
        case "regex":
          claim.conditions = route.Path
          claim.path = render "ingress-literal-start" inherit_context
        case "default":
          claim.yields, claim.precedence = true, "~" + rank
        }
        if not route.HostPattern {
          PublishClaim(ingress, claim, route.Steps, route.Flags, claim.precedence)
        }
      -%%}

  ingress-literal-start:
    template: '{% import "util-expressions" for LiteralStart %}{{ LiteralStart(route.Path) }}'

  claim-obstacle-500-passthrough:
    template: |
      {%%-
        if _, found := shared.Select("routes", "host-passthrough", claim.host); found and not claim.server {
          _ = render "ingress-passthrough-obstacle" inherit_context
        }
      -%%}

  ingress-passthrough-obstacle:
    template: |
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-route-claim" for ClaimKey, RequestClaim -%}
      {%%-
        owner := SelectHostTLS(claim.host).passthrough
        by, event := owner.namespace, "Another namespace's passthrough takes the TLS connections"
        if not owner and claim.passesThrough {
          // It does so with a route for /, or with older passthrough that is closed.
          first, _ := shared.Select("routes", "host-passthrough", claim.host)
          root, _ := shared.Select("routes", "request-claims", ClaimKey(RequestClaim{host: claim.host, path: "/"}))
          by, event = tostring(first.namespace), "Another namespace's Ingress turns off passthrough"
          if first.source == "annotation" and by == claim.namespace {
            by = tostring(root.namespace)
          }
        }
        if obstacle.isHidden or by == "" or by == claim.namespace {
          return
        }
        obstacle["isTLSOnly"], obstacle["by"], obstacle["event"] = true, by, event
        hasConsent := claim.consents contains "*" or claim.consents contains owner.namespace
        if owner and not claim.yields and not hasConsent {
          metadata := map[string]any{"namespace": owner.namespace, "name": owner.name, "uid": owner.uid}
          const format = "Passthrough takes all TLS connections for %q, also those for another namespace's paths."
          message := sprintf(format, claim.host) + " Use a host of its own."
          recordEvent(merge(claim.owner, map[string]any{"metadata": metadata}), "PassthroughConflict", message)
        }
      -%%}

  # Inherits a served `claim`. Most hosts have only their own certificate, and do not pay for the imports.
  ingress-check-handshake:
    template: |
      {%%-
        exact, _ := shared.Select("routes", "host-tls", claim.host)
        _, hasWildcard := shared.Select("routes", "host-tls", "*" + claim.host[max(0, index(claim.host, ".")):])
        isOwn := exact.certificates.namespace == claim.namespace and exact.settings.namespace == claim.namespace
        if hasWildcard or exact and not isOwn or templateSnippets contains "ssl-certificates-500-shared-address" {
          _ = render "publish-handshake-sources" inherit_context
        }
      -%%}

  publish-handshake-sources:
    template: |
      {%- import "util-handshake-sources" for PublishHandshakeSources -%}
      {%- PublishHandshakeSources(claim) -%}

  util-handshake-sources:
    template: |
      {%- import "util-claim-losses" for PublishHandshake -%}
      {%- import "util-host-tls" -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-tls-offers" for OfferToProtect, SelectOffer -%}
      {%- import "util-tls-wildcards" for IsInTLSSettings, WildcardOf -%}
      {%%
        // The group shared-hosts has the certificates of listeners.
        var firstDecision = func(name string, groups ...string) HostTLS {
          for group in groups {
            if decision, found := shared.Select(group, "host-tls", name); found {
              return decision
            }
          }
          return nil
        }

        // Publishes what other namespaces contribute to the handshake for a claim's host on the shared ports.
        var PublishHandshakeSources = func(claim RequestClaim) {
          host, namespace, wildcard := claim.host, claim.namespace, WildcardOf(claim.host)
          exact := firstDecision(host, "shared-hosts", "routes")
          own, used := exact, []HostTLS{exact}
          if not own and not claim.server {
            own = firstDecision(wildcard, "routes")
            used = []HostTLS{own}
          }
          if not own or own.certificates.lacksECDSA {
            wider := firstDecision(wildcard, "shared-hosts", "routes")
            isPreferred := wider and not wider.certificates.lacksECDSA
            if own and isPreferred and claim.server {
              _, isExcluded := shared.Select("shared-hosts", "excluded-hosts", wider.certificates.source + " " + host)
              isPreferred = not isExcluded and (wider.certificates.source == "listener" or not OfferToProtect(host))
            } else if own and isPreferred {
              isPreferred = wider.certificates.source != "listener" and not OfferToProtect(host)
            }
            if not own or isPreferred {
              used = append(used, wider)
            }
          }
          parts := []string{}
          for decision in used | filter(each => each) {
            secrets := split(decision.certificates.value, "+") | reject(id => hasPrefix(id, namespace + "/"))
            parts = append(parts, secrets...)
            if decision.settings.namespace != namespace and decision.settings.value != "" {
              parts = append(parts, decision.settings.value)
            }
          }
          replacesOwn := false
          if exact and not claim.server {
            isBorrowed := []string{"wildcard", "default"} contains exact.certificates.source
            if exact.certificates.namespace != namespace and not isBorrowed and host != wildcard {
              replacesOwn = SelectOffer("tls-valid", host).namespace == namespace
            }
            if exact.settings.namespace != namespace and IsInTLSSettings(namespace + " " + host) {
              parts, replacesOwn = append(parts, "without its settings"), true
            }
          }
          if parts {
            PublishHandshake(claim, join(parts, " "), replacesOwn)
          }
        }
      %%}
