# Compares a route and its parents with the revisions that were last served, to find what an edit adds.
# stale-policies.yaml makes those additions wait for their policies.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-aliases:
    template: |
      {%%
        var AliasOf = func(kind string) string {
          switch kind {
          case "Gateway":
            return "gateways"
          case "ListenerSet":
            return "listenerSets"
          case "Namespace":
            return "namespaces"
          case "Service":
            return "services"
          }
          return toLower(replace(kind, "Route", "")) + "Routes"
        }
      %%}

  util-gateway-revisions:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-aliases" for AliasOf -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-label-selectors" for Selects -%}
      {%%
        // The object with this key as it was last served, or nil if it is new, and whether it has changed since.
        var EarlierRevision = func(key string) (any, bool) {
          parts := split(key, "/")
          earlier, changed := servedRevision(AliasOf(parts[0]), parts[1], parts[2])
          return earlier, changed
        }

        // Like AllowsNamespace, with the labels that the namespace `other` had.
        var AllowedNamespace = func(policy NamespacePolicy, defaultFrom string, own string, other string) bool {
          earlier, changed := EarlierRevision("Namespace//" + other)
          if changed and policy.from == "Selector" {
            return Selects(policy.selector, earlier.metadata.labels)
          }
          return AllowsNamespace(policy, defaultFrom, own, other)
        }

        // Policies select a rule by its name. A rule without one is recognized by any of its matches.
        var HadRule = func(earlier RouteObject, rule RouteRule) bool {
          matches := toSlice(rule.matches) | map(each => toJSON(each))
          for other in toSlice(RulesOf(earlier)) | filter(each => each.name == rule.name) {
            common := toSlice(other.matches) | filter(each => matches contains toJSON(each))
            if rule.name or common or not matches and not other.matches {
              return true
            }
          }
          return false
        }

        // Whether one of the route's parentRefs selects the listener.
        var RefersTo = func(route RouteObject, listener Listener) bool {
          for _, ref := range route.spec.parentRefs {
            isParent := ReferenceKey(ReadReference(route, ref, Group, "Gateway")) == listener.parent
            hasName := fallback(ref.sectionName, listener.name) == listener.name
            hasPort := fallback(ref.port, listener.port) == listener.port
            if isParent and hasName and hasPort {
              return true
            }
          }
          return false
        }

        // Whether the Gateway had its class, and allowed the listener's ListenerSet.
        var HadGateway = func(attachment Attachment) bool {
          gateway, changed := EarlierRevision(attachment.Gateway.key)
          if not changed {
            return true
          }
          if isNil(gateway) or not IsOurs(gateway) {
            return false
          }
          policy, parent := gateway.spec.allowedListeners.namespaces, attachment.Listener.parent
          return hasPrefix(parent, "Gateway/") or
            AllowedNamespace(policy, "None", gateway.metadata.namespace, NamespaceOf(parent))
        }

        // The rule's references to backends, mirrors and auth services.
        var BackendRefsOf = func(rule RouteRule) []BackendRef {
          refs := append([]BackendRef{}, rule.backendRefs...)
          filters := append([]RouteFilter{}, rule.filters...)
          for ref in rule.backendRefs {
            filters = append(filters, ref.filters...)
          }
          for each in filters {
            refs = append(refs, coalesce(each.requestMirror.backendRef, each.externalAuth.backendRef))
          }
          return refs | filter(each => each.port != 0)
        }

        // Whether the object with this key has gained its reference to a port of the `target` Service. The filters of
        // a Gateway's or ListenerSet's listeners count as its rules.
        var IsNewBackend = func(key string, target Reference, port int) bool {
          earlier, changed := EarlierRevision(key)
          if not changed {
            return false
          }
          ofListeners := toSlice(earlier.spec.listeners) | map(each => RouteRule{filters: each.filters.requests})
          for rule in toSlice(fallback(earlier.spec.rules, ofListeners)) {
            for ref in BackendRefsOf(rule) | filter(each => each.port == port) {
              if ReferenceKey(ReadReference(earlier, ref, "", "Service")) == ReferenceKey(target) {
                return false
              }
            }
          }
          return true
        }
      %%}
