templateSnippets:
  util-gateway-routes:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-attach" -%}
      {%- import "util-gateway-backends" for ErrorBackend, IsStreamRoute -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-filters" for RuleAction -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-matches" for PublishMatch, ReadMatches -%}
      {%- import "util-gateway-status-entries" for PatchStatusEntries -%}
      {%- import "util-gateway-validate" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-filters" for MaxChainLength -%}
      {%%
        const maxParents = 32
        const tooLarge = "its matches, filters and backends exceed 10 kB when encoded"

        // Returns why the rule is invalid, or "". A rule with an invalid match is dropped. Any other invalid rule answers
        // with an error, so that its requests do not reach a less specific rule.
        var publishRule = func(route any, attachments []Attachment, position int, rule any) string {
          matches := ReadMatches(route, rule)
          for _, match := range matches {
            if match.Error != "" {
              return match.Error
            } else if len(match.Conditions) > MaxChainLength {
              return tooLarge
            }
          }
          invalid := RuleError(rule)
          id := toLower(ObjectKey(route)) + "/" + position
          for _, attachment := range attachments {
            for _, match := range matches {
              target := ErrorBackend(route) + ":" + id
              if renderSubject.rejected {
                target = "service_unavailable:" + id
              } else if invalid == "" {
                if backend, chain := RuleAction(attachment, rule, match.Path); len(chain) + len(match.Conditions) > MaxChainLength {
                  invalid = tooLarge
                } else {
                  target = trimSuffix(backend + ":" + id + ":" + chain, ":")
                }
              }
              if not IsStreamRoute(route) {
                PublishMatch(attachment, position, match, target)
                continue
              }
              for _, hostname := range attachment.Hostnames {
                HostEntry(hostname, attachment.Listener.id, target, AgeRank(route))
              }
            }
          }
          return invalid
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
            entries = append(entries, map[string]any{"parentRef": parent.Ref, "controllerName": controllerName, "conditions": conditions})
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
              recordEvent(route, parent.Rejected.reason, "Not attached to " + parent.Ref.kind + " " + parent.Ref.name + ". " + parent.Rejected.message)
            }
          }
          served := attachments | filter(attachment => IsValid(attachment.Listener))

          rules := toSlice(fallback(route.spec.rules, []any{nil}))
          errors := []string{}
          var rejected, unresolved any
          for position, rule := range rules {
            field := "spec.rules[" + position + "]"
            if message := publishRule(route, served, position, rule); message != "" {
              errors = append(errors, field + ": " + message)
            }
            if ignored := IgnoredFields(rule); ignored {
              recordEvent(route, "UnsupportedField", field + " is served without these unsupported settings: " + join(ignored, ", "))
            }
            unresolved = fallback(unresolved, ReferenceProblem(route, rule))
          }

          if renderSubject.mode == "admission" and errors {
            fail(join(errors, "; "))
          } else if renderSubject.mode == "admission" and unresolved {
            recordEvent(route, unresolved.reason, unresolved.message)
          }
          if renderSubject.rejected {
            rejected = Problem("UnsupportedValue", "The route is quarantined and answers 503. See its Events.")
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
      consumes: [gateway-parents]
      optionalConsumes: [gateway-backend-tls]
      effects: [publishValue, recordEvent, statusPatch]
      runsWhenRejected: true
    template: &publish |
      {%- import "util-gateway-routes" for PublishRoute -%}
      {%- PublishRoute(item) -%}

  routes-521-gateway-grpc:
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental:
      source: grpcRoutes
      group: routes
      consumes: [gateway-parents]
      optionalConsumes: [gateway-backend-tls]
      effects: [publishValue, recordEvent, statusPatch]
      runsWhenRejected: true
    template: *publish

  routes-522-gateway-tls:
    requires: [gatewayClasses, gateways, referenceGrants, tlsRoutes]
    incremental:
      source: tlsRoutes
      group: routes
      consumes: [gateway-parents]
      optionalConsumes: [gateway-backend-tls]
      effects: [publishValue, recordEvent, statusPatch]
      runsWhenRejected: true
    template: *publish

  routes-523-gateway-tcp:
    requires: [gatewayClasses, gateways, referenceGrants, tcpRoutes]
    incremental:
      source: tcpRoutes
      group: routes
      consumes: [gateway-parents]
      optionalConsumes: [gateway-backend-tls]
      effects: [publishValue, recordEvent, statusPatch]
      runsWhenRejected: true
    template: *publish
