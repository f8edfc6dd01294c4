# A policy attaches itself to its targets, so a new target may have one that its watch has not delivered yet. A change
# that serves something new therefore waits until a read has confirmed the policies. See waiting-rules.yaml.
# A cause is the key of an object whose change serves something new. revisions.yaml finds the changes.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-waits:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-aliases" for AliasOf -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-hostnames" for Covers -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-revisions" -%}
      {%- import "util-route-port" for RoutePort -%}
      {%%
        // State is "confirmed", "pending" or "failed". Earlier is the revision that the listener served, or nil.
        type Wait struct {
          State string
          Earlier RouteObject
        }

        var worstState = func(states ...string) string {
          return append([]string{"failed", "pending"} | filter(each => states contains each), "confirmed")[0]
        }

        // Whether the policies of a namespace are at least as new as the objects with these keys.
        var confirm = func(watch string, namespace string, causes []string, trustsWatch bool) string {
          state := "confirmed"
          for key in causes {
            parts := split(key, "/")
            answer := confirmPolicies(watch, namespace, AliasOf(parts[0]), parts[1], parts[2], trustsWatch)
            state = worstState(state, answer)
          }
          return state
        }

        // Whether a route has requests for a hostname, which is "" for all.
        var HasHostname = func(route RouteObject, hostname string) bool {
          own := toStringSlice(route.spec.hostnames)
          return not own or own | filter(each => Covers(hostname, each) or Covers(each, hostname))
        }

        // Whether the listener existed on this Gateway, and accepted the route.
        var hadListener = func(attachment Attachment) bool {
          route, listener := attachment.Route, attachment.Listener
          policy := listener.namespaces
          if owner, changed := EarlierRevision(listener.parent); changed {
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
          return AllowedNamespace(policy, "Same", NamespaceOf(listener.parent), route.metadata.namespace)
        }

        // The keys of the objects whose changes may have attached the route to the listener.
        var AttachmentCauses = func(attachment Attachment) []string {
          causes, listener := []string{}, attachment.Listener
          earlier, changed := EarlierRevision(ObjectKey(attachment.Route))
          wasAttached := earlier and RefersTo(earlier, listener) and HasHostname(earlier, listener.hostname)
          if changed and not wasAttached {
            causes = append(causes, ObjectKey(attachment.Route))
          }
          if not HadGateway(attachment) or not hadListener(attachment) {
            causes = append(causes, attachment.Gateway.key, listener.parent)
            causes = append(causes, "Namespace//" + attachment.Route.metadata.namespace)
            causes = append(causes, "Namespace//" + NamespaceOf(listener.parent))
          }
          return unique(causes)
        }

        // Records an Event if the policies of this kind cannot be read. Returns the state.
        var reportFailure = func(route RouteObject, state string, kind string) string {
          if state == "failed" {
            const format = "The controller cannot read %s objects. Until it can, served requests keep their earlier "
            recordEvent(route, "PolicyWatchStale", sprintf(format, kind) + "rule, and new ones answer 503.")
          }
          return state
        }

        // The state of the HAProxyRoutePolicies in the namespaces of the route, its Gateway and its listener.
        var ConfirmRoutePolicies = func(attachment Attachment, causes []string) string {
          state := "confirmed"
          for key in []string{ObjectKey(attachment.Route), attachment.Gateway.key, attachment.Listener.parent} {
            state = worstState(state, confirm("routePolicies", NamespaceOf(key), causes, false))
          }
          return reportFailure(attachment.Route, state, "HAProxyRoutePolicy")
        }

        // The route's key if the rule is new.
        var RuleCauses = func(attachment Attachment, rule RouteRule) []string {
          if earlier, changed := EarlierRevision(ObjectKey(attachment.Route)); changed and not HadRule(earlier, rule) {
            return []string{ObjectKey(attachment.Route)}
          }
          return nil
        }

        // The route's key if its reference to the Service is new.
        var BackendCauses = func(attachment Attachment, target Reference, port any) []string {
          if key := ObjectKey(attachment.Route); IsNewBackend(key, target, port) {
            return []string{key}
          }
          return nil
        }

        // The state of the BackendTLSPolicies in the Service's namespace. While reads are throttled, an open watch is
        // enough for all but a new route.
        var ConfirmTLSPolicies = func(attachment Attachment, target Reference, causes []string) string {
          if attachment.Listener.mode == "Passthrough" {
            return "confirmed"
          }
          earlier, changed := EarlierRevision(ObjectKey(attachment.Route))
          isNewRoute := changed and isNil(earlier)
          state := confirm("backendTLSPolicies", target.Namespace, causes, not isNewRoute)
          serviceKey := ReferenceKey(target)
          if service, serviceChanged := EarlierRevision(serviceKey); serviceChanged and isNil(service) {
            state = worstState(state, confirm("backendTLSPolicies", target.Namespace, []string{serviceKey}, true))
          }
          return reportFailure(attachment.Route, state, "BackendTLSPolicy")
        }

        var hasTLSPolicy = func(target Reference, port int) bool {
          service := target.Namespace + "/" + target.Name + "/"
          _, hasWide := shared.Select("gateway-backend-tls", "targets", service)
          portName := RoutePort(target.Namespace, target.Name, tostring(port)).Name
          _, hasNarrow := shared.Select("gateway-backend-tls", "targets", service + portName)
          return hasWide or hasNarrow
        }

        // Confirms the policies of all that is new about a rule on a listener.
        var WaitOf = func(attachment Attachment, rule RouteRule, isChallenge bool) Wait {
          earlier, changed := EarlierRevision(ObjectKey(attachment.Route))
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
          for ref in BackendRefsOf(rule) {
            target := ReadReference(attachment.Route, ref, "", "Service")
            causes := append(BackendCauses(attachment, target, ref.port), attaching...)
            isService := target.Kind == "Service" and target.Group == ""
            if causes and isService and not hasTLSPolicy(target, ref.port) {
              state = worstState(state, ConfirmTLSPolicies(attachment, target, causes))
            }
          }
          // The earlier revision has served nothing on a listener that is new to the route.
          if attachmentState != "confirmed" or attaching contains ObjectKey(attachment.Route) {
            earlier = nil
          }
          return Wait{worstState(state, attachmentState), earlier}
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
