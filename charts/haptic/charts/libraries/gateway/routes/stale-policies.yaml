# A policy attaches itself to its targets. While its kind is stale, a new target may have a policy that the controller
# cannot see, so that target answers 503. What was served when the watch failed stays as it is.
templateSnippets:
  util-gateway-stale-policies:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-hostnames" for Covers -%}
      {%- import "util-label-selectors" for Selects -%}
      {%%
        var aliasOf = func(kind string) string {
          switch kind {
          case "Gateway":
            return "gateways"
          case "ListenerSet":
            return "listenerSets"
          }
          return toLower(replace(kind, "Route", "")) + "Routes"
        }

        // Whether the object with this key has changed since `watch` failed, and what it was then.
        var earlierOf = func(watch string, key string) (any, bool) {
          parts := split(key, "/")
          earlier, changed := changedWhileStale(watch, aliasOf(parts[0]), parts[1], parts[2])
          return earlier, changed
        }

        var allowedNamespace = func(policy any, defaultFrom string, own string, other string) bool {
          earlier, changed := changedWhileStale("routePolicies", "namespaces", "", other)
          if changed and policy.from == "Selector" {
            return Selects(policy.selector, earlier.metadata.labels)
          }
          return AllowsNamespace(policy, defaultFrom, own, other)
        }

        // Policies select a rule by its name. A rule without one is recognized by any of its matches.
        var hadRule = func(route any, rule any) bool {
          matches := toSlice(rule.matches) | map(each => toJSON(each))
          for other in toSlice(fallback(route.spec.rules, []any{nil})) | filter(each => each.name == rule.name) {
            common := toSlice(other.matches) | filter(each => matches contains toJSON(each))
            if rule.name or common or not matches and not other.matches {
              return true
            }
          }
          return false
        }

        var hadParent = func(route any, listener any) bool {
          for _, ref := range route.spec.parentRefs {
            isParent := ReferenceKey(ReadReference(route, ref, Group, "Gateway")) == listener.parent
            hasName := fallback(ref.sectionName, listener.name) == listener.name
            if isParent and hasName and fallback(ref.port, listener.port) == listener.port {
              return true
            }
          }
          return false
        }

        // Whether the Gateway had its class, and allowed the listener's ListenerSet.
        var hadGateway = func(attachment Attachment) bool {
          gateway, changed := earlierOf("routePolicies", attachment.Gateway.key)
          if not changed {
            return true
          }
          if isNil(gateway) or not IsOurs(gateway) {
            return false
          }
          policy, parent := gateway.spec.allowedListeners.namespaces, split(attachment.Listener.parent, "/")
          return parent[0] == "Gateway" or allowedNamespace(policy, "None", gateway.metadata.namespace, parent[1])
        }

        // Whether the listener existed on this Gateway, and accepted the route.
        var hadListener = func(route any, routeChanged bool, attachment Attachment) bool {
          listener := attachment.Listener
          policy, hostname := listener.namespaces, tostring(listener.hostname)
          owner, changed := earlierOf("routePolicies", listener.parent)
          if changed {
            specs := toSlice(owner.spec.listeners) | filter(each => each.name == listener.name)
            ref := owner.spec.parentRef
            hasMoved := ref and ReferenceKey(ReadReference(owner, ref, Group, "Gateway")) != attachment.Gateway.key
            if not specs or hasMoved {
              return false
            }
            kinds := map_extract(toSlice(specs[0].allowedRoutes.kinds), "kind")
            if kinds and kinds not contains route.kind {
              return false
            }
            policy, hostname = specs[0].allowedRoutes.namespaces, tostring(specs[0].hostname)
          }
          if (changed or routeChanged) and route.spec.hostnames {
            own := toStringSlice(route.spec.hostnames)
            if not (own | filter(each => Covers(hostname, each) or Covers(each, hostname))) {
              return false
            }
          }
          return allowedNamespace(policy, "Same", split(listener.parent, "/")[1], route.metadata.namespace)
        }

        var report = func(route any, kind string, subject string) {
          const format = "The controller cannot watch %s objects, so %s answers 503 until it can."
          recordEvent(route, "PolicyWatchStale", sprintf(format, kind, subject))
        }

        // Whether the route, the rule or the attachment is newer than the known HAProxyRoutePolicies.
        var AwaitsRoutePolicies = func(attachment Attachment, rule any) bool {
          route, changed := earlierOf("routePolicies", ObjectKey(attachment.Route))
          if not changed {
            route = attachment.Route
          }
          wasDeclared := not changed or route and hadRule(route, rule) and hadParent(route, attachment.Listener)
          if wasDeclared and hadGateway(attachment) and hadListener(route, changed, attachment) {
            return false
          }
          report(attachment.Route, "HAProxyRoutePolicy", "a new route, rule or attachment")
          return true
        }

        var hadBackend = func(route any, target Reference, port any) bool {
          for _, rule := range route.spec.rules {
            refs := append([]any{}, toSlice(rule.backendRefs)...)
            for each in append([]any{rule}, refs...) | flat_map(holder => toSlice(holder.filters)) {
              refs = append(refs, coalesce(each.requestMirror.backendRef, each.externalAuth.backendRef))
            }
            for ref in refs | filter(each => each.port == port) {
              if ReferenceKey(ReadReference(route, ref, "", "Service")) == ReferenceKey(target) {
                return true
              }
            }
          }
          return false
        }

        // Whether the Service, or the route's reference to it, is newer than the known BackendTLSPolicies.
        var AwaitsTLSPolicies = func(attachment Attachment, target Reference, port any) bool {
          if attachment.Listener.mode == "Passthrough" {
            return false
          }
          route, changed := earlierOf("backendTLSPolicies", ObjectKey(attachment.Route))
          service, serviceChanged := changedWhileStale("backendTLSPolicies", "services", target.Namespace, target.Name)
          if changed and not hadBackend(route, target, port) or serviceChanged and isNil(service) {
            report(attachment.Route, "BackendTLSPolicy", "the new backend " + target.Name)
            return true
          }
          return false
        }
      %%}
