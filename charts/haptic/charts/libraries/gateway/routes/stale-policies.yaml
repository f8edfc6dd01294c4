# A policy attaches itself to its targets, so a new target may have one that its watch has not delivered yet. A change
# that serves something new therefore waits until a read has confirmed the policies. See waiting-rules.yaml.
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

  util-gateway-waits:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-aliases" for AliasOf -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-hostnames" for Covers -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-label-selectors" for Selects -%}
      {%- import "util-route-port" for RoutePort -%}
      {%%
        // State is "confirmed", "pending" or "failed". Earlier is the revision that the listener served, or nil.
        type Wait struct {
          State string
          Earlier RouteObject
        }

        // Whether the object with this key has changed since it was last served, and what it was then.
        var earlierOf = func(key string) (any, bool) {
          parts := split(key, "/")
          earlier, changed := servedRevision(AliasOf(parts[0]), parts[1], parts[2])
          return earlier, changed
        }

        var worst = func(states ...string) string {
          return append([]string{"failed", "pending"} | filter(each => states contains each), "confirmed")[0]
        }

        // Whether the policies of a namespace are at least as new as the objects with these keys.
        var confirm = func(watch string, namespace string, causes []string, trustsWatch bool) string {
          state := "confirmed"
          for key in causes {
            parts := split(key, "/")
            state = worst(state, confirmPolicies(watch, namespace, AliasOf(parts[0]), parts[1], parts[2], trustsWatch))
          }
          return state
        }

        var allowedNamespace = func(policy any, defaultFrom string, own string, other string) bool {
          earlier, changed := earlierOf("Namespace//" + other)
          if changed and policy.from == "Selector" {
            return Selects(policy.selector, earlier.metadata.labels)
          }
          return AllowsNamespace(policy, defaultFrom, own, other)
        }

        // Policies select a rule by its name. A rule without one is recognized by any of its matches.
        var hadRule = func(route RouteObject, rule RouteRule) bool {
          matches := toSlice(rule.matches) | map(each => toJSON(each))
          for other in toSlice(fallback(route.spec.rules, []any{nil})) | filter(each => each.name == rule.name) {
            common := toSlice(other.matches) | filter(each => matches contains toJSON(each))
            if rule.name or common or not matches and not other.matches {
              return true
            }
          }
          return false
        }

        // Whether a route has requests for a hostname, which is "" for all.
        var HasHostname = func(route RouteObject, hostname string) bool {
          own := toStringSlice(route.spec.hostnames)
          return not own or own | filter(each => Covers(hostname, each) or Covers(each, hostname))
        }

        var hadParent = func(route RouteObject, listener Listener) bool {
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
          gateway, changed := earlierOf(attachment.Gateway.key)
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
        var hadListener = func(attachment Attachment) bool {
          route, listener := attachment.Route, attachment.Listener
          policy := listener.namespaces
          if owner, changed := earlierOf(listener.parent); changed {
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
            if not HasHostname(route, tostring(specs[0].hostname)) {
              return false
            }
            policy = specs[0].allowedRoutes.namespaces
          }
          return allowedNamespace(policy, "Same", split(listener.parent, "/")[1], route.metadata.namespace)
        }

        // The keys of the objects whose changes may have attached the route to the listener.
        var AttachmentCauses = func(attachment Attachment) []string {
          causes, listener := []string{}, attachment.Listener
          earlier, changed := earlierOf(ObjectKey(attachment.Route))
          wasAttached := earlier and hadParent(earlier, listener) and HasHostname(earlier, listener.hostname)
          if changed and not wasAttached {
            causes = append(causes, ObjectKey(attachment.Route))
          }
          if not hadGateway(attachment) or not hadListener(attachment) {
            causes = append(causes, attachment.Gateway.key, listener.parent)
            causes = append(causes, "Namespace//" + attachment.Route.metadata.namespace)
            causes = append(causes, "Namespace//" + split(listener.parent, "/")[1])
          }
          return unique(causes)
        }

        var report = func(route RouteObject, state string, kind string) string {
          if state == "failed" {
            const format = "The controller cannot read %s objects. Until it can, served requests keep their earlier "
            recordEvent(route, "PolicyWatchStale", sprintf(format, kind) + "rule, and new ones answer 503.")
          }
          return state
        }

        var ConfirmRoutePolicies = func(attachment Attachment, causes []string) string {
          state := "confirmed"
          for key in []string{ObjectKey(attachment.Route), attachment.Gateway.key, attachment.Listener.parent} {
            state = worst(state, confirm("routePolicies", split(key, "/")[1], causes, false))
          }
          return report(attachment.Route, state, "HAProxyRoutePolicy")
        }

        var RuleCauses = func(attachment Attachment, rule RouteRule) []string {
          if earlier, changed := earlierOf(ObjectKey(attachment.Route)); changed and not hadRule(earlier, rule) {
            return []string{ObjectKey(attachment.Route)}
          }
          return nil
        }

        var backendRefsOf = func(rule RouteRule) []any {
          refs := append([]any{}, toSlice(rule.backendRefs)...)
          for each in append([]any{rule}, refs...) | flat_map(holder => toSlice(holder.filters)) {
            refs = append(refs, coalesce(each.requestMirror.backendRef, each.externalAuth.backendRef))
          }
          return refs | filter(each => each.port)
        }

        // The filters of a Gateway's or ListenerSet's listeners count as its rules.
        var hadBackend = func(route any, target Reference, port any) bool {
          ofListeners := toSlice(route.spec.listeners) | map(each => RouteRule{filters: each.filters.requests})
          for rule in toSlice(fallback(route.spec.rules, ofListeners)) {
            for ref in backendRefsOf(rule) | filter(each => each.port == port) {
              if ReferenceKey(ReadReference(route, ref, "", "Service")) == ReferenceKey(target) {
                return true
              }
            }
          }
          return false
        }

        // The route's key if its reference to the Service is new.
        var BackendCauses = func(attachment Attachment, target Reference, port any) []string {
          key := ObjectKey(attachment.Route)
          if earlier, changed := earlierOf(key); changed and not hadBackend(earlier, target, port) {
            return []string{key}
          }
          return nil
        }

        // While reads are throttled, an open watch is enough for all but a new route.
        var ConfirmTLSPolicies = func(attachment Attachment, target Reference, causes []string) string {
          if attachment.Listener.mode == "Passthrough" {
            return "confirmed"
          }
          earlier, changed := earlierOf(ObjectKey(attachment.Route))
          state := confirm("backendTLSPolicies", target.Namespace, causes, not changed or not isNil(earlier))
          if service, serviceChanged := earlierOf(ReferenceKey(target)); serviceChanged and isNil(service) {
            state = worst(state, confirm("backendTLSPolicies", target.Namespace, []string{ReferenceKey(target)}, true))
          }
          return report(attachment.Route, state, "BackendTLSPolicy")
        }

        var hasTLSPolicy = func(target Reference, port any) bool {
          service := target.Namespace + "/" + target.Name + "/"
          _, hasWide := shared.Select("gateway-backend-tls", "targets", service)
          portName := RoutePort(target.Namespace, target.Name, tostring(toint(port))).Name
          _, hasNarrow := shared.Select("gateway-backend-tls", "targets", service + portName)
          return hasWide or hasNarrow
        }

        // Confirms the policies of all that is new about a rule on a listener.
        var WaitOf = func(attachment Attachment, rule RouteRule, isChallenge bool) Wait {
          earlier, changed := earlierOf(ObjectKey(attachment.Route))
          attaching := AttachmentCauses(attachment)
          if not changed and not attaching {
            return Wait{State: "confirmed"}
          }
          state, attachmentState := "confirmed", "confirmed"
          // Only a policy for its own name can guard an ACME challenge.
          if rule.name or not isChallenge {
            attachmentState = ConfirmRoutePolicies(attachment, attaching)
            state = ConfirmRoutePolicies(attachment, RuleCauses(attachment, rule))
          }
          for ref in backendRefsOf(rule) {
            target := ReadReference(attachment.Route, ref, "", "Service")
            causes := append(BackendCauses(attachment, target, ref.port), attaching...)
            if causes and target.Kind == "Service" and target.Group == "" and not hasTLSPolicy(target, ref.port) {
              state = worst(state, ConfirmTLSPolicies(attachment, target, causes))
            }
          }
          if attachmentState != "confirmed" or attaching contains ObjectKey(attachment.Route) {
            earlier = nil
          }
          return Wait{worst(state, attachmentState), earlier}
        }
      %%}

  util-gateway-stale-policies:
    template: |
      {%- import "util-gateway" for Reference -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-waits" -%}
      {%%
        // Whether the Service, or the route's reference to it, is newer than the known BackendTLSPolicies.
        var AwaitsTLSPolicies = func(attachment Attachment, target Reference, port any) bool {
          return ConfirmTLSPolicies(attachment, target, BackendCauses(attachment, target, port)) != "confirmed"
        }
      %%}
