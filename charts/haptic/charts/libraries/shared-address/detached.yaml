# Finds the routes that have lost the listeners of a recorded host, before the Ingresses publish their paths. A route
# whose listener is deleted is Broken, and keeps the host. It loses the host if allowedRoutes excludes it (Evicted), or
# if it names a Gateway with another address (Moved). The cells of the group "route-inputs":
#   shared-detached/OBJECT  the route's claims on such hosts
#   shared-successors/HOST  all routes of a host that was handed over
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-shared-standing:
    template: |
      {%- import "util-gateway" for AllowsNamespace, Group, ReadReference, ReferenceKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-hostnames" for Covers -%}
      {%- import "util-gateway-listener-index" for SelectListeners -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-shared-record" for NamespaceOf -%}
      {%- import "util-shared-types" -%}
      {%%
        // Whether the listener's allowedRoutes admit the route.
        var allows = func(listener Listener, route KubeObject) bool {
          own := NamespaceOf(listener.parent)
          isListed := AllowsNamespace(listener.namespaces, "Same", own, route.metadata.namespace)
          return isListed and (not listener.kinds or listener.kinds contains route.kind)
        }

        // The route's state on the host, for one of its parentRefs.
        var stateOnParent = func(route RouteObject, ref ParentRef, host string, gateway string) string {
          target := ReadReference(route, ref, Group, "Gateway")
          parent, isOurs := SelectListeners(ReferenceKey(target), ref, []string{host})
          namesHost := route.spec.hostnames contains host
          own := parent.listeners | filter(each => each.hostname == host and fallback(ref.port, each.port) == each.port)
          // The route had the host from a listener, and none has it now. Only all listeners tell Moved from Broken.
          if not namesHost and not own {
            parent, isOurs = SelectParent(ReferenceKey(target))
          }
          if not isOurs or target.Group != Group {
            isGateway := target.Kind == "Gateway" and resources.gateways.GetSingle(target.Namespace, target.Name)
            if target.Kind == "Service" or (isGateway and ReferenceKey(target) != gateway) {
              return Moved
            }
            return Broken
          }
          // Narrow the listeners down: those that the reference selects, that have the host, and that allow the route.
          selected := parent.listeners | filter(each => fallback(ref.sectionName, each.name) == each.name)
          selected = selected | filter(each => fallback(ref.port, each.port) == each.port)
          matching := selected | filter(each => each.hostname == host or (namesHost and Covers(each.hostname, host)))
          allowing := matching | filter(each => allows(each, route))
          hasOtherHosts := selected and not matching and not namesHost
          isParentRefused := parent.rejected or parent.gateway.rejected.reason == "NotAllowed"
          switch {
          case not parent.gateway.isShared or hasOtherHosts:
            return Moved
          case isParentRefused or (matching and not allowing):
            return Evicted
          case parent.gateway.rejected or not (allowing | filter(each => not each.rejected)):
            return Broken
          }
          return Attached
        }

        // A route cannot escape its eviction by naming a parent that does not exist.
        var isStillAllowed = func(route RouteObject, gateway string) bool {
          namespace := NamespaceOf(gateway)
          parent, isOurs := SelectParent(gateway)
          if not isOurs or parent.gateway.rejected.reason == "NotAllowed" {
            return toStringSlice(extraContext.sharedAddress.namespaces) contains namespace
          }
          var gatewayObject any = resources.gateways.GetSingle(namespace, split(gateway, "/")[2])
          for ref in route.spec.parentRefs | filter(each => each.kind == "ListenerSet") {
            setNamespace := fallback(ref.namespace, route.metadata.namespace)
            if AllowsNamespace(gatewayObject.spec.allowedListeners.namespaces, "None", namespace, setNamespace) {
              return true
            }
          }
          return len(parent.listeners | filter(each => allows(each, route))) > 0
        }

        // The route's state on the host, over all its parents. `gateway` served the host last.
        var Standing = func(route RouteObject, host string, gateway string) string {
          states := route.spec.parentRefs | map(ref => stateOnParent(route, ref, host, gateway))
          switch {
          case states contains Attached:
            return Attached
          case states contains Evicted or not isStillAllowed(route, gateway):
            return Evicted
          case states contains Broken or not states:
            return Broken
          }
          return Moved
        }
      %%}

  util-shared-detached-claims:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-hostnames" for Covers, IsWildcard -%}
      {%- import "util-gateway-records" for RouteObject -%}
      {%- import "util-host-reservation" for ReserveHost -%}
      {%- import "util-shared-claims" for HandedOverHosts -%}
      {%- import "util-shared-record" for HostRecord, NeedsClaim, ReadListenerHosts, ReadRecord, ServesRoutesOf -%}
      {%- import "util-shared-standing" for Standing -%}
      {%- import "util-shared-types" -%}
      {%%
        // The route's own hostnames, and those that it last had from listeners and still covers. "" covers all.
        var possibleHosts = func(route RouteObject) []string {
          hosts := append([]string{}, toStringSlice(route.spec.hostnames)...)
          wildcards := hosts | filter(each => IsWildcard(each))
          if not hosts {
            wildcards = []string{""}
          }
          for wildcard in wildcards {
            covered := ReadListenerHosts(ObjectKey(route)) | filter(each => Covers(wildcard, each))
            hosts = append(hosts, covered...)
          }
          return hosts
        }

        var publishClaim = func(route RouteObject, host string, record HostRecord) {
          key, namespace := ObjectKey(route), tostring(route.metadata.namespace)
          state := Standing(route, host, record.Server)
          claim := RouteClaim{
            key: key, namespace: namespace, host: host, isHandedOver: HandedOverHosts(route) contains host,
            hasLeft: state == Evicted or state == Moved,
          }
          if state != Attached {
            if ServesRoutesOf(record, namespace) {
              claim.formerGateway = record.Server
              if state == Broken and extraContext.reserveHosts {
                ReserveHost("broken", host, namespace, "0")
              }
            }
            shared.Publish("shared-detached/" + key, "host " + host, claim)
          }
          if record.HandedOver or record.Evicted {
            shared.Publish("shared-successors/" + host, key, claim)
          }
        }

        // Publishes a claim for each of the route's hosts whose record depends on it.
        var PublishDetachedClaims = func(route RouteObject) {
          for host in possibleHosts(route) {
            record := ReadRecord(host)
            if NeedsClaim(record, route.metadata.namespace) and not IsSolverRoute(route) {
              publishClaim(route, host, record)
            }
          }
        }
      %%}

  route-inputs-650-shared-http-routes:
    requires: [httpRoutes]
    incremental:
      source: httpRoutes
      group: route-inputs
      consumes: [gateway-parents]
      effects: [publishValue]
      runsWhenRejected: true
    template: &find |
      {%- import "util-shared-detached-claims" for PublishDetachedClaims -%}
      {%- PublishDetachedClaims(item) -%}

  route-inputs-651-shared-grpc-routes:
    requires: [grpcRoutes]
    incremental:
      source: grpcRoutes
      group: route-inputs
      consumes: [gateway-parents]
      effects: [publishValue]
      runsWhenRejected: true
    template: *find
