# Attaches a route to the listeners that its parentRefs select, that allow it, and that share a hostname with it.
templateSnippets:
  util-gateway-attach:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-hostnames" for Covers -%}
      {%- import "util-gateway-listener-index" for SelectListeners -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-names" for IsHostname -%}
      {%%
        // A route on one listener, for the hostnames they have in common.
        type Attachment struct {
          Route RouteObject
          Gateway GatewayState
          Listener Listener
          Hostnames []string
        }

        // The result for one parentRef. Rejected is set if there are no attachments.
        type Parent struct {
          Ref ParentRef
          Rejected Fault
          Attachments []Attachment
        }

        // The narrower of each pair of hostnames that overlap.
        var commonHostnames = func(route RouteObject, listenerHostname string) []string {
          if not route.spec.hostnames {
            return []string{listenerHostname}
          }
          common := map[string]bool{}
          for _, hostname := range route.spec.hostnames {
            if Covers(listenerHostname, hostname) and IsHostname(hostname) {
              common[hostname] = true
            } else if Covers(hostname, listenerHostname) {
              common[listenerHostname] = true
            }
          }
          return keys(common)
        }

        // Attaches the route to the listeners of `owner`, which is the Gateway or ListenerSet that `ref` names.
        var attach = func(route RouteObject, ref ParentRef, target Reference, owner ListenerOwner) Parent {
          parent := Parent{Ref: merge(ref, ParentRef{group: Group, kind: target.Kind})}
          selected, allowed, kinds := false, false, []string{}
          // A TCPRoute for a whole Gateway is meant for its TCP listeners, if it has any.
          needsTCP := route.kind == "TCPRoute" and not ref.sectionName and not ref.port and
            (owner.listeners | map(each => each.mode)) contains "TCP"
          for _, listener := range owner.listeners {
            if ref.sectionName and ref.sectionName != listener.name or ref.port and ref.port != listener.port {
              continue
            }
            if needsTCP and listener.mode != "TCP" {
              continue
            }
            selected, kinds = true, append(kinds, listener.kinds...)
            allowsNamespace := AllowsNamespace(listener.namespaces, "Same", target.Namespace, route.metadata.namespace)
            if listener.kinds contains route.kind and allowsNamespace {
              allowed = true
              if hostnames := commonHostnames(route, listener.hostname); hostnames {
                parent.Attachments = append(parent.Attachments, Attachment{route, owner.gateway, listener, hostnames})
              }
            }
          }
          if not selected and target.Kind == "ListenerSet" and owner.rejected {
            parent.Rejected = Problem("NoMatchingParent", "The ListenerSet is rejected: " + owner.rejected.message)
          } else if not selected {
            parent.Rejected = Problem("NoMatchingParent", "The parent has no listener with this sectionName and port")
          } else if not allowed {
            message := "No listener allows routes of this kind from this namespace"
            if kinds and kinds not contains route.kind {
              message = "No listener allows the kind " + route.kind + ". Use " + join(unique(kinds), " or ")
            }
            parent.Rejected = Problem("NotAllowedByListeners", message)
          } else if not parent.Attachments {
            parent.Rejected = Problem("NoMatchingListenerHostname", "No listener's hostname matches spec.hostnames")
          }
          return parent
        }

        // The result for each parentRef. Parents that do not exist or belong to another controller are left out.
        var Parents = func(route RouteObject) []Parent {
          parents := []Parent{}
          for _, ref := range route.spec.parentRefs {
            target := ReadReference(route, ref, Group, "Gateway")
            owner, ours := SelectListeners(ReferenceKey(target), ref, route.spec.hostnames)
            if not ours or target.Group != Group {
              continue
            }
            parent := attach(route, ref, target, owner)
            // The reason depends on the other listeners too.
            if parent.Rejected and not ref.sectionName {
              owner, _ = SelectParent(ReferenceKey(target))
              parent = attach(route, ref, target, owner)
            }
            parents = append(parents, parent)
          }
          return parents
        }
      %%}
