# The stick tables of rate limits.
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

        // The number of clients that a table holds, within the budget.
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

  # Answers Lua's requests to lease spare tables, and before HAProxy 3.2 to count a request.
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
