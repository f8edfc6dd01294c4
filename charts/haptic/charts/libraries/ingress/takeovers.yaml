# Connects Ingresses to base/route/claims.yaml.
templateSnippets:
  # Inherits: published
  ingress-announce-100-claims:
    template: |
      {%- import "util-expressions" for LiteralStart -%}
      {%- import "util-publish-claim" for PublishClaim -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%%-
        path, rank, route, view := published.Path, published.Rank, published.Route, published.View
        claim := RequestClaim{host: route.Host, path: path, precedence: rank, passesThrough: view.passthrough}
        claim.isClosed = route.Closed
        switch route.Match {
        case "exact":
          claim.exactPath = path
        case "regex":
          claim.conditions, claim.path = route.Path, LiteralStart(route.Path)
        case "default":
          claim.yields, claim.precedence = true, "~" + rank
        }
        if view.conditions {
          claim.conditions += view.conditions
        }
        if not route.HostPattern and not view.isOutranked {
          steps := route.Steps
          if view.headerSteps {
            steps = replace(steps, tostring(view.headerSteps), "")
          }
          PublishClaim(published.Ingress, claim, steps, route.Flags, claim.precedence)
        }
      -%%}

  # Inherits: claim, obstacle
  claim-obstacle-500-passthrough:
    template: |
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-route-claim" for ClaimKey, RequestClaim -%}
      {%%-
        first, found := shared.Select("routes", "host-passthrough", claim.host)
        if not found or claim.server {
          return
        }
        owner := SelectHostTLS(claim.host).passthrough
        by, event := owner.namespace, "Another namespace's passthrough takes the TLS connections"
        if not owner and claim.passesThrough {
          // It does so with a route for /, or with older passthrough that is closed.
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
          object := map[string]any{
            "apiVersion": dig_string(owner, "networking.k8s.io/v1", "apiVersion"),
            "kind": dig_string(owner, "Ingress", "kind"), "metadata": metadata,
          }
          recordEvent(object, "PassthroughConflict", message)
        }
      -%%}

  util-handshake-sources:
    template: |
      {%- import "util-claim-losses" for PublishHandshake -%}
      {%- import "util-host-tls" -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-tls-offers" for OfferToProtect, SelectOffer -%}
      {%- import "util-tls-wildcards" for IsInTLSSettings, WildcardOf -%}
      {%%
        var ingressDecision = func(name string) HostTLS {
          decision, _ := shared.Select("routes", "host-tls", name)
          return decision
        }

        // On the shared address, a listener's certificate comes first.
        var servedDecision = func(name string) HostTLS {
          if templateSnippets contains "util-shared-certificates" {
            if decision, found := shared.Select("shared-hosts", "host-tls", name); found {
              return decision
            }
          }
          return ingressDecision(name)
        }

        // Publishes what other namespaces contribute to the handshake for a claim's host on the shared ports.
        var PublishHandshakeSources = func(claim RequestClaim) {
          host, namespace, wildcard := claim.host, claim.namespace, WildcardOf(claim.host)
          exact := servedDecision(host)
          own, used := exact, []HostTLS{exact}
          if not own and not claim.server {
            own = ingressDecision(wildcard)
            used = []HostTLS{own}
          }
          if not own or own.certificates.lacksECDSA {
            wider := servedDecision(wildcard)
            isPreferred, source := wider and not wider.certificates.lacksECDSA, wider.certificates.source
            if own and isPreferred and claim.server {
              _, isExcluded := shared.Select("shared-hosts", "excluded-hosts", source + " " + host)
              isPreferred = not isExcluded and (source == "listener" or not OfferToProtect(host, nil))
            } else if own and isPreferred {
              isPreferred = source != "listener" and not OfferToProtect(host, nil)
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
