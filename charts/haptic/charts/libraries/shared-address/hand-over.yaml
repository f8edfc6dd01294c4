# Checks that the routes of a host can replace its Ingresses: they work, win their matches, and have its certificate.
templateSnippets:
  util-shared-hand-over:
    template: |
      {%- import "util-certificates" for NamesCover -%}
      {%- import "util-gateway-records" for Listener -%}
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-shared-listeners" for ListenersFor -%}
      {%- import "util-shared-record" for NamespaceOf, WildcardOf -%}
      {%- import "util-shared-types" -%}
      {%%
        var hasIngressCertificate = func(name string) bool {
          _, found := shared.Select("routes", CertificateCell(), name)
          return found
        }

        // A route from outside these namespaces that wins one of this route's matches, or "".
        var findRival = func(key string, namespaces []any) string {
          for _, rule := range shared.SelectValues("routes", "gateway-claims/" + key) {
            for match in toSlice(rule.claims) | flat_map(claim => toStringSlice(claim)) {
              winner, _ := shared.Select("routes", "gateway-matches", match)
              if namespaces not contains NamespaceOf(tostring(winner)) {
                return tostring(winner)
              }
            }
          }
          return ""
        }

        // What the routes of these namespaces lack to replace the Ingresses, or "".
        var FindObstacle = func(host string, routes []RouteClaim, namespaces []any, hasTLS bool) string {
          for _, fault := range shared.SelectValues("routes", "shared-faults/" + host) {
            if namespaces contains fault.namespace {
              return tostring(fault.key) + " or its listener is not fully programmed. See its status"
            }
          }
          gateway := routes[0].gateway
          own := routes | filter(each => namespaces contains each.namespace)
          // New routes are younger than any that waited for the host. The Gateway's owner may have an HTTP redirect.
          trusted := append([]any{NamespaceOf(gateway)}, namespaces...)
          for key in toStringSlice(unique(map_extract(own, "key"))) {
            if rival := findRival(key, trusted); rival != "" {
              const advice = "Remove it, or set extraContext.reserveHosts"
              return sprintf("the older %s has a match of %s. %s", rival, key, advice)
            }
          }
          usedListeners := map_extract(own, "listener")
          needsHTTPS := host != "" and
            (hasTLS or hasIngressCertificate(host) or hasIngressCertificate(WildcardOf(host)))
          if not needsHTTPS {
            listeners := []string{"HTTP", "HTTPS"} | map(mode => ListenersFor(gateway, mode, host)[0])
            if listeners | filter(each => usedListeners contains each.id) {
              return ""
            }
            return "a more specific listener hides its routes. Attach them to that one"
          }
          secure := ListenersFor(gateway, "HTTPS", host)[0]
          if usedListeners not contains secure.id or not NamesCover(secure.certificateNames, host) {
            return "it has no route on an HTTPS listener with its certificate. Add one"
          }
          return ""
        }
      %%}
