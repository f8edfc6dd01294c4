# Publishes one rule of a route on all of its listeners: served, answering with an error, or waiting for its policies.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-route-options:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // The variable `options` of hooks. All rules of a route share it, and hooks may add keys to cache their work.
        type RouteOptions record {
          // isTargeted         an HAProxyRoutePolicy names the route in its targetRefs
          // isLargeClosedForm  the route is quarantined and gets only the entries of closed-form.yaml
          // awaitsPolicies     a rule waits, as stale-policies.yaml describes
          // closed             a guard of a rule cannot be enforced
          isTargeted, isLargeClosedForm, awaitsPolicies, closed bool
          // A reference that a hook could not resolve.
          unresolved Fault
        }
      %%}

  util-gateway-publish-rule:
    template: |
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for ErrorBackend -%}
      {%- import "util-gateway-claims" for ClaimMatches -%}
      {%- import "util-gateway-closed-form" for CloseMatches -%}
      {%- import "util-gateway-matches" for ReadMatches -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-route-options" -%}
      {%- import "util-gateway-rules" for DraftOf, PublishTranslated, RuleID, TranslateRule -%}
      {%- import "util-gateway-validate" for RuleError -%}
      {%- import "util-gateway-waiting-rule" -%}
      {%- import "util-gateway-waits" for WaitOf -%}
      {%- import "util-route" for Route -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%%
        // Returns why the rule is invalid, or "", and whether it only lacks its policy. A rule with an invalid match
        // is dropped. Any other answers with an error, so that its requests do not reach a less specific rule.
        // `closure` describes an unknown field that may protect the rule, or is "".
        var PublishRule = func(
          route RouteObject, attachments []Attachment, position int, rule RouteRule, closure string,
          options RouteOptions,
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

          invalid, missingPolicy := RuleError(rule), ""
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
              missingPolicy = draft.Invalid
            } else if draft.Invalid {
              invalid = draft.Invalid
            }
            answers503 := draft.Closed or draft.Invalid
            if wait := WaitOf(attachment, rule, draft.IsChallenge); wait.State != "confirmed" {
              options.awaitsPolicies = true
              if invalid == "" and not answers503 {
                PublishWaitingRule(attachment, position, matches, draft, wait.Earlier, options)
                continue
              }
            }
            for _, match := range matches {
              translated, fits := Route{ID: id, Backend: ErrorBackend(route)}, true
              if invalid == "" or answers503 {
                translated, fits = TranslateRule(attachment, id, rule, draft, match)
              }
              if not fits {
                invalid = "its matches, filters and backends exceed 200 kB when encoded"
              }
              PublishTranslated(attachment, position, match, draft, translated)
            }
          }
          if invalid == "" and missingPolicy != "" {
            return missingPolicy, true
          }
          return invalid, false
        }
      %%}
