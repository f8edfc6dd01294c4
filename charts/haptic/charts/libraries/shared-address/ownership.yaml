# A hand-over must hold while the host's Ingresses are deleted in any order. So each of them needs a consent, and no
# condition depends on which is the oldest.
templateSnippets:
  util-shared-ownership:
    template: |
      {%- import "util-certificates" for NamesCover -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%%
        type Ownership struct {
          // "Ingress", the key of a Gateway, or "" if nothing claims the host.
          Server string
          // The namespaces that may answer the host's ACME challenges.
          Namespaces []any
          // The namespaces whose Ingresses came after the Gateway's routes, and have not handed the host over.
          Displaced []any
          // Why the Ingresses keep a host that has routes.
          Obstacle string
          // Whether the Gateway serves a host that still has Ingresses.
          IsHandedOver bool
        }

        // The listener that gets a host's requests, or nil. The mode is HTTP or HTTPS.
        var ListenerFor = func(gateway string, mode string, host string) any {
          for hostname in CoveringHostnames(host) {
            key := join_key(" ", gateway, mode, hostname)
            if listener, found := shared.Select("routes", "shared-listeners", key); found {
              return listener
            }
          }
          return nil
        }

        // An Ingress wildcard serves the paths that a host's own Ingresses leave over.
        var ingressNames = func(host string) []string {
          return toStringSlice(unique([]string{host, regexp(`^[^.]+`).ReplaceAll(host, "*")}))
        }

        // A route from outside these namespaces that wins one of this route's matches, or "".
        var findRival = func(key string, namespaces []any) string {
          for _, rule := range shared.SelectValues("routes", "gateway-claims/" + key) {
            for match in toSlice(rule.claims) | flat_map(claim => toStringSlice(claim)) {
              winner, _ := shared.Select("routes", "gateway-matches", match)
              if namespaces not contains split(tostring(winner), "/")[1] {
                return tostring(winner)
              }
            }
          }
          return ""
        }

        // What the routes of these namespaces lack to replace the Ingresses, or "".
        var findObstacle = func(host string, routes []any, namespaces []any, hasTLS bool) string {
          for _, fault := range shared.SelectValues("routes", "shared-faults/" + host) {
            if namespaces contains fault.namespace {
              return tostring(fault.key) + " or its listener is not fully programmed. See its status"
            }
          }
          own := routes | filter(each => namespaces contains each.namespace)
          // New routes are younger than any that waited for the host. The Gateway's owner may have an HTTP redirect.
          trusted := append([]any{split(tostring(routes[0].gateway), "/")[1]}, namespaces...)
          for key in toStringSlice(unique(map_extract(own, "key"))) {
            if rival := findRival(key, trusted); rival != "" {
              const advice = "Remove it, or set extraContext.reserveHosts"
              return sprintf("the older %s has a match of %s. %s", rival, key, advice)
            }
          }
          attached := map_extract(own, "listener")
          if host == "" or not hasTLS {
            listeners := []string{"HTTP", "HTTPS"} | map(mode => ListenerFor(routes[0].gateway, mode, host))
            if listeners | filter(each => attached contains each.id) {
              return ""
            }
            return "a more specific listener hides its routes. Attach them to that one"
          }
          secure := ListenerFor(routes[0].gateway, "HTTPS", host)
          if attached not contains secure.id or not NamesCover(toStringSlice(secure.certificateNames), host) {
            return "it has no route on an HTTPS listener with its certificate. Add one"
          }
          return ""
        }

        var DecideOwnership = func(host string) Ownership {
          ingresses := ingressNames(host) | flat_map(name => shared.SelectValues("routes", "shared-ingresses/" + name))
          kept := Ownership{Server: "Ingress", Namespaces: map_extract(ingresses, "namespace")}
          first, hasRoutes := shared.Select("routes", "shared-first-routes", "host " + host)
          if not hasRoutes and not ingresses {
            return Ownership{}
          } else if not hasRoutes {
            return kept
          }
          routes := shared.SelectValues("routes", "shared-routes/" + host)
          routes = routes | filter(each => each.gateway == first.gateway)
          consenting := routes | filter(each => each.isHandedOver == true) | map_extract("namespace")
          owners, displaced, hasTLS := []any{}, []any{}, false
          for _, ingress := range ingresses {
            listed := toStringSlice(ingress.handedOver)
            isReleased := listed contains host or listed contains tostring(ingress.host)
            hasConsent := isReleased or consenting contains ingress.namespace
            isLate := tostring(ingress.since) > tostring(first.since) and ingress.namespace != first.namespace
            if isLate and host != "" {
              if not hasConsent and ingress.host == host {
                displaced = append(displaced, ingress.namespace)
              }
              continue
            }
            if not hasConsent {
              kept.Obstacle = "the namespace " + ingress.namespace + " has not handed it over"
              return kept
            }
            owners, hasTLS = append(owners, ingress.namespace), hasTLS or ingress.hasTLS
            if isReleased {
              owners = append(owners, first.namespace)
            }
          }
          // A later fault must not return the host, because the Ingress with a guard may be deleted already.
          _, isInEffect := shared.Select("routes", "shared-hand-overs", host + "| " + first.gateway)
          if owners and not isInEffect {
            if kept.Obstacle = findObstacle(host, routes, owners, hasTLS); kept.Obstacle != "" {
              return kept
            }
          }
          namespaces := append(map_extract(routes, "namespace"), owners...)
          return Ownership{first.gateway, namespaces, displaced, "", len(owners) > 0}
        }

        // Rules without a host own no name, so they keep nobody from a certificate.
        var MayAnswerChallenge = func(namespace string, server string, host string) bool {
          for name in CoveringHostnames(host) | reject(each => each == "") {
            ownership := DecideOwnership(name)
            if ownership.Server != "" and (name == host or ownership.Server != "Ingress") {
              return ownership.Server == server or ownership.Namespaces contains namespace
            }
          }
          return true
        }
      %%}
