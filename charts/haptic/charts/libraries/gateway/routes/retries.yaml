# Translates a rule's timeouts and retry to backend options.
templateSnippets:
  util-gateway-retries:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-route-records" -%}
      {%%
        // HAProxy's longest timeout, about 24 days.
        const unlimited = 2000000000

        // The statuses on which HAProxy can retry.
        var RetryCodes = []int{401, 403, 404, 408, 421, 425, 500, 501, 502, 503, 504}

        // A timeout that is absent or "0s" is unlimited.
        var milliseconds = func(timeout string) int {
          if timeout == "" {
            return unlimited
          }
          duration, _ := parseDuration(timeout)
          if value := toint(duration.Milliseconds()); value > 0 {
            return min(value, unlimited)
          }
          return unlimited
        }

        var readRetry = func(retry Retry, timeouts Timeouts) RetrySpec {
          conditions := []any{"conn-failure", "empty-response"}
          if timeouts.backendRequest {
            conditions = append(conditions, "response-timeout")
          }
          for _, code := range RetryCodes {
            if retry.codes contains code {
              conditions = append(conditions, code)
            }
          }
          attempts := max(0, min(toint(fallback(retry.attempts, 3)), 100))
          return RetrySpec{attempts: attempts, conditions: toStringSlice(conditions)}
        }

        // Backend options for a rule's retries and the timeout of one attempt.
        var AttemptOptions = func(rule RouteRule) BackendSpec {
          options, timeouts := BackendSpec{}, Timeouts(rule.timeouts)
          if timeouts {
            timeout := min(milliseconds(timeouts.request), milliseconds(timeouts.backendRequest))
            options.settings = map[string]any{"timeout server": timeout + "ms"}
          }
          if not isNil(rule.retry) {
            options.retry = readRetry(rule.retry, timeouts)
          }
          return options
        }

        // Options for a second backend that limits the time of all attempts together, or nil if the rule needs none.
        var DeadlineOptions = func(rule RouteRule) BackendSpec {
          timeouts := Timeouts(rule.timeouts)
          if isNil(rule.retry) or milliseconds(timeouts.request) == unlimited {
            return nil
          }
          return BackendSpec{settings: map[string]any{"timeout server": milliseconds(timeouts.request) + "ms"}}
        }
      %%}
