# With extraContext.reserveHosts, a host belongs to the namespace of the oldest Ingress that names it.
templateSnippets:
  # Asks for a reservation of each host in spec.tls and spec.rules.
  route-inputs-510-ingress-reservations:
    requires: [ingresses, ingressClasses]
    incremental:
      bindingsTemplate: '{ {% if extraContext.reserveHosts %}"ingresses": {}{% end %} }'
      group: route-inputs
      effects: [publishValue]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-reserve-hosts" for HostClaim, ReserveHosts -%}
      {%%-
        var ingress IngressObject = item
        if not IsOurs(ingress) {
          return
        }
        tlsHosts := ingress.spec.tls | flat_map(entry => toSlice(entry.hosts))
        ruleHosts := map_extract(toSlice(ingress.spec.rules), "host")
        claims, age := []HostClaim{}, AgeRank(ingress)
        for host in append(tlsHosts, ruleHosts...) {
          claims = append(claims, HostClaim{scope: "ingress", host: tostring(host), age: age, isShared: true})
        }
        ReserveHosts(ingress.metadata.namespace, claims)
      -%%}

  ingress-reservations:
    template: |
      {%- import "util-host-reservation" for IsReservedForOthers -%}
      {%%
        // Whether the host belongs to others. If so, the Ingress gets an Event, or the webhook denies it.
        var IsReserved = func(ingress resources.ingresses.T, host string) bool {
          // A hook decides by setting verdict.isReserved.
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
