# Implements extraContext.reserveHosts for Ingresses.
templateSnippets:
  route-inputs-510-ingress-reservations:
    requires: [ingresses, ingressClasses]
    incremental:
      bindingsTemplate: '{ {% if extraContext.reserveHosts %}"ingresses": {}{% end %} }'
      group: route-inputs
      effects: [publishValue]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-reserve-hosts" for HostClaim, ReserveHosts -%}
      {%%-
        var ingress any = item
        if IsOurs(ingress) {
          hosts := toSlice(ingress.spec.tls) | flat_map(entry => toSlice(entry.hosts))
          claims, age := []HostClaim{}, AgeRank(ingress)
          for host in append(hosts, map_extract(toSlice(ingress.spec.rules), "host")...) {
            claims = append(claims, HostClaim{scope: "ingress", host: tostring(host), age: age, isShared: true})
          }
          ReserveHosts(ingress.metadata.namespace, claims)
        }
      -%%}

  ingress-reservations:
    template: |
      {%- import "util-host-reservation" for IsReservedForOthers -%}
      {%%
        var IsReserved = func(ingress resources.ingresses.T, host string) bool {
          verdict := map[string]any{}
          _ = render_glob "ingress-reserved-*" inherit_context
          if not isNil(verdict.isReserved) {
            return verdict.isReserved == true
          }
          if not extraContext.reserveHosts or host == "" {
            return false
          }
          own, _ := shared.Select("route-inputs", "host-reservations", "ingress " + host)
          wildcard := regexp(`^[^.]+`).ReplaceAll(host, "*")
          covering, _ := shared.Select("route-inputs", "host-reservations", "ingress " + wildcard)
          return IsReservedForOthers(ingress, host, []any{own, covering})
        }
      %%}
