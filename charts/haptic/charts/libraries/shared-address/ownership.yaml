# Decides who serves a host, from the claims on it and its record, which is the previous decision. For example:
#   an Ingress serves the host, and a route appears   the Ingress stays, and the Obstacle says why the route waits
#   then the Ingress hands the host over              the route's Gateway serves it, and the route's namespace owns it
# An incumbent is an Ingress that keeps the host until it hands it over. Age matters only for a host without an owner.
# A decision must not change when it is repeated with its own record, because writing the record starts no render.
templateSnippets:
  util-shared-decision:
    template: |
      {%- import "util-gateway-records" for Listener -%}
      {%- import "util-shared-hand-over" for FindObstacle -%}
      {%- import "util-shared-listeners" for CertificateListener -%}
      {%- import "util-shared-record" -%}
      {%- import "util-shared-types" -%}
      {%%
        type Decision struct {
          Record HostRecord
          // The Gateway whose routes serve the host or wait for it.
          Gateway string
          // Why the Ingresses keep a host that has routes.
          Obstacle string
          // The namespaces that may answer ACME challenges, and those with a displaced Ingress.
          Solvers, Displaced []any
          // The `namespace` and `name` of the Gateway's Secrets for the host.
          Certificates []any
          // IsKept: the recorded owner still has a route. IsStopped: nothing may serve the host.
          IsKept, IsStopped, HasIngresses bool
        }

        type hostClaims struct {
          Host string
          Previous HostRecord
          // Attached routes, oldest first; the broken routes that keep the host; and all routes.
          Attached, Broken, Routes []RouteClaim
          // The Ingresses that could serve the host, and the evicted ones.
          Ingresses, Evicted []IngressClaim
        }

        var namespacesOf = func(claims []any) []string {
          return toStringSlice(unique(map_extract(claims, "namespace")))
        }

        var routesOn = func(gateway string, routes []RouteClaim) []RouteClaim {
          return routes | filter(each => each.gateway == gateway)
        }

        var readClaims = func(host string) *hostClaims {
          claims := &hostClaims{Host: host, Previous: ReadRecord(host)}
          claims.Attached = AttachedRoutes(host) | sort_by([]string{"since", "key"})
          detached := DetachedRoutes(host)
          claims.Broken = detached | filter(each => each.formerGateway and not each.hasLeft)
          claims.Routes = append(append([]RouteClaim{}, claims.Attached...), detached...)
          // An Ingress wildcard serves the paths that a host's own Ingresses leave over.
          names := toStringSlice(unique([]string{host, WildcardOf(host)}))
          for ingress in names | flat_map(name => IngressClaims(name)) {
            isWithheldHere := ingress.isWithheld and ingress.host == host
            if isWithheldHere or IsEvicted(ingress, host, claims.Previous, claims.Routes) {
              claims.Evicted = append(claims.Evicted, ingress)
            } else if not ingress.isWithheld {
              claims.Ingresses = append(claims.Ingresses, ingress)
            }
          }
          // Beside evicted Ingresses, others serve the host only if one names it exactly and no evicted one has paths.
          evictedWithPaths := claims.Evicted | filter(each => each.host == host and not each.isWithheld)
          if evictedWithPaths or (claims.Evicted and map_extract(claims.Ingresses, "host") not contains host) {
            claims.Ingresses = nil
          }
          // A host without a record belongs to the Ingresses if they have served its wildcard.
          if claims.Previous.Server == "" and claims.Ingresses and ReadRecord(WildcardOf(host)).Server == "Ingress" {
            claims.Previous.Server = "Ingress"
          }
          return claims
        }

        // A route of the first recorded namespace that has one, or nil. The recorded Gateway goes before others.
        var findOwnersRoute = func(claims *hostClaims) RouteClaim {
          for namespace in claims.Previous.Namespaces {
            own := claims.Attached | filter(each => each.namespace == namespace)
            usesRecordedGateway := map_extract(own, "gateway") contains claims.Previous.Server
            if usesRecordedGateway or namespacesOf(claims.Broken) contains namespace {
              return RouteClaim{namespace: namespace, gateway: claims.Previous.Server}
            } else if own {
              return own[0]
            }
          }
          return nil
        }

        // Whether the route can have the host only if this Ingress hands it over.
        var isIncumbent = func(claims *hostClaims, ingress IngressClaim, route RouteClaim, isKept bool) bool {
          group := IngressGroup(ingress, claims.Host)
          isSameNamespace := ingress.namespace == route.namespace
          isOwner := claims.Previous.Namespaces and claims.Previous.Namespaces[0] == group
          switch {
          case claims.Host == "" or isOwner or claims.Previous.HandedOver contains group:
            return true
          case isKept:
            return isSameNamespace and (ingress.host == claims.Host or claims.Previous.Evicted contains group)
          case claims.Previous.Outranked contains group:
            return false
          }
          return claims.Previous.Server == "Ingress" or isSameNamespace or ingress.since <= route.since
        }

        // The namespaces of the Ingresses own the host, apart from those that a route has outranked.
        var giveToIngresses = func(claims *hostClaims, decision *Decision) Decision {
          outranked := decision.Record.Outranked
          owners := claims.Ingresses | reject(each => outranked contains IngressGroup(each, claims.Host))
          decision.Record.Server = "Ingress"
          decision.Record.Namespaces = namespacesOf(owners)
          decision.Solvers = map_extract(claims.Ingresses, "namespace")
          decision.Displaced = nil
          return *decision
        }

        // A stopped host keeps the certificates of its record.
        var keepCertificates = func(previous HostRecord, decision *Decision) {
          decision.Record.CertificateSource = previous.CertificateSource
          decision.Record.Secrets = previous.Secrets
          for name in previous.Secrets {
            ref := map[string]any{"namespace": NamespaceOf(previous.CertificateSource), "name": name}
            decision.Certificates = append(decision.Certificates, ref)
          }
        }

        var useCertificates = func(listener Listener, decision *Decision) {
          decision.Record.CertificateSource = listener.parent
          decision.Certificates = toSlice(listener.certificates)
          // Without the listener, nothing would check the ReferenceGrant for another namespace's Secret.
          own := listener.certificates | filter(each => each.namespace == NamespaceOf(listener.parent))
          decision.Record.Secrets = toStringSlice(map_extract(own, "name"))
        }

        // All `incumbents` have handed the host over.
        var giveToGateway = func(claims *hostClaims, decision *Decision, incumbents []IngressClaim) Decision {
          routes := routesOn(decision.Gateway, claims.Attached)
          serving := append(namespacesOf(routes), namespacesOf(claims.Broken)...)
          owners := claims.Previous.Namespaces | filter(each => serving contains each)
          if incumbents and not decision.IsKept {
            consenting := namespacesOf(routes | filter(each => each.isHandedOver))
            owners = consenting | filter(each => namespacesOf(incumbents) contains each)
          }
          decision.Record.Server, decision.Record.Namespaces = decision.Gateway, append(owners, serving...)
          decision.Record.HandedOver = incumbents | map(each => IngressGroup(each, claims.Host))
          decision.Solvers = toSlice(append(serving, namespacesOf(incumbents)...))
          decision.IsStopped = not routes
          source := claims.Previous.CertificateSource
          if decision.IsStopped {
            keepCertificates(claims.Previous, decision)
          } else if listener := CertificateListener(decision.Gateway, claims.Host, routes, source); listener {
            useCertificates(listener, decision)
          }
          decision.Solvers = append(decision.Solvers, NamespaceOf(decision.Record.CertificateSource))
          return *decision
        }

        // Why the route cannot have the host, or "". Each incumbent must consent, so that a hand-over holds while they
        // are deleted in any order.
        var findObstacle = func(claims *hostClaims, route RouteClaim, incumbents []IngressClaim, isKept bool) string {
          routes, namespaces := claims.Routes, map_extract(incumbents, "namespace")
          if not isKept {
            routes = routesOn(route.gateway, claims.Attached)
          }
          for ingress in incumbents {
            if not HasConsent(ingress, claims.Host, routes) {
              return "the namespace " + ingress.namespace + " has not handed it over"
            } else if IsReleased(ingress, claims.Host) {
              namespaces = append(namespaces, route.namespace)
            }
          }
          // A later fault must not return the host, because the Ingress with a guard may be deleted already.
          wasHandedOver := not claims.Previous.Namespaces and HasHandOver(claims.Host, route.gateway)
          if isKept or wasHandedOver or not incumbents {
            return ""
          }
          return FindObstacle(claims.Host, routes, namespaces, map_extract(incumbents, "hasTLS") contains true)
        }

        var DecideHost = func(host string) Decision {
          claims := readClaims(host)
          ownersRoute := findOwnersRoute(claims)
          decision := &Decision{
            IsKept: ownersRoute and claims.Previous.Server != "Ingress",
            HasIngresses: claims.Ingresses or claims.Evicted,
          }
          decision.Record.Evicted = claims.Evicted | map(each => IngressGroup(each, host))
          if not ownersRoute and not claims.Attached {
            if claims.Ingresses {
              return giveToIngresses(claims, decision)
            }
            decision.IsStopped = decision.HasIngresses
            return *decision
          }
          // The route that competes with the Ingresses is the owner's, or else the oldest.
          route := ownersRoute
          if not decision.IsKept {
            route = claims.Attached[0]
          }
          incumbents := []IngressClaim{}
          for ingress in claims.Ingresses {
            if isIncumbent(claims, ingress, route, decision.IsKept) {
              incumbents = append(incumbents, ingress)
            } else if ingress.host != host {
              decision.Record.Outranked = append(decision.Record.Outranked, IngressGroup(ingress, host))
            } else if not HasConsent(ingress, host, routesOn(route.gateway, claims.Routes)) {
              decision.Displaced = append(decision.Displaced, ingress.namespace)
            }
          }
          // A namespace that deletes its last Ingress keeps the host with its route.
          if ownersRoute and not incumbents {
            route = ownersRoute
          }
          decision.Gateway = route.gateway
          decision.Obstacle = findObstacle(claims, route, incumbents, decision.IsKept)
          if decision.Obstacle != "" {
            return giveToIngresses(claims, decision)
          }
          return giveToGateway(claims, decision, incumbents)
        }
      %%}
