# What clients get from a worker that is about to be replaced or stopped.
templateSnippets:
  # While a reload is deferred, the controller points a route here if the running worker cannot enforce its guards.
  backends-900-reload-pending:
    template: |
      backend haptic-reload-pending from haptic-base
          http-request set-var(txn.reason) str(reload_pending)
          http-request return status 503 default-errorfiles

  # A request that is under way during a reload can take its hop to the other worker, which may lack its backend.
  backends-901-worker-replaced:
    template: |
      {% import "util-reason" for Reason %}
      backend haptic-worker-replaced from haptic-base
          http-request return status 503 default-errorfiles if {{ Reason("worker_replaced") }}
          http-after-response set-header Retry-After 0

  # A stopping HAProxy closes its internal listeners but keeps idle client connections, whose next request could then
  # not be authenticated or relayed. The agent sets this variable first, and waits until those connections have ended.
  frontend-extra-900-closing:
    template: |
      {# An upgrade needs its own Connection header. #}
          acl closing var(proc.haptic.closing) -m bool
          {# After a refusal of "Expect: 100-continue", the client's next request would be read as the missing body. #}
          acl expects_continue var(txn.expects_continue) -m found
          acl refused status ge 300
          http-after-response set-header Connection close if closing !{ status 101 } || expects_continue refused

  global-settings-401-last-requests:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("last-requests.lua", render "last-requests.lua") -}}

  # An old worker serves one more request on each idle connection, with the guards and pods that it had at the reload.
  # If it cannot connect to those pods, the client may retry at once: its next connection reaches the new worker.
  frontend-filters-996-last-requests:
    template: |
      {% import "util-reason" for Reason %}
      {% unreachable := "{ txn.sess_term_state -m beg SC sC } " + Reason("worker_replaced") %}
          http-request lua.haptic_check_hops if { stopping } # An old worker uses only pods that it knows
          http-after-response set-header Retry-After 0 if { stopping } {{ unreachable }}

  route-checks-pods:
    template: |
      {# Tells an old worker which pods a backend has now. #}
          http-request return status 204 hdr x-pods %[lua.haptic_pods] if { path /pods }
