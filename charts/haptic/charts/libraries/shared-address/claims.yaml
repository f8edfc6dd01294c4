# Publishes which hosts each Ingress and route claims, so that ownership.yaml can decide who serves them. For example,
# the Ingress shop/web with a path on a.test adds an IngressClaim (types.yaml) to the cell shared-ingresses/a.test,
# and "a.test" to shared-hosts/Ingress/shop/web. These are the cells of the group "routes":
#   shared-ingresses/HOST         an IngressClaim for each Ingress
#   shared-routes/HOST            a RouteClaim for each route and listener
#   shared-detached-routes/HOST   a RouteClaim for each route that has lost its listener
#   shared-first-routes           by "host HOST", the oldest attached route's claim, or else a detached route's
#   shared-faults/HOST            the routes that name the host and do not work
#   shared-hosts/OBJECT           the object's hosts. OBJECT is KIND/NAMESPACE/NAME
#   shared-detached-hosts/OBJECT  the hosts that a route claims without a listener
#   shared-stopped/OBJECT         the hosts whose routes a Gateway or ListenerSet cannot serve
#   shared-challenges/OBJECT      the object's ACME challenges, which claim no host
#   shared-attachments            by "ROUTE GATEWAY HOST", true for each attached route
#   shared-names                  by "NAMESPACE HOST", the age of a challenged host in spec.tls (reservations.yaml)
templateSnippets:
  util-shared-claims:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%%
        const HandOverAnnotation = "gateway.haproxy-haptic.org/hand-over"

        // The hosts in the annotation. Its * stands for the rules without a host, and becomes "".
        var HandedOverHosts = func(object KubeObject) []string {
          text := object | dig_string("", "metadata", "annotations", HandOverAnnotation)
          if text == "" {
            return []string{}
          }
          return regexp(`[^,\s]+`).FindAll(toLower(text), -1) | map(host => regexp(`^\*$`).ReplaceAll(host, ""))
        }

        // An object that is not stored yet counts as the youngest.
        var CreationTime = func(object KubeObject) string {
          return object | dig_string("9999", "metadata", "creationTimestamp")
        }

        var IngressKey = func(ingress KubeObject) string {
          return ingress.kind + "/" + ingress.metadata.namespace + "/" + ingress.metadata.name
        }

        // `server` is "Ingress" or the key of a Gateway.
        var ClaimChallenge = func(key string, server string, host string, path string) {
          challenge := map[string]any{"server": server, "host": host, "path": path}
          shared.Publish("shared-challenges/" + key, join_key(" ", server, host, path), challenge)
        }
      %%}

  # Claims the host of an Ingress's path. An ACME challenge claims only its path.
  # Inherits: published
  ingress-announce-500-shared-address:
    template: |
      {%- import "ingress-certificates" for HasTLS -%}
      {%- import "util-acme" for IsChallengePath, IsSolverIngress -%}
      {%- import "util-shared-claims" -%}
      {%- import "util-shared-types" -%}
      {%%-
        ingress, route := published.Ingress, published.Route
        key := IngressKey(ingress)
        if route.Match == "exact" and IsChallengePath(route.Path) {
          ClaimChallenge(key, "Ingress", route.Host, route.Path)
        } else if not IsSolverIngress(ingress) {
          shared.Publish("shared-hosts/" + key, "host " + route.Host, route.Host)
          shared.Publish("shared-ingresses/" + route.Host, key, IngressClaim{
            namespace: ingress.metadata.namespace, host: route.Host, hasTLS: HasTLS(ingress, route.Host),
            since: CreationTime(ingress), handedOver: HandedOverHosts(ingress),
          })
        }
      -%%}

  util-shared-route-claims:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-acme" for IsChallengeRule, IsSolverRoute -%}
      {%- import "util-gateway" for Group, ObjectKey, ReadReference, ReferenceKey -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-listener-index" for IsOurParent -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-shared-claims" -%}
      {%- import "util-shared-types" -%}
      {%%
        // Whether the route names a Gateway that does not exist, or a ListenerSet that is not ours.
        var LacksParent = func(route RouteObject) bool {
          for _, ref := range route.spec.parentRefs {
            target := ReadReference(route, ref, Group, "Gateway")
            if IsOurParent(ReferenceKey(target)) {
              continue
            }
            id := map[string]any{"namespace": target.Namespace, "name": target.Name}
            isMissing := shared.Call("route-data-050-missing-gateway", id).reason == "ParentNotFound"
            if target.Kind == "ListenerSet" or (target.Kind == "Gateway" and isMissing) {
              return true
            }
          }
          return false
        }

        // Publishes the RouteClaim of a route on one listener, and its ACME challenges.
        var ClaimHost = func(attachment Attachment, host string) {
          route, listener := attachment.Route, attachment.Listener
          key := ObjectKey(route)
          for _, rule := range route.spec.rules | filter(each => IsChallengeRule(each)) {
            for _, match := range rule.matches {
              ClaimChallenge(key, attachment.Gateway.key, host, match.path.value)
            }
          }
          if IsSolverRoute(route) {
            return
          }
          // The later of the two times, so that an old route does not bring its age to a new Gateway.
          since := sort_strings([]any{CreationTime(route), attachment.Gateway.created})[1]
          claim := RouteClaim{
            key: key, namespace: route.metadata.namespace, since: since, gateway: attachment.Gateway.key,
            listener: listener.id, isHandedOver: HandedOverHosts(route) contains host,
          }
          shared.Publish("shared-hosts/" + key, "host " + host, host)
          shared.Publish("shared-routes/" + host, key + " " + listener.id, claim)
          shared.Publish("shared-attachments", join_key(" ", key, attachment.Gateway.key, host), true)
          shared.PublishRanked("shared-first-routes", "host " + host, join_key(" ", since, key), claim)
        }
      %%}

  # Claims the hosts of a route on the shared Gateways, even on an invalid listener, and notes those that do not work.
  # Inherits: attachments, isFaulty, route
  gateway-published-500-shared-address:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-reservations" for WithoutReservedHosts -%}
      {%- import "util-shared-route-claims" for ClaimHost, LacksParent -%}
      {%%-
        onSharedAddress := attachments | filter(each => each.Gateway.isShared)
        if attachments and not onSharedAddress {
          return
        }
        faultyHosts := []string{}
        if isFaulty or LacksParent(route) {
          attachedHosts := onSharedAddress | flat_map(each => each.Hostnames)
          faultyHosts = append(attachedHosts, toStringSlice(route.spec.hostnames)...)
        }
        for attachment in onSharedAddress {
          if not IsValid(attachment.Listener) {
            faultyHosts = append(faultyHosts, attachment.Hostnames...)
          }
          if not attachment.Gateway.rejected and not attachment.Listener.rejected {
            for host in WithoutReservedHosts(attachment).Hostnames {
              ClaimHost(attachment, host)
            }
          }
        }
        if faultyHosts and not IsSolverRoute(route) {
          key := ObjectKey(route)
          fault := map[string]any{"key": key, "namespace": route.metadata.namespace}
          for host in faultyHosts {
            shared.Publish("shared-faults/" + host, key, fault)
          }
        }
      -%%}

  # Copies the claims of detached.yaml into this group, and notes the hosts that a parent has stopped serving.
  # Inherits: attachments, route
  gateway-published-510-shared-detached:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Group, ObjectKey, ReadReference, ReferenceKey -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-shared-types" -%}
      {%%-
        key := ObjectKey(route)
        var claims []RouteClaim = shared.SelectValues("route-inputs", "shared-detached/" + key)
        for claim in claims {
          shared.Publish("shared-detached-routes/" + claim.host, key, claim)
          shared.Publish("shared-detached-hosts/" + key, "host " + claim.host, claim.host)
          // The lowest rank wins, and "~" sorts after the timestamp in the rank of an attached route.
          shared.PublishRanked("shared-first-routes", "host " + claim.host, "~" + key, claim)
          if claim.formerGateway {
            parents := toSlice(route.spec.parentRefs) | map(ref => ReadReference(route, ref, Group, "Gateway"))
            for parent in append(parents | map(each => ReferenceKey(each)), claim.formerGateway) {
              shared.Publish("shared-stopped/" + parent, "host " + claim.host, claim.host)
            }
          }
        }
        accepted := attachments | filter(each => each.Gateway.isShared and not each.Gateway.rejected)
        for attachment in accepted | reject(each => isNil(each.Listener.unusable)) {
          for host in attachment.Hostnames {
            shared.Publish("shared-stopped/" + attachment.Listener.parent, "host " + host, host)
          }
        }
      -%%}
