# Translates a listener's filters.requests to steps, which haproxy/listener-filters.yaml runs before route matching.
# They are part of the listener's map entry, so the listener and its filters change in one operation.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-filter-chain:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // The filters of one listener, as far as they are translated.
        type FilterChain struct {
          Steps string
          HasConsumer bool
          // They turn the listener's Accepted and ResolvedRefs false.
          Rejected, Unresolved Fault
        }

        // Whether a listener has filters for this library. A user who has declared them in knownFields implements them.
        var HasListenerFilters = func(owner GatewayObject) bool {
          types := extraContext.gateway.knownFields
          isBundled := types[owner.kind].listeners == "listener" and types.listener.filters == "listenerFilters" and
            types.listenerFilters.requests == "bundledListenerFilter"
          return isBundled and toSlice(owner.spec.listeners) | filter(each => each.filters.requests)
        }
      %%}

  util-gateway-listener-filters:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-auth-warnings" for WarnOfEmptyHeaderList -%}
      {%- import "util-gateway-backends" for BackendProblem -%}
      {%- import "util-gateway-filter-chain" for FilterChain -%}
      {%- import "util-gateway-filters" for RuleAction -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-validate" for ForwardBodyWarning, RuleError -%}
      {%%
        var addExternalAuth = func(chain *FilterChain, attachment Attachment, auth RouteFilter) {
          rule := RouteRule{filters: []RouteFilter{auth}}
          if message := RuleError(rule); message != "" {
            chain.Rejected = Problem("InvalidListenerFilter", message)
            return
          }
          problem := BackendProblem(attachment.Route, auth.externalAuth.backendRef)
          if problem.reason == "RefNotPermitted" {
            chain.Unresolved = problem
          } else if problem {
            chain.Unresolved = Problem("InvalidListenerFilterRef", problem.message)
          } else {
            chain.Steps += RuleAction(attachment, rule, "").Steps
          }
          WarnOfEmptyHeaderList(attachment.Route, "Listener " + attachment.Listener.name, rule.filters)
          if warning := ForwardBodyWarning(rule); warning != "" {
            subject := "Listener " + attachment.Listener.name + ": "
            recordEvent(attachment.Route, "UnsupportedField", subject + warning + ".")
          }
        }

        // The reference stays unresolved until a snippet has found the policy.
        var addExtension = func(chain *FilterChain, attachment Attachment, ref ObjectRef) {
          if ref.group != "haproxy-haptic.org" or ref.kind != "HAProxyRoutePolicy" {
            const format = "the %s %s is not supported. Use an HAProxyRoutePolicy of the group haproxy-haptic.org"
            chain.Unresolved = Problem("InvalidListenerFilterRef", sprintf(format, ref.kind, ref.name))
            return
          }
          missing := "the HAProxyRoutePolicy " + toJSON(ref.name) + " does not exist"
          chain.Unresolved = Problem("InvalidListenerFilterRef", missing)
          _ = render_glob "gateway-listener-policy-*" inherit_context
        }

        // The problem, with the place of its filter in the message.
        var atPosition = func(problem Fault, position int) Fault {
          if not problem {
            return nil
          }
          return Problem(problem.reason, "filters.requests[" + position + "]: " + problem.message)
        }

        // The attachment's Route is the Gateway or ListenerSet. Stops at the first filter that cannot be enforced.
        var TranslateListenerFilters = func(attachment Attachment, filters []RouteFilter) *FilterChain {
          chain := &FilterChain{}
          for position, each := range filters {
            switch {
            case not hasPrefix(attachment.Listener.mode, "HTTP"):
              chain.Rejected = Problem("UnsupportedValue", "only HTTP and HTTPS listeners can have filters")
            case each["type"] == "ExternalAuth":
              addExternalAuth(chain, attachment, each)
            case each["type"] == "ExtensionRef":
              addExtension(chain, attachment, each.extensionRef)
            default:
              const advice = " is not supported. Use ExternalAuth or ExtensionRef"
              chain.Rejected = Problem("UnsupportedValue", "the type " + toJSON(each["type"]) + advice)
            }
            if chain.Rejected or chain.Unresolved {
              chain.Rejected = atPosition(chain.Rejected, position)
              chain.Unresolved = atPosition(chain.Unresolved, position)
              return chain
            }
          }
          return chain
        }
      %%}

  util-gateway-publish-filters:
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-filtered-entry" for PublishFilteredEntry -%}
      {%- import "util-gateway-listener-filters" for TranslateListenerFilters -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-access" for AuthorizeStep -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // A listener whose filters cannot be enforced answers 503.
        var publishFilters = func(attachment Attachment, filters []RouteFilter) {
          listener, chain := attachment.Listener, TranslateListenerFilters(attachment, filters)
          id := toLower(listener.parent) + "/" + queryEscape(listener.name)
          route := Route{ID: id, Backend: "default_backend", Steps: chain.Steps}
          if problem := fallback(chain.Rejected, chain.Unresolved); problem {
            route.Backend, route.Steps = "service_unavailable", Filter("respond", 503)
            message := "The listener " + listener.name + " returns 503. " + problem.message
            recordEvent(attachment.Route, problem.reason, message)
            faults := Listener{
              rejected: fallback(listener.rejected, chain.Rejected),
              unresolved: fallback(chain.Unresolved, listener.unresolved),
              unusable: Fault{reason: "Invalid", message: problem.message},
            }
            shared.Publish("gateway-filter-faults", listener.id, faults)
          } else if not hasSuffix(route.Steps, AuthorizeStep("all")) {
            // Only the steps up to the last guard run.
            route.Steps += AuthorizeStep("all")
          }
          PublishFilteredEntry(attachment.Gateway, listener, route)
        }

        // Publishes the entry of each listener with filters.
        var PublishListenerFilters = func(object GatewayObject) {
          // The Gateway or ListenerSet takes the place of the attachment's route.
          var owner any = object
          parent, _ := SelectParent(ObjectKey(object))
          for position, listener := range parent.listeners {
            filters := owner.spec.listeners[position].filters.requests
            // Without its entry, a wildcard listener would serve the host of one that waits for a certificate.
            if filters and (IsValid(listener) or listener.keepsClaim) {
              publishFilters(Attachment{owner, parent.gateway, listener, nil}, filters)
            }
          }
        }
      %%}

  routes-515-gateway-filters:
    incremental:
      source: gateways
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls]
      effects: [publishValue, recordEvent, registerFile]
    template: &publish |
      {%- import "util-gateway-filter-chain" for HasListenerFilters -%}
      {%- import "util-gateway-publish-filters" for PublishListenerFilters -%}
      {%%-
        if HasListenerFilters(item) {
          PublishListenerFilters(item)
        }
      -%%}

  routes-515-listener-set-filters:
    requires: [listenerSets]
    incremental:
      source: listenerSets
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls]
      effects: [publishValue, recordEvent, registerFile]
    template: *publish

  # Lists the passwords that the policies of a listener's filters need.
  features-503-gateway-passwords:
    incremental: {source: gateways, group: route-lists, consumes: [routes], effects: [publishValue, recordEvent]}
    template: &passwords |
      {%- import "util-route-owner" for HasListRequest, OwnerID -%}
      {%- import "util-route-userlist" for ListPasswords -%}
      {%%-
        var object any = item
        if owner := OwnerID(object.kind, object); HasListRequest(owner) {
          ListPasswords(owner, object)
        }
      -%%}

  features-503-listener-set-passwords:
    requires: [listenerSets]
    incremental: {source: listenerSets, group: route-lists, consumes: [routes], effects: [publishValue, recordEvent]}
    template: *passwords

  util-gateway-filter-status:
    template: |
      {%- import "util-gateway-filter-chain" for HasListenerFilters -%}
      {%- import "util-gateway-records" -%}
      {%%
        // The parent with the problems of its listeners' filters. Only the status gets them, because such a listener
        // keeps its bind, its hostname and its routes.
        var WithFilterFaults = func(owner GatewayObject, parent ListenerOwner) ListenerOwner {
          if not HasListenerFilters(owner) {
            return parent
          }
          listeners := []Listener{}
          for listener in parent.listeners {
            faults, _ := shared.Select("routes", "gateway-filter-faults", listener.id)
            listeners = append(listeners, merge(listener, faults))
          }
          return merge(parent, ListenerOwner{listeners: listeners})
        }
      %%}
