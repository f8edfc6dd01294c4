templatingSettings:
  extraContext:
    # How long Ingresses keep their address after the load balancer has lost it. DNS records follow this status.
    addressGracePeriod: 5m
    # Deny an Ingress at admission if an older one has the same host and path.
    denyDuplicateIngresses: false

templateSnippets:
  # Ingresses depend on the published addresses only, not on the rest of the Service.
  route-inputs-500-ingress-addresses:
    requires: [loadBalancerServices]
    incremental: {source: loadBalancerServices, group: route-inputs, effects: [publishValue]}
    template: |
      {%%-
        wanted := not extraContext.publishService or item.metadata.name == extraContext.publishService
        if wanted and item.metadata.namespace == extraContext.controllerNamespace {
          addresses := []string{}
          for _, each := range item.status.loadBalancer.ingress {
            addresses = append(addresses, tostring(each.ip), tostring(each.hostname))
          }
          addresses = append(addresses, toStringSlice(item.spec.externalIPs)...)
          if not addresses and dig_string(item, "", "spec", "type") != "LoadBalancer" {
            addresses = append(toStringSlice(item.spec.clusterIPs), tostring(item.spec.clusterIP))
          }
          for _, address := range addresses {
            if address != "" and address != "None" {
              shared.Publish("ingress-addresses", address, address)
            }
          }
        }
      -%%}

  util-ingress-addresses:
    template: |
      {%%
        var IngressAddresses = func() []any {
          addresses := toSlice(extraContext.statusAddresses)
          if not addresses and templateSnippets contains "routes-050-node-addresses" {
            addresses = toSlice(sort_strings(shared.SelectValues("routes", "node-addresses")))
          } else if not addresses {
            addresses = shared.SelectValues("route-inputs", "ingress-addresses")
          }
          if not addresses {
            addresses = toSlice(extraContext.fallbackAddresses)
          }
          return addresses
        }
      %%}

  ingress-conflicts:
    template: |
      {%- import "util-host-tls" -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-route" for HidesUnguarded, ReadRoute -%}
      {%%
        // What the decision for a name lacks of the Ingress's proposal, as a format for that name, or "".
        var describeTLSConflict = func(ingress resources.ingresses.T, claim any, winner string) string {
          linesOf := func(text string) string {
            return join(sort_strings(split(regexp(`!\S+ `).ReplaceAll(text, ""), "\n")), "")
          }
          provider := SelectHostTLS(claim.key).certificates
          kept := SettingsIn(winner)
          switch {
          case toStringSlice(claim.settings) | reject(each => kept contains each):
            return "Another Ingress replaces the client CA, ciphers or protocols of %q. " +
              "List this exact host in spec.tls, where the oldest Ingress wins."
          case claim.settings or linesOf(winner) == linesOf(claim.line):
            return ""
          case provider.namespace == ingress.metadata.namespace and provider.name == ingress.metadata.name:
            return "%q gets this certificate, but the client CA, ciphers and protocols of another Ingress."
          case SettingsIn(claim.line) | reject(each => kept contains each):
            return "An older TLS entry provides the certificate for %q, without your client CA, ciphers or " +
              "protocols. Remove one of the two."
          case hasPrefix(claim.key, "*") and provider.namespace != ingress.metadata.namespace:
            return "An older TLS entry already provides the certificate for %q. " +
              "Your hosts get this one if that one has expired or does not cover them."
          }
          return "An older TLS entry already provides the certificate for %q. Remove one of the two."
        }

        var ReportConflict = func(ingress resources.ingresses.T, claim any, winner string) {
          if claim.cell == CertificateCell() {
            if message := describeTLSConflict(ingress, claim, winner); message != "" {
              recordEvent(ingress, "CertificateConflict", sprintf(message, claim.key))
            }
            return
          }
          owner := "Another route"
          if route := ReadRoute(winner); route.Kind != "" {
            // A default backend is expected to yield to a rule.
            if ReadRoute(claim.line).Suffix == "default" and route.Suffix != "default" {
              return
            }
            // A dry run must not reveal the objects of other namespaces.
            if renderMode != "admission" or route.Namespace == ingress.metadata.namespace {
              owner = "The " + route.Kind + " " + route.Namespace + "/" + route.Name
            }
          }
          message := "%s already serves %s, and the oldest rule wins. Remove one of the two."
          isDuplicate := ReadRoute(winner).Kind == "ingress" and ReadRoute(claim.line).Suffix != "default"
          if isDuplicate and extraContext.denyDuplicateIngresses and renderSubject.mode == "admission" {
            fail(sprintf(message, owner, toJSON(claim.key)))
          }
          recordEvent(ingress, "RouteConflict", sprintf(message, owner, toJSON(claim.key)))
          if renderMode != "admission" and HidesUnguarded(winner, claim.line) {
            message = "%s has no access check here, unlike in the older route. " +
              "A restore can reverse their order. Remove one."
            recordEvent(ingress, "UnguardedRouteHidden", sprintf(message, toJSON(claim.key)))
          }
        }
      %%}

  status-patches-500-ingress:
    requires: [ingresses]
    incremental:
      source: ingresses
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent, statusPatch]
    template: |
      {%- import "ingress-conflicts" for ReportConflict -%}
      {%- import "util-handshake-sources" for PublishHandshakeSources -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-ingress-addresses" for IngressAddresses -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-takeovers" for CheckClaims -%}
      {%%-
        claims, served := shared.Select("routes", "ingress-claims", item.metadata.namespace + "/" + item.metadata.name)
        if not served {
          return
        }
        for _, claim := range claims {
          if winner, _ := shared.Select("routes", claim.cell, claim.key); winner != claim.line {
            ReportConflict(item, claim, winner)
          }
        }
        for claim in CheckClaims(item) | filter(each => each.host) | unique_by("host") {
          PublishHandshakeSources(claim)
        }
        // Passthrough gets a host's connections even if it wins none of its paths.
        for claim in shared.SelectValues("routes", "passthrough-claims/" + OwnerID(item.kind, item)) {
          isLost := SelectHostTLS(claim.host).passthrough.namespace != claim.namespace
          key := sprintf("%s %s", claim.namespace, claim.host)
          shared.Publish("passthroughs", key, merge(claim, map[string]any{"isTLSOnly": isLost}))
        }

        entries := []any{}
        for _, address := range IngressAddresses() {
          if IsIP(address) {
            entries = append(entries, map[string]any{"ip": address})
          } else {
            entries = append(entries, map[string]any{"hostname": address})
          }
        }
        status := map[string]any{}
        if entries {
          status["loadBalancer"] = map[string]any{"ingress": entries}
        }
        // A failed deployment keeps the address: the pods still serve, and DNS records depend on it.
        gracePeriods := map[string]any{"loadBalancer.ingress": extraContext.addressGracePeriod}
        statusPatch(item, map[string]any{"enforced": status}, nil, gracePeriods)
      -%%}
