# Builds the step for a rate limit or a limit on concurrent requests. limit-tables.yaml has the stick tables.
templateSnippets:
  util-route-limits:
    template: |
      {%- import "util-declared-tables" for DeclaredTables -%}
      {%- import "util-limit-tables" -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        type Limit struct {
          // Tells the limits of one object apart.
          Name string
          Namespace string
          Requests int
          // Milliseconds. 0 limits concurrent requests.
          Period int
          // A template that identifies a client. The default is its address.
          Key string
          // Without a Key, the public IPv6 addresses that differ only in this many last bits count as one client.
          HostBits int
          // An id from AddressList.
          Exempt string
          Status int
          // The number of clients to track, if more than the default.
          Clients int
          // Objects with the same scope share a limit. By default each object has its own.
          Scope string
          // One budget for all pods, if the shared store is enabled. The next two fields apply only there.
          Shared bool
          // "token-bucket", the default, or "gcra".
          Algorithm string
          // The requests that may arrive at once. The default is Requests.
          Burst int
          // Requests that may arrive at once in addition to Requests, unless Burst is set.
          Extra int
          // A rate limit's rejection tells the client when to try again.
          RetryAfter bool
        }

        // Declares all tables of a namespace, and returns the one for the period.
        var tableFor = func(limit Limit) string {
          namespace, clients, marker := limit.Namespace, TableClients(limit.Clients), "haptic:deferred"
          if clients > TableClients(0) {
            // The spare tables are too small, so this needs a reload.
            marker = "haptic:removable"
          }
          // The largest size wins.
          rank := sprintf("%s %010d", namespace, 9999999999 - clients)
          shared.PublishRanked("rate-limit-tables", namespace, rank, TableLines(namespace, clients, marker))
          shared.PublishRanked("rate-limit-counters", namespace, namespace, CounterRules(namespace, "haptic:deferred"))
          MapEntry("annotation-data.map", "rate-limits/" + namespace, "1", namespace)
          for longest in TablePeriods {
            if limit.Period <= longest {
              table := "haptic-limits/" + TableName(namespace, longest)
              DeclaredTables[table] = true
              return table
            }
          }
          return ""
        }

        // Returns the step connection_limit, rate_limit or shared_rate_limit.
        var LimitStep = func(limit Limit) string {
          limit.Period = min(limit.Period, 12 * Day)
          step, fields := "connection_limit", []any{limit.Key, limit.Exempt, limit.Requests, limit.Status}
          if limit.Period > 0 {
            step = "rate_limit"
            fields = append([]any{limit.Name, tableFor(limit), limit.Period}, fields...)
          }
          if limit.Burst > 0 {
            limit.Extra = 0
          }
          if limit.Period > 0 and limit.Shared and extraContext.sharedRateLimit.enabled {
            if limit.Burst == 0 {
              limit.Burst = limit.Requests
            }
            step = "shared_rate_limit"
            fields = append(fields, limit.Algorithm, limit.Burst, extraContext.sharedRateLimit.failClosed)
          }
          if limit.Key != "" {
            limit.HostBits = 0
          }
          if limit.Period == 0 {
            limit.RetryAfter, limit.Extra = false, 0
          }
          // Optional fields are empty, or left out at the end.
          unwritten := []any{}
          for value in []any{limit.Scope, limit.HostBits, limit.RetryAfter, limit.Extra} {
            if value {
              fields = append(append(fields, unwritten...), value)
              unwritten = []any{}
            } else {
              unwritten = append(unwritten, "")
            }
          }
          return Filter(step, fields...)
        }
      %%}
