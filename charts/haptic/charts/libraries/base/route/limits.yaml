# Each namespace counts rates in tables of its own, so its clients cannot evict another's. HAProxy cannot add a table at
# run time, so until the next reload a namespace leases a set of spare ones (spare-tables.lua). route-limits.lua does
# the rest.
templateSnippets:
  util-limit-tables:
    template: |
      {%%
        const Day, DefaultClients = 86400000, 102400

        // A set has one table for each of these longest periods, in milliseconds.
        var TablePeriods = []int{10000, 600000, Day, 12 * Day}

        var TableName = func(set string, longest int) string {
          return sprintf("%s-%ds", set, longest / 1000)
        }

        var TableClients = func(wanted int) int {
          return min(max(wanted, DefaultClients), toint(extraContext.budgets.rateLimitClients))
        }

        // The lines of a set for the peers section. A client has up to three entries that matter.
        var TableLines = func(set string, clients int, marker string) string {
          lines := ""
          for longest in TablePeriods {
            capacity := sprintf("size %d expire %d", 3 * clients, 2 * longest)
            name := TableName(set, longest)
            lines += sprintf("    table %s type string len 20 %s store gpc0 # %s\n", name, capacity, marker)
          }
          return lines
        }

        // The rules with which HAProxy 3.0 counts in the tables of a set.
        var CounterRules = func(set string, marker string) string {
          lines := ""
          for longest in TablePeriods {
            table := "haptic-limits/" + TableName(set, longest)
            selects := sprintf("if { req.fhdr(x-table) -m str %s }", table)
            lines += sprintf("    http-request track-sc0 req.fhdr(x-key) table %s %s # %s\n", table, selects, marker)
          }
          return lines
        }
      %%}

  util-spare-tables:
    template: |
      {%%
        // There is a set for every namespace with limits, because all of them may be newer than the worker. No
        // namespace has a dot in its name.
        var SpareSets = func() []string {
          const step = 16
          sets := []string{}
          for i in seq((incremental_value_count("routes", "rate-limit-tables") / step + 1) * step) {
            sets = append(sets, "spare." + (i + 1))
          }
          return sets
        }
      %%}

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

        var LimitStep = func(limit Limit) string {
          limit.Period = min(limit.Period, 12 * Day)
          step, fields := "connection_limit", []any{limit.Key, limit.Exempt, limit.Requests, limit.Status}
          if limit.Period > 0 {
            step, fields = "rate_limit", append([]any{limit.Name, tableFor(limit), limit.Period}, fields...)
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
              fields, unwritten = append(append(fields, unwritten...), value), []any{}
            } else {
              unwritten = append(unwritten, "")
            }
          }
          return Filter(step, fields...)
        }
      %%}

  # The old worker hands its counters to the new one through the local peer.
  global-top-200-rate-limits:
    template: |
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-limit-tables" for TableClients, TableLines %}
      {% import "util-spare-tables" for SpareSets %}

      # Rate limit counters. A namespace's first limit borrows spare tables, so that it needs no reload.
      peers haptic-limits
          bind {{ InternalSocket("peers") }}
          server "${HAPROXY_LOCALPEER-local}"
      {{ incremental_ranked_fragments("routes", "rate-limit-tables") -}}
      {% for set in SpareSets() %}
      {{ TableLines(set, TableClients(0), "haptic:removable") -}}
      {% end %}

  # Unlike the other scripts, this one has a single state for all threads.
  global-settings-410-spare-tables:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% script := fileRegistry.Register("file", "spare-tables.lua", render "spare-tables.lua") %}
      {% socket := "${HAPTIC_WORKER_SOCKET-" + pathResolver.GetBaseDir() + "/haproxy-worker.sock}" %}
          lua-load {{ script }} "{{ socket }}.leases" {{ MapPath("annotation-data") }}

  route-checks-limits:
    template: |
      {% import "util-limit-tables" for CounterRules %}
      {% import "util-spare-tables" for SpareSets %}
          http-request set-var(txn.namespace) req.fhdr(x-namespace) if { path /lease }
          http-request return status 204 hdr x-set %[lua.lease_tables] if { path /lease }
      {% if not capabilities.supports_table_increment %}
          .if version_before(3.2)
      {{ incremental_ranked_fragments("routes", "rate-limit-counters") }}
          {% for set in SpareSets() %}
      {{ CounterRules(set, "haptic:removable") -}}
          {% end %}
          {% const exceeds = "{ req.hdr(x-most) -m len 1: } { req.hdr_val(x-most),sub(txn.count) -m int lt 0 }" %}
          http-request set-var(txn.count) sc0_get_gpc0,add(1) if { path /count }
          http-request set-var(txn.count) sc0_inc_gpc0 unless !{ path /count } || {{ exceeds }}
          http-request return status 204 hdr x-count %[var(txn.count)] if { path /count }
          .endif
      {% end %}

  # Follows the rules of route-checks-limits, which track the entry.
  route-checks-clear-limit:
    template: |
      {% if not capabilities.supports_table_increment %}
          http-request set-var(txn.count) sc0_clr_gpc0 if { path /clear }
          http-request return status 204 hdr x-count %[var(txn.count)] if { path /clear }
      {% end %}

  util-concurrency-limits:
    template: |
      {%%
        // Each limit on concurrent requests of a route needs a stick counter. route-limits.lua has the same list.
        var ConcurrencyCounters = []int{3, 5, 6, 7}
      %%}

  route-track-connections:
    template: |
      {% import "util-concurrency-limits" for ConcurrencyCounters %}
      {% import "util-stick-counters" for StickCounter %}
      {% for usual in ConcurrencyCounters %}
          {% key, counter := "var(txn.limit_key_" + usual + ")", StickCounter(usual) %}
          {% if counter != usual %}
          http-request set-var(txn.haptic_counter_{{ usual }}) int({{ counter }}) if { {{ key }} -m found }
          {% end %}
          http-request track-sc{{ counter }} {{ key }},sha1 table route_connections if { {{ key }} -m found }
      {% end %}

  # One table is enough: an entry is in use while its requests run, so it cannot be evicted.
  backends-210-connection-limits:
    template: |
      backend route_connections from haptic-base
          stick-table type binary len 20 size 1m expire 1s store conn_cur
