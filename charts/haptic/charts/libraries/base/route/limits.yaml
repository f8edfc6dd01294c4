# Each namespace counts rates in tables of its own, so its clients cannot evict another's. route-limits.lua does the
# rest.
templateSnippets:
  util-route-limits:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-rules" for Rule -%}
      {%%
        const day = 86400000

        type Limit struct {
          // Tells the limits of one object apart.
          Name string
          Namespace string
          Requests int
          // Milliseconds. 0 limits concurrent requests.
          Period int
          // A template that identifies a client. The default is its address.
          Key string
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
        }

        // Declares all tables of a namespace, so that only its first limit reloads. Returns the one for the period.
        var tableFor = func(limit Limit) string {
          clients := min(max(limit.Clients, 102400), toint(extraContext.budgets.rateLimitClients))
          lines, selected := "", ""
          for longest in []int{10000, 600000, day, 12 * day} {
            name := sprintf("%s-%ds", limit.Namespace, longest / 1000)
            capacity := sprintf("size %d expire %d", 2 * clients, 2 * longest)
            lines += sprintf("    table %s type string len 20 %s store gpc0 # haptic:removable\n", name, capacity)
            table := "haptic-limits/" + name
            selects := sprintf("if { req.fhdr(x-table) -m str %s } # haptic:removable", table)
            Rule("counters", sprintf("http-request track-sc0 req.fhdr(x-key) table %s %s", table, selects))
            if selected == "" and limit.Period <= longest {
              selected = table
            }
          }
          // The largest size wins.
          rank := sprintf("%s %010d", limit.Namespace, 9999999999 - clients)
          shared.PublishRanked("rate-limit-tables", limit.Namespace, rank, lines)
          return selected
        }

        var LimitStep = func(limit Limit) string {
          limit.Period = min(limit.Period, 12 * day)
          table := tableFor(limit)
          step, fields := "connection_limit", []any{limit.Key, limit.Exempt, limit.Requests, limit.Status}
          if limit.Period > 0 {
            step, fields = "rate_limit", append([]any{limit.Name, table, limit.Period}, fields...)
          }
          if limit.Period > 0 and limit.Shared and extraContext.sharedRateLimit.enabled {
            if limit.Burst == 0 {
              limit.Burst = limit.Requests
            }
            step = "shared_rate_limit"
            fields = append(fields, limit.Algorithm, limit.Burst, extraContext.sharedRateLimit.failClosed)
          }
          if limit.Scope != "" {
            fields = append(fields, limit.Scope)
          }
          return Filter(step, fields...)
        }
      %%}

  # The old worker hands its counters to the new one through the local peer.
  global-top-200-rate-limits:
    template: |
      {% import "util-internal-socket" for InternalSocket %}
      {% if incremental_value_count("routes", "rate-limit-tables") > 0 %}

      peers haptic-limits # haptic:removable
          bind {{ InternalSocket("peers") }} # haptic:removable
          server "${HAPROXY_LOCALPEER-local}" # haptic:removable
      {{ incremental_ranked_fragments("routes", "rate-limit-tables") }}
      {% end %}

  # One table is enough: an entry is in use while its requests run, so it cannot be evicted.
  backends-210-connection-limits:
    template: |

      backend route_connections from haptic-base
          stick-table type binary len 20 size 1m expire 1s store conn_cur
