# The entry point for HTTPRoutes, GRPCRoutes, TLSRoutes and TCPRoutes. Each route attaches to its listeners
# (attach.yaml), publishes the map entries of its rules (publish-rule.yaml) and gets a status (../status/routes.yaml).
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-routes:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" -%}
      {%- import "util-gateway-auth-warnings" for WarnOfEmptyHeaderList -%}
      {%- import "util-gateway-closed-form" for IsLarge, WithinClosedLimit -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-publish-rule" for PublishRule -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-reservations" for WithoutReservedHosts -%}
      {%- import "util-gateway-route-fields" for WarnOfRouteFields -%}
      {%- import "util-gateway-route-options" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-gateway-route-status" -%}
      {%- import "util-gateway-rules" for WithSession -%}
      {%- import "util-gateway-unknown-fields" -%}
      {%- import "util-gateway-unserved" for WarnOfListener, WarnOfMissingParents -%}
      {%- import "util-gateway-validate" -%}
      {%%
        const waiting = "An edit waits for policies. Served requests keep their earlier rule, and new ones may get 503"

        var warnOfParents = func(route RouteObject, parents []Parent) {
          if len(parents) < len(route.spec.parentRefs) {
            WarnOfMissingParents(route)
          }
          for _, parent := range parents {
            if parent.Rejected {
              problem := "Not attached to " + parent.Ref.kind + " " + parent.Ref.name + ". "
              recordEvent(route, parent.Rejected.reason, problem + parent.Rejected.message)
            }
          }
        }

        // Publishes all rules on the `served` listeners, and returns their problems.
        var publishRules = func(route RouteObject, served []Attachment, options RouteOptions) *RouteStatus {
          unknown := UnknownFields(route)
          ReportUnknownFields(route, unknown)
          WarnOfRouteFields(route)

          status := &RouteStatus{}
          for position, rule := range RulesOf(route) {
            field := "spec.rules[" + position + "]"
            if not isNil(rule.sessionPersistence) {
              rule = WithSession(route, position, merge(rule, nil))
            }
            closure := ClosingMessage(unknown | filter(each => AppliesToItem(each, "rules", position)))
            if message, lacksPolicy := PublishRule(route, served, position, rule, closure, options); message != "" {
              status.Errors = append(status.Errors, field + ": " + message)
              // Helm and Kustomize may apply a route before its policy.
              if lacksPolicy {
                recordEvent(route, "PolicyNotFound", field + ": " + message + ". The rule returns 503 until it does.")
              } else {
                status.Denials = append(status.Denials, field + ": " + message)
              }
            } else if warning := ForwardBodyWarning(rule); warning != "" {
              status.Warnings = append(status.Warnings, field + ": " + warning)
              recordEvent(route, "UnsupportedField", field + ": " + warning + ".")
            }
            WarnOfEmptyHeaderList(route, field, rule.filters)
            if ignored := IgnoredFields(rule); ignored {
              problem := field + " is served without these unsupported settings: "
              recordEvent(route, "UnsupportedField", problem + join(ignored, ", "))
            }
            status.Unresolved = status.Unresolved | fallback(ReferenceProblem(route, rule)) |
              fallback(options.unresolved)
          }
          if options.awaitsPolicies {
            status.Warnings = append(status.Warnings, waiting)
          }
          return status
        }

        // For the admission webhook. An invalid rule is denied, and a reference that does not resolve is a warning.
        var admit = func(route RouteObject, status *RouteStatus) {
          if status.Denials {
            fail(join(status.Denials, "; "))
          } else if status.Unresolved and status.Unresolved.reason != "PolicyNotFound" {
            recordEvent(route, status.Unresolved.reason, status.Unresolved.message)
          }
        }

        // Why the route as a whole is not accepted, or nil.
        var rejectionOf = func(route RouteObject, served []Attachment, errors []string, options RouteOptions) Fault {
          if renderSubject.rejected {
            return Problem("UnsupportedValue", "The route is quarantined and answers 503. See its Events.")
          } else if options.closed {
            return Problem("UnsupportedValue", "An access check cannot run, so it answers 503. See its Events.")
          } else if served and not (served | filter(each => len(each.Hostnames) > 0)) {
            return Problem("NotAllowedByListeners", "Its hostnames are reserved for another namespace")
          } else if errors and len(errors) == len(RulesOf(route)) and not options.unresolved {
            return Problem("UnsupportedValue", join(errors, "; "))
          }
          return nil
        }

        var runPublishedHooks = func(route RouteObject, attachments []Attachment, isFaulty bool) {
          _ = render_glob "gateway-published-*" inherit_context
        }

        // Publishes a route's map entries, and writes its status and Events.
        var PublishRoute = func(route RouteObject) {
          parents := Parents(route)
          warnOfParents(route, parents)
          attachments := parents | flat_map(parent => parent.Attachments)
          options := RouteOptions{}
          if targets := shared.SelectValues("route-inputs", "route-policies-of/" + ObjectKey(route)); targets {
            options.isTargeted = true
            _ = render_glob "gateway-targeted-route-*" inherit_context
          }
          if not parents {
            runPublishedHooks(route, nil, false)
            return
          }
          for _, attachment := range attachments {
            WarnOfListener(attachment)
          }
          served := attachments | filter(each => IsValid(each.Listener)) | map(each => WithoutReservedHosts(each))
          if renderSubject.rejected and IsLarge(route, served) {
            options.isLargeClosedForm = true
            served = WithinClosedLimit(route, served)
          }

          status := publishRules(route, served, options)
          if renderSubject.mode == "admission" {
            admit(route, status)
          }
          status.Rejected = rejectionOf(route, served, status.Errors, options)
          if not status.Rejected {
            // Each listener counts these for its attachedRoutes.
            for _, attachment := range attachments {
              shared.Publish("gateway-attached/" + attachment.Listener.id, ObjectKey(route), true)
            }
          }
          unattached := parents | filter(parent => not isNil(parent.Rejected))
          runPublishedHooks(route, attachments, status.Rejected or status.Unresolved or status.Errors or unattached)
          PatchRouteStatus(route, parents, status)
        }
      %%}

  routes-520-gateway-http:
    requires: [httpRoutes]
    incremental:
      source: httpRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: &publish |
      {%- import "util-gateway-routes" for PublishRoute -%}
      {%- PublishRoute(item) -%}

  routes-521-gateway-grpc:
    requires: [grpcRoutes]
    incremental:
      source: grpcRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: *publish

  routes-522-gateway-tls:
    requires: [tlsRoutes]
    incremental:
      source: tlsRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: *publish

  routes-523-gateway-tcp:
    requires: [tcpRoutes]
    incremental:
      source: tcpRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: *publish
