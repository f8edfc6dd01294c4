# HAProxy notes how each backend's requests fail, and counts what each route's requests get. The agent reads both.
# See docs/concepts/request-outcomes.md.
templateSnippets:
  # The map exists only in memory. Its keys are BACKEND/STATE/GROUP, and its values are statuses. STATE is the
  # termination state, and GROUP one of eight groups of client addresses.
  backends-910-outcomes:
    template: |
      backend haptic-outcomes from haptic-base
          http-request set-var(txn.unused) be_name,map_str(virt@haptic-outcomes)

  # Many servers answer 400 to a protocol that they do not expect.
  backend-profile-910-outcomes:
    template: |
      {% key := "%[be_name]/%[txn.sess_term_state]/%[src,ipmask(32,64),crc32,mod(8)]" %}
      http-after-response set-map(virt@haptic-outcomes) {{ key }} %[status] if { status 400 500:599 }

  global-settings-910-route-outcomes:
    template: |
      {# The map has a file, because HAProxy before 3.2.6 can read an in-memory map in only one place. #}
      {% endings := fileRegistry.Register("file", "route-endings", "# HAProxy fills this map while it runs.\n") %}
          lua-load-per-thread {{ fileRegistry.Register("file", "outcomes.lua", render "outcomes.lua") }} {{ endings }}

  backends-911-route-outcomes:
    template: |
      backend haptic-successes from haptic-base
          stick-table type string len 400 size 100k expire 5m store gpc0

  # A pod's 2xx or 3xx is counted in the table haptic-successes, which is cheap. Any other is counted in a map, by
  # ROUTE|BACKEND|SERVER|STATE|STATUS|GRPC-STATUS|GROUP|REASON. src/agent/outcomes/route-counts.ts reads both.
  # txn.haptic_body is 1 for a good response without a length, and 0 for a known stream.
  frontend-filters-998-route-outcomes:
    template: |
      {% import "util-stick-counters" for StickCounter %}
      {%%
        const grpcFails = "{ var(txn.grpc) -m found } { res.hdr_val(grpc-status),set-var(txn.haptic_grpc) -m int gt 0 }"
        const other = "{ status 101 400:599 } || { var(txn.reason) -m found } || " + grpcFails
        const key = "%[var(txn.route_id)]|%[var(txn.backend_name)]|%[srv_name]|%[txn.sess_term_state]|%[status]|" +
          "%[var(txn.haptic_grpc)]|%[src,ipmask(32,64),crc32,mod(8)]|%[var(txn.reason)]"
        ending, endings := "var(txn.haptic_ending)", pathResolver.GetPath("route-endings", "file")
        next := "%[" + ending + ",map_str_int(" + endings + ",0),add(1)]"
        // Never true.
        const notesBody = "!{ res.fhdr(content-length,1) -m found } !{ int(0),set-var(txn.haptic_body) -m bool } " +
          "!{ res.fhdr(content-type,1) -m beg text/event-stream application/grpc } " +
          "!{ int(1),set-var(txn.haptic_body) -m bool }"
        isUncounted := sprintf("!{ sc_inc_gpc0(%d) -m found } || %s", StickCounter(10), notesBody)
      %%}
          http-response track-sc{{ StickCounter(10) }} var(txn.route_id) table haptic-successes
          http-after-response set-var-fmt(txn.haptic_ending) {{ key }} if {{ other }} || {{ isUncounted }}
          http-after-response set-map({{ endings }}) %[{{ ending }}] {{ next }} if { {{ ending }} -m found }

  # Only a log format is evaluated after a response's end. This item prints nothing. It reaches Lua only if the request
  # was aborted after it had reached a pod.
  outcomes-log-item:
    template: |
      {% const route = "concat(|,txn.haptic_body),concat(|,txn.route_id),concat(|,txn.backend_name)" %}
      {% const ending = "concat(|,txn.reason),concat(|,txn.haptic_ending)" %}
      %{-M}[txn.sess_term_state,ltrim(L),field(-2,HDL),{{ route }},{{ ending }},lua.haptic_unfinished]
