# Counts the requests that a feature handled without the service that it depends on. The agent exports the counts. See
# docs/guides/monitoring.md#degraded-service.
templateSnippets:
  # Unlike the route scripts, this one has a single state for all threads.
  global-settings-430-degraded:
    template: |
      {% if strip(render_glob "degraded-rules-*") != "" %}
          lua-load {{ fileRegistry.Register("file", "degraded.lua", render "degraded.lua") }}
      {% end %}

  frontend-filters-999-degraded:
    template: |
      {% if rules := render_glob "degraded-rules-*"; rules %}
      {{ rules }}
      {% end %}

  degraded-rules-100-rate-limit:
    template: |
      {% if extraContext.sharedRateLimit.enabled %}
          acl limit_degraded var(txn.rate_limit_degraded) -m found
          acl limit_failed var(txn.reason) -m str rate_limit_degraded
          http-after-response lua.count_degraded rate-limit open if limit_degraded !limit_failed
          http-after-response lua.count_degraded rate-limit closed if limit_degraded limit_failed
      {% end %}

  degraded-rules-200-cache:
    template: |
      {% if extraContext.sharedCache.enabled %}
          http-after-response lua.count_degraded cache open if { var(txn.cache_degraded) -m found }
      {% end %}
