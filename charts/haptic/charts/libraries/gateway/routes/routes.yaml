requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-routes:
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" -%}
      {%- import "util-gateway-backends" for ErrorBackend -%}
      {%- import "util-gateway-claims" for ClaimMatches -%}
      {%- import "util-gateway-closed-form" for CloseMatches, IsLarge, WithinClosedLimit -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-matches" for Match, ReadMatches -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-rules" for DraftOf, PublishTranslated, RuleID, TranslateRule, WithSession -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-gateway-route-fields" for WarnOfRouteFields -%}
      {%- import "util-gateway-unknown-fields" for AppliesToItem, ClosingMessage, ReportUnknownFields, UnknownFields -%}
      {%- import "util-gateway-unserved" for WarnOfListener, WarnOfMissingParents -%}
      {%- import "util-gateway-auth-warnings" for WarnOfEmptyHeaderList -%}
      {%- import "util-gateway-validate" -%}
      {%- import "util-gateway-waits" for Wait, WaitOf -%}
      {%- import "util-gateway-reservations" for WithoutReservedHosts -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%%
        const maxParents = 32
        const waiting = "An edit waits for policies. Served requests keep their earlier rule, and new ones may get 503"
        const tooLarge = "its matches, filters and backends exceed 200 kB when encoded"

        // Returns why the rule is invalid, or "", and whether it only lacks its policy. A rule with an invalid match
        // is dropped. Any other answers with an error, so that its requests do not reach a less specific rule.
        // `closure` describes an unknown field that may protect the rule, or is "".
        var publishRule = func(
          route RouteObject, attachments []Attachment, position int, rule RouteRule, closure string,
          options map[string]any,
        ) (string, bool) {
          matches := ReadMatches(route, rule)
          for _, match := range matches {
            if match.Error != "" {
              return match.Error, false
            }
          }
          if options.isLargeClosedForm {
            CloseMatches(route, attachments, position, matches)
            return "", false
          }
          ClaimMatches(route, attachments, position, matches)
          invalid, missing := RuleError(rule), ""
          if invalid == "" {
            invalid = closure
          }
          id := RuleID(route, position)
          for _, attachment := range attachments {
            draft := RouteDraft{Closed: true}
            if not renderSubject.rejected {
              draft = DraftOf(attachment, id, rule, options)
            }
            if draft.Unresolved.reason == "PolicyNotFound" {
              missing = draft.Invalid
            } else if draft.Invalid {
              invalid = draft.Invalid
            }
            if wait := WaitOf(attachment, rule, draft.IsChallenge); wait.State != "confirmed" {
              options["awaitsPolicies"] = true
              if invalid == "" and not draft.Closed and not draft.Invalid {
                _ = render "gateway-waiting-rule" inherit_context
                continue
              }
            }
            for _, match := range matches {
              translated, fits := Route{ID: id, Backend: ErrorBackend(route)}, true
              if invalid == "" or draft.Closed or draft.Invalid {
                translated, fits = TranslateRule(attachment, id, rule, draft, match)
              }
              if not fits {
                invalid = tooLarge
              }
              PublishTranslated(attachment, position, match, draft, translated)
            }
          }
          if invalid == "" and missing != "" {
            return missing, true
          }
          return invalid, false
        }

        var patchStatus = func(
          route RouteObject, parents []Parent, rejected, unresolved Fault, errors, warnings []string,
        ) {
          controllerName := extraContext.gatewayClass.controllerName
          entries := []any{}
          for _, parent := range parents[:min(len(parents), maxParents)] {
            problem := fallback(parent.Rejected, rejected)
            conditions := []any{Condition(route, "Accepted", problem), Condition(route, "ResolvedRefs", unresolved)}
            if warnings and not problem {
              conditions[0] = TrueCondition(route, "Accepted", "Accepted", abbreviate(join(warnings, "; "), 1024))
            }
            if errors and not problem and len(errors) < len(route.spec.rules) {
              message := abbreviate("Dropped Rule " + join(errors, "; "), 1024)
              conditions = append(conditions, TrueCondition(route, "PartiallyInvalid", "UnsupportedValue", message))
            }
            entry := map[string]any{"parentRef": parent.Ref, "controllerName": controllerName, "conditions": conditions}
            entries = append(entries, entry)
          }
          PatchStatusEntries(route, "parents", entries)
          // Who gets a host of the shared address is decided later.
          attachments := parents | flat_map(parent => parent.Attachments)
          if attachments and not rejected and not (attachments | reject(each => each.Gateway.isShared)) {
            shared.Publish("shared-route-status", ObjectKey(route), entries)
          }
        }

        var runPublishedHooks = func(route RouteObject, attachments []Attachment, isFaulty bool) {
          _ = render_glob "gateway-published-*" inherit_context
        }

        var PublishRoute = func(route RouteObject) {
          parents := Parents(route)
          if len(parents) < len(route.spec.parentRefs) {
            WarnOfMissingParents(route)
          }
          attachments := []Attachment{}
          for _, parent := range parents {
            attachments = append(attachments, parent.Attachments...)
            if parent.Rejected {
              problem := "Not attached to " + parent.Ref.kind + " " + parent.Ref.name + ". "
              recordEvent(route, parent.Rejected.reason, problem + parent.Rejected.message)
            }
          }
          options := map[string]any{}
          if targets := shared.SelectValues("route-inputs", "route-policies-of/" + ObjectKey(route)); targets {
            options["isTargeted"] = true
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
            options["isLargeClosedForm"], served = true, WithinClosedLimit(route, served)
          }

          unknown := UnknownFields(route)
          ReportUnknownFields(route, unknown)
          WarnOfRouteFields(route)

          var rules []RouteRule = fallback(route.spec.rules, []any{nil})
          errors, warnings, denials := []string{}, []string{}, []string{}
          var rejected, unresolved Fault
          for position, rule := range rules {
            field := "spec.rules[" + position + "]"
            if not isNil(rule.sessionPersistence) {
              rule = WithSession(route, position, merge(rule, nil))
            }
            closure := ClosingMessage(unknown | filter(each => AppliesToItem(each, "rules", position)))
            if message, awaitsPolicy := publishRule(route, served, position, rule, closure, options); message != "" {
              errors = append(errors, field + ": " + message)
              // Helm and Kustomize may apply a route before its policy.
              if awaitsPolicy {
                recordEvent(route, "PolicyNotFound", field + ": " + message + ". The rule returns 503 until it does.")
              } else {
                denials = append(denials, field + ": " + message)
              }
            } else if warning := ForwardBodyWarning(rule); warning != "" {
              warnings = append(warnings, field + ": " + warning)
              recordEvent(route, "UnsupportedField", field + ": " + warning + ".")
            }
            WarnOfEmptyHeaderList(route, field, rule.filters)
            if ignored := IgnoredFields(rule); ignored {
              problem := field + " is served without these unsupported settings: "
              recordEvent(route, "UnsupportedField", problem + join(ignored, ", "))
            }
            unresolved = unresolved | fallback(ReferenceProblem(route, rule)) | fallback(options.unresolved)
          }

          if options.awaitsPolicies {
            warnings = append(warnings, waiting)
          }
          if renderSubject.mode == "admission" and denials {
            fail(join(denials, "; "))
          } else if renderSubject.mode == "admission" and unresolved and unresolved.reason != "PolicyNotFound" {
            recordEvent(route, unresolved.reason, unresolved.message)
          }
          if renderSubject.rejected {
            rejected = Problem("UnsupportedValue", "The route is quarantined and answers 503. See its Events.")
          } else if options.closed {
            rejected = Problem("UnsupportedValue", "An access check cannot run, so it answers 503. See its Events.")
          } else if served and not (served | filter(each => len(each.Hostnames) > 0)) {
            rejected = Problem("NotAllowedByListeners", "Its hostnames are reserved for another namespace")
          } else if errors and len(errors) == len(rules) and not options.unresolved {
            rejected = Problem("UnsupportedValue", join(errors, "; "))
          } else {
            for _, attachment := range attachments {
              shared.Publish("gateway-attached/" + attachment.Listener.id, ObjectKey(route), true)
            }
          }
          unattached := parents | filter(parent => not isNil(parent.Rejected))
          runPublishedHooks(route, attachments, rejected or unresolved or errors or unattached)
          patchStatus(route, parents, rejected, unresolved, errors, warnings)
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
