templateSnippets:
  util-gateway-routes:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-acme" for IsChallengeRule -%}
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" -%}
      {%- import "util-gateway-backends" for ErrorBackend, IsStreamRoute -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-filters" for RuleAction -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-matches" for Match, PublishMatch, ReadMatches -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-gateway-validate" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-gateway-reservations" for WithoutReservedHosts -%}
      {%- import "util-route" for EncodeRoute, Route -%}
      {%%
        const maxParents = 32
        const maxEncodedLength = 200000
        const tooLarge = "its matches, filters and backends exceed 200 kB when encoded"

        // Each gateway-route-* snippet sees the route's `object`, its `attachment` and the scratch map `options`, and
        // changes `route`: it may add flags, set policy to steps that run before the filters, or set closed.
        // firstSteps run before CORS, and lastSteps after the filters. documents are further exact paths, which the
        // steps answer themselves. backendSettings go to the gateway-backend-* snippets. The rule stays invalid until
        // a snippet has found the policy that policyName names. isChallenge marks a rule for ACME challenges.
        var policyOf = func(attachment Attachment, id string, rule any, options map[string]any) map[string]any {
          name, invalid := PolicyReference(rule)
          object := attachment.Route
          route := map[string]any{"id": id, "flags": []string{}, "policyName": name, "invalid": invalid}
          route["isChallenge"] = IsChallengeRule(rule)
          if name != "" {
            route["invalid"] = "the HAProxyRoutePolicy " + toJSON(name) + " does not exist"
            route["unresolved"] = Problem("PolicyNotFound", route.invalid)
          }
          _ = render_glob "gateway-route-*" inherit_context
          if route.closed {
            options["closed"] = true
          }
          if route.unresolved {
            options["unresolved"] = route.unresolved
          }
          return route
        }

        var withSession = func(route any, position int, rule map[string]any) any {
          _ = render "gateway-rule-session" inherit_context
          return rule
        }

        // Returns why the rule is invalid, or "", and whether it only lacks its policy. A rule with an invalid match
        // is dropped. Any other answers with an error, so that its requests do not reach a less specific rule.
        var publishRule = func(
          route any, attachments []Attachment, position int, rule any, options map[string]any,
        ) (string, bool) {
          matches := ReadMatches(route, rule)
          for _, match := range matches {
            if match.Error != "" {
              return match.Error, false
            }
          }
          invalid, missing := RuleError(rule), ""
          id := toLower(ObjectKey(route)) + "/" + position
          for _, attachment := range attachments {
            policy := map[string]any{"closed": true}
            if not renderSubject.rejected {
              policy = policyOf(attachment, id, rule, options)
            }
            if policy.unresolved.reason == "PolicyNotFound" {
              missing = policy.invalid
            } else if policy.invalid {
              invalid = policy.invalid
            }
            configured := rule
            if policy.backendSettings {
              configured = merge(rule, map[string]any{"backendSettings": policy.backendSettings})
            }
            for _, match := range matches {
              translated := Route{ID: id, Backend: ErrorBackend(route)}
              if policy.closed or policy.invalid {
                translated.Backend = "service_unavailable"
              } else if invalid == "" {
                action := RuleAction(attachment, configured, match.Path)
                if len(action.Steps) + len(match.Conditions) > maxEncodedLength {
                  invalid = tooLarge
                } else {
                  steps := tostring(policy.firstSteps) + action.CORS + tostring(policy.policy) + action.Steps
                  steps += tostring(policy.lastSteps)
                  translated = Route{id, action.Backend, toStringSlice(policy.flags), steps}
                }
              }
              if not IsStreamRoute(route) {
                PublishMatch(attachment, position, match, EncodeRoute(translated))
                for path in toStringSlice(policy.documents) {
                  translated.Backend = "service_unavailable"
                  PublishMatch(attachment, position, &Match{Marker: "=", Path: path}, EncodeRoute(translated))
                }
                continue
              }
              for _, hostname := range attachment.Hostnames {
                HostEntry(hostname, attachment.Listener.id, EncodeRoute(translated), AgeRank(route))
              }
            }
          }
          if invalid == "" and missing != "" {
            return missing, true
          }
          return invalid, false
        }

        var patchStatus = func(route any, parents []Parent, rejected any, unresolved any, errors []string) {
          controllerName := extraContext.gatewayClass.controllerName
          entries := []any{}
          for _, parent := range parents[:min(len(parents), maxParents)] {
            problem := fallback(parent.Rejected, rejected)
            conditions := []any{Condition(route, "Accepted", problem), Condition(route, "ResolvedRefs", unresolved)}
            if errors and not problem {
              message := abbreviate("Dropped Rule " + join(errors, "; "), 1024)
              conditions = append(conditions, TrueCondition(route, "PartiallyInvalid", "UnsupportedValue", message))
            }
            entry := map[string]any{"parentRef": parent.Ref, "controllerName": controllerName, "conditions": conditions}
            entries = append(entries, entry)
          }
          PatchStatusEntries(route, "parents", entries)
        }

        var PublishRoute = func(route any) {
          parents := Parents(route)
          if not parents {
            return
          }
          attachments := []Attachment{}
          for _, parent := range parents {
            attachments = append(attachments, parent.Attachments...)
            if parent.Rejected {
              problem := "Not attached to " + parent.Ref.kind + " " + parent.Ref.name + ". "
              recordEvent(route, parent.Rejected.reason, problem + parent.Rejected.message)
            }
          }
          served := attachments | filter(each => IsValid(each.Listener)) | map(each => WithoutReservedHosts(each))

          rules := toSlice(fallback(route.spec.rules, []any{nil}))
          errors, denials, options := []string{}, []string{}, map[string]any{}
          var rejected, unresolved any
          for position, rule := range rules {
            field := "spec.rules[" + position + "]"
            if not isNil(rule.sessionPersistence) {
              rule = withSession(route, position, merge(rule, nil))
            }
            if message, awaitsPolicy := publishRule(route, served, position, rule, options); message != "" {
              errors = append(errors, field + ": " + message)
              // Helm and Kustomize may apply a route before its policy.
              if awaitsPolicy {
                recordEvent(route, "PolicyNotFound", field + ": " + message + ". The rule returns 503 until it does.")
              } else {
                denials = append(denials, field + ": " + message)
              }
            }
            if ignored := IgnoredFields(rule); ignored {
              problem := field + " is served without these unsupported settings: "
              recordEvent(route, "UnsupportedField", problem + join(ignored, ", "))
            }
            unresolved = unresolved | fallback(ReferenceProblem(route, rule)) | fallback(options.unresolved)
          }

          if renderSubject.mode == "admission" and denials {
            fail(join(denials, "; "))
          } else if renderSubject.mode == "admission" and unresolved and unresolved.reason != "PolicyNotFound" {
            recordEvent(route, unresolved.reason, unresolved.message)
          }
          if renderSubject.rejected {
            rejected = Problem("UnsupportedValue", "The route is quarantined and answers 503. See its Events.")
          } else if options.closed {
            rejected = Problem("UnsupportedValue", "A guard cannot be enforced, so it answers 503. See its Events.")
          } else if served and not (served | filter(each => len(each.Hostnames) > 0)) {
            rejected = Problem("NotAllowedByListeners", "Its hostnames are reserved for another namespace")
          } else if errors and len(errors) == len(rules) {
            rejected = Problem("UnsupportedValue", join(errors, "; "))
          } else {
            for _, attachment := range attachments {
              shared.Publish("gateway-attached/" + attachment.Listener.id, ObjectKey(route), true)
            }
          }
          patchStatus(route, parents, rejected, unresolved, errors)
        }
      %%}

  routes-520-gateway-http:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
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
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental:
      source: grpcRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: *publish

  routes-522-gateway-tls:
    requires: [gatewayClasses, gateways, referenceGrants, tlsRoutes]
    incremental:
      source: tlsRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: *publish

  routes-523-gateway-tcp:
    requires: [gatewayClasses, gateways, referenceGrants, tcpRoutes]
    incremental:
      source: tcpRoutes
      group: routes
      consumes: [gateway-parents, route-inputs]
      optionalConsumes: [gateway-backend-tls, gateway-reservations]
      effects: [publishValue, recordEvent, registerFile, statusPatch]
      runsWhenRejected: true
    template: *publish
