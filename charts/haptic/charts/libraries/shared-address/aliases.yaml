# An Ingress keeps the hosts of its host-alias-regex against younger wildcard routes without a guard.
#   shared-aliases.map  .DOMAIN|NUMBER  NAMESPACE:CONDITION, numbered from 0 for each key of shared-wildcards.map
templateSnippets:
  # Publishes an IngressClaim for the expression, with the `condition` that matches its hosts.
  # Inherits: published
  ingress-announce-520-shared-aliases:
    template: |
      {%- import "util-stored-text" for StoreText -%}
      {%- import "util-route-candidates" for UnclaimedHostCondition -%}
      {%- import "util-shared-claims" for CreationTime, HandedOverHosts, IngressKey -%}
      {%%-
        ingress, route := published.Ingress, published.Route
        if route.HostPattern {
          condition := StoreText(UnclaimedHostCondition(route.HostPattern), 7000)
          shared.Publish("shared-aliases", IngressKey(ingress) + " " + condition, map[string]any{
            "namespace": ingress.metadata.namespace, "host": "", "since": CreationTime(ingress),
            "handedOver": HandedOverHosts(ingress), "condition": condition,
          })
        }
      -%%}

  util-shared-aliases:
    template: |
      {%- import "util-gateway-hostnames" for CoveringHostnames, HostKey -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-record" for HasConsent, HostRecord -%}
      {%- import "util-shared-types" -%}
      {%%
        // A route that does not work may be missing its guard.
        var mayHaveGuard = func(hostname string) bool {
          routes := AttachedRoutes(hostname)
          guards := routes | flat_map(route => shared.SelectValues("routes", "shared-guards/" + route.key))
          return guards or DetachedRoutes(hostname) or shared.SelectValues("routes", "shared-faults/" + hostname)
        }

        // The Ingress loses its aliases to an older route, and to one to which it has handed the hostname over.
        var keepsAlias = func(ingress IngressClaim, hostname string) bool {
          routes := AttachedRoutes(hostname)
          hasOlderRoute := hostname != "" and routes and FirstRoute(hostname).since < ingress.since
          isHandedOver := routes and HasConsent(ingress, hostname, routes)
          return not hasOlderRoute and not isHandedOver
        }

        // Writes the aliases that are exceptions from a Gateway's wildcard.
        // The routes of wider wildcards count too, because they get this one's hosts on other listeners.
        var PublishAliases = func(wildcard string, record HostRecord) {
          hostnames, number := CoveringHostnames(wildcard), 0
          aliases := shared.SelectValues("routes", "shared-aliases")
          if not aliases or hostnames | filter(each => mayHaveGuard(each)) {
            return
          }
          for _, alias := range aliases {
            isReserved := extraContext.reserveHosts and record.Namespaces not contains tostring(alias.namespace)
            if not isReserved and not (hostnames | reject(each => keepsAlias(alias, each))) {
              key := HostKey(wildcard, tostring(number))
              MapEntry("shared-aliases.map", key, alias.namespace + ":" + alias.condition, key)
              number++
            }
          }
        }
      %%}

  global-settings-512-shared-aliases:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        const name = "shared-aliases.map"
        planRegistry.MapFields(name, map[string]any{"plain": true})
        path := RegisterMap(name, incremental_ranked_text_fragment("shared-hosts", name), false)
        show LoadLua("shared-aliases.lua", render "shared-aliases.lua", path)
      -%%}
