# A nearly full pod keeps room for its healthy routes. See docs/concepts/overload.md.
templateSnippets:
  global-settings-201-overload:
    template: |
      {% import "util-stick-counters" for StickCounterCount %}
          # Counters 0 to 2 stay free for users' own snippets.
          tune.stick-counters {{ StickCounterCount() }}

  # fullconn only gives the metrics the limit.
  backends-111-running-requests:
    template: |
      backend haptic-requests from haptic-base
          stick-table type binary len 8 size 100k expire 30s store conn_cur,gpc0_rate(5s)
          fullconn {{ extraContext.maxconn }}

  util-overload:
    template: |
      {% import "util-body-hop-weight" for BodyHopWeight %}
      {% import "util-client-connections" for ClientCounts, ConnectionLimit %}
      {% import "util-stick-counters" for StickCounter %}
      {%%
        // Requests are counted for the pod from busyLevel connections on, and for each route once the pod is busy.
        var podCounter = StickCounter(8)
        var routeCounter = StickCounter(9)
        var podRequests = sprintf("sc_conn_cur(%d)", podCounter)
        var maxconn = toint(extraContext.maxconn)
        var share = toint(extraContext.budgets.backendShare)
        var busyLevel = maxconn * min(20, share) / 200
        // The room, in requests, that is kept for routes with few requests.
        var Reserve = maxconn * min(10, 100 - share) / 100

        // The condition that the room is below `level`, and the route's requests exceed the room divided by `divisor`.
        var Exceeds = func(level int, divisor int) string {
          requests := sprintf("sc_conn_cur(%d)", routeCounter)
          const format = "{ var(txn.haptic_room) -m int lt %d } { %s,mul(%d),sub(txn.haptic_room) gt 0 } { %s gt %d }"
          return sprintf(format, level, requests, divisor, requests, max(2, maxconn / 1000))
        }
      %%}

      {# Counting takes locks, so a pod with few connections skips it. `only` is "" or " ACL". #}
      {% macro CountPod(rule string, only string) %}
          {% store := "set-var(txn.haptic_clients),and(0) -m bool # haptic:no-guard" %}
          # Overload: a busy pod counts its requests. The ACL adds up the clients near the limit, and always matches.
          acl haptic_sums act_conn le {{ maxconn * 4 / 5 }}
          acl haptic_sums int(0),table_conn_cur(client_connections),{{ store }}
          {% for count in ClientCounts() %}
          acl haptic_sums {{ count }},add(txn.haptic_clients),{{ store }}
          {% end %}
          acl haptic_sums always_true
          {% isBusy := sprintf("{ act_conn gt %d }", busyLevel) %}
          {{ rule }} track-sc{{ podCounter }} int(0) table haptic-requests if {{ isBusy }}{{ only }} haptic_sums
      {%- end %}

      {# txn.haptic_room is the number of further requests that fit, or of connections if that is smaller. #}
      {% macro CountRoute(rule string, only string) %}
          {% route := "str(),concat(,txn.route_id),concat(,txn.backend_name),xxh64" %}
          {% store := ",set-var(txn.haptic_room) -m found }" %}
          {% weighHops := sprintf("{ be_conn(body_limit),mul(%d)", BodyHopWeight - 1) + store %}
          {% setRoom := sprintf("{ %s,add(txn.haptic_room),neg,add(%d)", podRequests, maxconn) + store %}
          {% connections := sprintf("var(txn.haptic_clients),neg,add(%d)", ConnectionLimit()) %}
          {% isNearLimit := "{ var(txn.haptic_clients) -m found }" %}
          {% isQuiet := sprintf("!{ %s gt %d } !%s", podRequests, busyLevel / 2, isNearLimit) %}
          {% hasRoom := sprintf("!{ sc_tracked(%d) } || %s", podCounter, isQuiet) %}
          {% unset := sprintf("!%s || !%s", weighHops, setRoom) %}
          # Overload: the last room is for routes with few requests.
          {{ rule }} track-sc{{ routeCounter }} {{ route }} table haptic-requests unless {{ hasRoom }} || {{ unset }}
          {{ rule }} set-var(txn.haptic_room,ifgt) {{ connections }} if {{ isNearLimit }}{{ only }}
      {%- end %}

  # Idle HTTP/1.1 clients may take four fifths of maxconn, or the spare connections if those are more.
  frontend-extra-000-overload:
    template: |
      {% import "util-overload" for CountPod %}
      {% level := max(toint(extraContext.maxconn) * 4 / 5, toint(extraContext.spareConnections)) %}
      {{ CountPod("http-request", "") }}
          acl haptic_makes_room var(txn.haptic_clients) -m int gt {{ level }}
          acl haptic_makes_room var(txn.reason) -m str backend_share overload
          http-after-response set-header Connection close if haptic_makes_room !{ status 101 }

  # It precedes the guards and filters, because requests also wait there, for a body or an auth service. A route that
  # has responded lately gets more room. Refusing an HTTP/2 request frees no connection, so only requests limit it.
  frontend-filters-015-overload:
    template: |
      {% import "util-overload" %}
      {% import "util-stick-counters" for StickCounter %}
      {% if Reserve > 0 %}
      {{ CountRoute("http-request", " { fc_http_major 1 }") }}
          {% counter := StickCounter(9) %}
          {% isSilent := Exceeds(Reserve, 16) + sprintf(" { sc_gpc0_rate(%d) 0 }", counter) %}
          http-request set-var(txn.reason) str(overload) if {{ Exceeds(Reserve / 2, 1) }} || {{ isSilent }}
          {% isRefused := "{ var(txn.reason) -m str overload }" %}
          {% measure := "{ req.body_len,set-var(txn.haptic_received) -m found }" %}
          {# After a 503, HAProxy would keep an HTTP/1.1 connection until the rest of the body has arrived. #}
          acl haptic_uploads req.hdr_val(content-length),sub(txn.haptic_received) -m int gt 0
          acl haptic_uploads req.fhdr(transfer-encoding) -m found
          http-request reject if {{ isRefused }} { fc_http_major 1 } {{ measure }} haptic_uploads
          http-request deny deny_status 503 if {{ isRefused }}
          http-response sc-inc-gpc0({{ counter }}) if { sc_tracked({{ counter }}) } { status lt 500 }
      {% end %}

  # A connection of a TCP or TLS route counts as one request, unless a guard of all routes has rejected it.
  frontend-tcp-overload:
    template: |
      {% import "util-overload" %}
      {% if guards := render_glob "frontend-tcp-guards-*"; strip(guards) != "" %}
      {{ guards }}
      {% end %}
      {% if Reserve > 0 %}
      {{ CountPod("tcp-request content", " { var(txn.backend_name) -m found }") }}
      {{ CountRoute("tcp-request content", "") }}
          tcp-request content reject if {{ Exceeds(Reserve, 4) }}
      {% end %}
