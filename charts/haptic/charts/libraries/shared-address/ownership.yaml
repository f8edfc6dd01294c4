# Decides who serves a host, from the claims on it and its record, which is the previous decision. For example:
#   an Ingress serves the host, and a route appears   the Ingress stays, and the Obstacle says why the route waits
#   then the Ingress hands the host over              the route's Gateway serves it, and the route's namespace owns it
# An incumbent is an Ingress that keeps the host until it hands it over. Age matters only for a host without an owner.
# A decision must not change when it is repeated with its own record, because writing the record starts no render.
templateSnippets:
  util-shared-decision:
    template: |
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

        var readClaims = func(host string) *hostClaims {
          c := &hostClaims{Host: host, Previous: ReadRecord(host)}
          c.Attached = AttachedRoutes(host) | sort_by([]string{"since", "key"})
          detached := DetachedRoutes(host)
          c.Broken = detached | filter(each => each.formerGateway and not each.hasLeft)
          c.Routes = append(append([]RouteClaim{}, c.Attached...), detached...)
          // An Ingress wildcard serves the paths that a host's own Ingresses leave over.
          names := toStringSlice(unique([]string{host, WildcardOf(host)}))
          for ingress in names | flat_map(name => IngressClaims(name)) {
            if (ingress.isWithheld and ingress.host == host) or IsEvicted(ingress, host, c.Previous, c.Routes) {
              c.Evicted = append(c.Evicted, ingress)
            } else if not ingress.isWithheld {
              c.Ingresses = append(c.Ingresses, ingress)
            }
          }
          // Beside evicted Ingresses, others serve the host only if one names it exactly and no evicted one has paths.
          evictedWithPaths := c.Evicted | filter(each => each.host == host and not each.isWithheld)
          if evictedWithPaths or (c.Evicted and map_extract(c.Ingresses, "host") not contains host) {
            c.Ingresses = nil
          }
          // A host without a record belongs to the Ingresses if they have served its wildcard.
          if c.Previous.Server == "" and c.Ingresses and ReadRecord(WildcardOf(host)).Server == "Ingress" {
            c.Previous.Server = "Ingress"
          }
          return c
        }

        // A route of the first recorded namespace that has one, or nil. The recorded Gateway goes before others.
        var findOwnersRoute = func(c *hostClaims) RouteClaim {
          for namespace in c.Previous.Namespaces {
            own := c.Attached | filter(each => each.namespace == namespace)
            if map_extract(own, "gateway") contains c.Previous.Server or namespacesOf(c.Broken) contains namespace {
              return RouteClaim{namespace: namespace, gateway: c.Previous.Server}
            } else if own {
              return own[0]
            }
          }
          return nil
        }

        // Whether the route can have the host only if this Ingress hands it over.
        var isIncumbent = func(c *hostClaims, ingress IngressClaim, route RouteClaim, isKept bool) bool {
          group := IngressGroup(ingress, c.Host)
          isSameNamespace := ingress.namespace == route.namespace
          isOwner := c.Previous.Namespaces and c.Previous.Namespaces[0] == group
          switch {
          case c.Host == "" or isOwner or c.Previous.HandedOver contains group:
            return true
          case isKept:
            return isSameNamespace and (ingress.host == c.Host or c.Previous.Evicted contains group)
          case c.Previous.Outranked contains group:
            return false
          }
          return c.Previous.Server == "Ingress" or isSameNamespace or ingress.since <= route.since
        }

        var giveToIngresses = func(c *hostClaims, d Decision) Decision {
          owners := c.Ingresses | reject(each => d.Record.Outranked contains IngressGroup(each, c.Host))
          d.Record.Server, d.Record.Namespaces = "Ingress", namespacesOf(owners)
          d.Solvers, d.Displaced = map_extract(c.Ingresses, "namespace"), nil
          return d
        }

        // A stopped host keeps its recorded certificates. Any other gets those of its HTTPS listener.
        var withCertificates = func(c *hostClaims, d Decision, routes []RouteClaim) Decision {
          if d.IsStopped {
            d.Record.CertificateSource, d.Record.Secrets = c.Previous.CertificateSource, c.Previous.Secrets
            for name in d.Record.Secrets {
              ref := map[string]any{"namespace": NamespaceOf(d.Record.CertificateSource), "name": name}
              d.Certificates = append(d.Certificates, ref)
            }
          } else if listener := CertificateListener(d.Gateway, c.Host, routes, c.Previous.CertificateSource); listener {
            d.Record.CertificateSource = listener.parent
            d.Certificates = toSlice(listener.certificates)
            // Without the listener, nothing would check the ReferenceGrant for another namespace's Secret.
            own := d.Certificates | filter(each => each.namespace == NamespaceOf(listener.parent))
            d.Record.Secrets = toStringSlice(map_extract(own, "name"))
          }
          d.Solvers = append(d.Solvers, NamespaceOf(d.Record.CertificateSource))
          return d
        }

        // All `incumbents` have handed the host over.
        var giveToGateway = func(c *hostClaims, d Decision, incumbents []IngressClaim) Decision {
          routes := c.Attached | filter(each => each.gateway == d.Gateway)
          serving := append(namespacesOf(routes), namespacesOf(c.Broken)...)
          owners := c.Previous.Namespaces | filter(each => serving contains each)
          if incumbents and not d.IsKept {
            consenting := namespacesOf(routes | filter(each => each.isHandedOver))
            owners = consenting | filter(each => namespacesOf(incumbents) contains each)
          }
          d.Record.Server, d.Record.Namespaces = d.Gateway, append(owners, serving...)
          d.Record.HandedOver = incumbents | map(each => IngressGroup(each, c.Host))
          d.Solvers = toSlice(append(serving, namespacesOf(incumbents)...))
          d.IsStopped = not routes
          return withCertificates(c, d, routes)
        }

        // Why the route cannot have the host, or "". Each incumbent must consent, so that a hand-over holds while they
        // are deleted in any order.
        var findObstacle = func(c *hostClaims, route RouteClaim, incumbents []IngressClaim, isKept bool) string {
          routes, namespaces := c.Routes, map_extract(incumbents, "namespace")
          if not isKept {
            routes = c.Attached | filter(each => each.gateway == route.gateway)
          }
          for ingress in incumbents {
            if not HasConsent(ingress, c.Host, routes) {
              return "the namespace " + ingress.namespace + " has not handed it over"
            } else if IsReleased(ingress, c.Host) {
              namespaces = append(namespaces, route.namespace)
            }
          }
          // A later fault must not return the host, because the Ingress with a guard may be deleted already.
          wasHandedOver := not c.Previous.Namespaces and HasHandOver(c.Host, route.gateway)
          if isKept or wasHandedOver or not incumbents {
            return ""
          }
          return FindObstacle(c.Host, routes, namespaces, map_extract(incumbents, "hasTLS") contains true)
        }

        var DecideHost = func(host string) Decision {
          c := readClaims(host)
          ownersRoute := findOwnersRoute(c)
          d := Decision{IsKept: ownersRoute and c.Previous.Server != "Ingress", HasIngresses: c.Ingresses or c.Evicted}
          d.Record.Evicted = c.Evicted | map(each => IngressGroup(each, host))
          if not ownersRoute and not c.Attached {
            if c.Ingresses {
              return giveToIngresses(c, d)
            }
            d.IsStopped = d.HasIngresses
            return d
          }
          // The route that competes with the Ingresses is the owner's, or else the oldest.
          route := ownersRoute
          if not d.IsKept {
            route = c.Attached[0]
          }
          incumbents := []IngressClaim{}
          for ingress in c.Ingresses {
            if isIncumbent(c, ingress, route, d.IsKept) {
              incumbents = append(incumbents, ingress)
            } else if ingress.host != host {
              d.Record.Outranked = append(d.Record.Outranked, IngressGroup(ingress, host))
            } else if not HasConsent(ingress, host, c.Routes | filter(each => each.gateway == route.gateway)) {
              d.Displaced = append(d.Displaced, ingress.namespace)
            }
          }
          // A namespace that deletes its last Ingress keeps the host with its route.
          if ownersRoute and not incumbents {
            route = ownersRoute
          }
          d.Gateway = route.gateway
          d.Obstacle = findObstacle(c, route, incumbents, d.IsKept)
          if d.Obstacle != "" {
            return giveToIngresses(c, d)
          }
          return giveToGateway(c, d, incumbents)
        }
      %%}

  util-shared-challenges:
    template: |
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%- import "util-shared-types" -%}
      {%%
        // Whether an Ingress of the namespace that lists the host in spec.tls is as old as the wildcard's routes.
        var hasOlderName = func(namespace string, host string, wildcard string) bool {
          since, isListed := shared.Select("routes", "shared-names", join_key(" ", namespace, host))
          return isListed and tostring(since) <= FirstRoute(wildcard).since
        }

        // Whether the namespace may answer an ACME challenge through `server`. The owner of the host decides, or else
        // that of the nearest wildcard on a Gateway. Rules without a host own no name, so they do not count.
        var MayAnswerChallenge = func(namespace string, server string, host string) bool {
          for name in CoveringHostnames(host) | reject(each => each == "") {
            d := DecideHost(name)
            if d.Record.Server == "" or (name != host and d.Record.Server == "Ingress") {
              continue
            } else if d.Record.Server == server or d.Solvers contains namespace {
              return true
            } else if name == host or server != "Ingress" or not hasOlderName(namespace, host, name) {
              return false
            }
          }
          return true
        }
      %%}
