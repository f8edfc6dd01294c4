# Writes the load balancer's addresses into the status of each Ingress.
templatingSettings:
  extraContext:
    # How long Ingresses keep their address after the load balancer has lost it. DNS records follow this status.
    addressGracePeriod: 5m

templateSnippets:
  # Publishes the addresses of the load balancer Service, so that Ingresses do not depend on the rest of it.
  route-inputs-500-ingress-addresses:
    requires: [loadBalancerServices]
    incremental: {source: loadBalancerServices, group: route-inputs, effects: [publishValue]}
    template: |
      {%%-
        isNamed := not extraContext.publishService or item.metadata.name == extraContext.publishService
        if not isNamed or item.metadata.namespace != extraContext.controllerNamespace {
          return
        }
        addresses := []string{}
        for entry in item.status.loadBalancer.ingress {
          addresses = append(addresses, tostring(entry.ip), tostring(entry.hostname))
        }
        addresses = append(addresses, toStringSlice(item.spec.externalIPs)...)
        if not addresses and dig_string(item, "", "spec", "type") != "LoadBalancer" {
          addresses = append(toStringSlice(item.spec.clusterIPs), tostring(item.spec.clusterIP))
        }
        for address in addresses {
          if address != "" and address != "None" {
            shared.Publish("ingress-addresses", address, address)
          }
        }
      -%%}

  util-ingress-addresses:
    template: |
      {%%
        // The configured addresses, or else those of the nodes or the load balancer, or else the fallback.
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

  # Runs once all routes are known. It reports what the Ingress has lost to others, and sets its address.
  status-patches-500-ingress:
    requires: [ingresses]
    incremental:
      source: ingresses
      group: takeovers
      consumes: [route-inputs, routes, shared-hosts]
      effects: [publishValue, recordEvent, statusPatch]
    template: |
      {%- import "ingress-conflicts" for ReportConflict -%}
      {%- import "util-entry-claim" for EntryClaim -%}
      {%- import "util-handshake-sources" for PublishHandshakeSources -%}
      {%- import "util-host-tls" for HostTLS -%}
      {%- import "util-host-tls-cells" for SelectHostTLS -%}
      {%- import "util-ingress-addresses" for IngressAddresses -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-route-claim" for RequestClaim -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-takeovers" for CheckClaims -%}
      {%%-
        id := item.metadata.namespace + "/" + item.metadata.name
        published, isServed := shared.Select("routes", "ingress-claims", id)
        if not isServed {
          return
        }
        var claims []EntryClaim = published
        for claim in claims {
          if winner, _ := shared.Select("routes", claim.cell, claim.key); winner != claim.line {
            ReportConflict(item, claim, winner)
          }
        }

        // The webhook compares these values to find takeovers.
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
        for address in IngressAddresses() {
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
