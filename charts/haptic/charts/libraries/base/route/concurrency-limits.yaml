# Counts the running requests for the step connection_limit. route-limits.lua sets the keys and compares the counts.
templateSnippets:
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
