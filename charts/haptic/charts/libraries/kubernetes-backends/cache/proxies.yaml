# The shared cache. A request that has passed all its steps takes these hops:
#
#   backend cache ─▶ cache-lookup ─▶ cache_shards ─▶ Varnish ─▶ the origin port (any pod) ─▶ the route's backend
#         └─ if the shard fails, or knows that the URL is not stored ─▶ cache-direct ───────▶ the route's backend
#
# The lookup is a hop of its own, so that it can turn both cases into a status that HAProxy retries. The last hop runs
# no steps. Varnish and the origin port require the credential in HAPTIC_CACHE_TOKEN, which is never part of the
# configuration.
templateSnippets:
  features-020-check-shared-cache:
    template: |
      {%%-
        cache := extraContext.sharedCache
        for name, port := range extraContext.ports {
          if cache.enabled and toint(port) == toint(cache.originPort) {
            fail("extraContext.sharedCache.originPort equals extraContext.ports." + name + ". Use a free port.")
          }
        }
      -%%}

  global-settings-405-cache:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%%-
        if extraContext.sharedCache.enabled {
          show LoadLua("route-cache.lua", render "route-cache.lua", tostring(toint(extraContext.buffers.headers)))
          show render "cache-origin-settings"
        }
      -%%}

  # The number of connections within HAProxy that one request may need.
  internal-hops-600-cache:
    template: "{% if extraContext.sharedCache.enabled %}3{% end %}"

  log-fields-520-cache:
    template: |
      {% if extraContext.sharedCache.enabled %}
      %(cache)[var(txn.cache)] %(cache_degraded)[var(txn.cache_degraded)]
      {% end %}

  # After all other filters, because the key describes the request that the pod would get.
  frontend-filters-995-cache:
    template: |
      {% if extraContext.sharedCache.enabled %}
          http-request lua.route_cache if { var(txn.cache_step) -m found } !{ var(txn.route_state) -m found }
          http-response lua.cache_invalidate if { var(txn.cache_written) -m found } { status lt 400 }
          http-after-response set-header X-Cache %[var(txn.cache)] if { var(txn.cache) -m found }
      {% end %}

  frontend-switching-950-cache:
    template: |
      {% if extraContext.sharedCache.enabled %}
          use_backend cache if { var(txn.cache_key) -m found }
      {% end %}

  frontends-520-cache:
    template: |
      {%%-
        if extraContext.sharedCache.enabled {
          show render "cache-proxies"
        }
      -%%}

  # The proxies of the diagram above. ForwardToBackend has the rules of a last hop, which restore the request's state.
  # X-Haptic-Cache-Route carries the connection's addresses and the variables that a backend's rules read.
  # The table has the keys for which a shard has just requested a bypass, which is no failure.
  cache-proxies:
    template: |
      {% import "util-cache-origin" for CacheOrigin %}
      {% import "util-client-connections" for ConnectionLimit %}
      {% import "util-hop" for HopVariables, RestoreVariable, SendVariable %}
      {% import "util-hop-filters" for HopFilters %}
      {% import "util-hop-defaults" for HopDefaults %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-tracing" for ExportsSpans, ReportPod %}
      {%%
        addresses := []string{"src", "src_port", "dst", "dst_port"}
        variables := HopVariables() | reject(name => hasPrefix(name, "cache_"))
        fields := addresses | map(name => "%[" + name + "]")
        fields = append(fields, variables | map(name => SendVariable(name))...)
        field := func(index int) string { return sprintf("req.fhdr(x-haptic-cache-route),field(%d,|)", index + 1) }
      %%}
      {% macro ForwardToBackend() %}
          maxconn {{ ConnectionLimit() }}
      {% for i, name := range addresses %}
          http-request set-{{ replace(name, "_", "-") }} {{ field(i) }}
      {% end %}
      {% for i, name := range variables %}
          {{ RestoreVariable(name, field(len(addresses) + i)) }}
      {% end %}
          http-request del-header x-haptic-cache -m beg
          http-after-response del-header x-haptic-cache -m beg
          {{ ReportPod("x-haptic-cache-pod") }}
          {% if filters := HopFilters(); filters %}
          {{ filters }}
          {% end %}
          use_backend %[var(txn.backend_name)]
      {%- end %}

      backend cache from {{ HopDefaults() }}
          stick-table type string len 32 size 100k expire 2s
          balance first
          retries 1
          retry-on conn-failure empty-response junk-response 425
          # The hops have the timeouts.
          timeout server 24d
          http-reuse always
          http-request del-header x-haptic-cache -m beg
          # Varnish would remove the headers that this one names.
          http-request del-header connection
          http-request set-var(txn.client_sni,ifnotset) ssl_fc_sni
          http-request set-header x-haptic-cache-key %[var(txn.cache_key)]
          http-request set-header x-haptic-cache-url %[var(txn.cache_url)]
          http-request set-header x-haptic-cache-settings %[var(txn.cache_settings)]
          http-request set-header x-haptic-cache-route {{ join(fields, "|") }}
          http-response set-var(txn.cache,ifnotempty) res.fhdr(x-haptic-cache-result)
          http-response set-var(txn.cache_degraded) int(1) if { res.fhdr(x-haptic-cache-degraded) -m found }
      {% if ExportsSpans() %}
          http-response set-var(txn.pod_report) res.fhdr(x-haptic-cache-pod)
          http-response set-var(txn.pod_report) str(-|) if { var(txn.cache) -m str HIT STALE }
      {% end %}
          http-response set-status 425 if { res.fhdr(x-haptic-cache-too-early) -m found }
          http-response del-header x-haptic-cache -m beg
          # Idle connections delay a pod's drain.
          server lookup {{ InternalSocket("cache") }} pool-purge-delay 1s
          server direct {{ InternalSocket("direct") }} pool-max-conn 0

      frontend cache-lookup from haptic-base
          timeout client 24d
          bind {{ InternalSocket("cache") }}
          option idle-close-on-response
          maxconn {{ ConnectionLimit() }}
          http-request set-header x-haptic-cache-token %[env(HAPTIC_CACHE_TOKEN)]
          http-request set-var(txn.cache_key) req.fhdr(x-haptic-cache-key)
          http-response track-sc0 var(txn.cache_key) table cache if { res.fhdr(x-haptic-cache-result) -m str BYPASS }
          # 425 is retried, so a pod's own 425 travels under another status.
          http-after-response set-header x-haptic-cache-too-early 1 if { status 425 }
          http-after-response set-status 400 if { status 425 }
          http-after-response set-status 425 unless { res.fhdr(x-haptic-cache-origin) -m found }
          default_backend cache_shards

      frontend cache-direct from haptic-base
          timeout client 24d
          bind {{ InternalSocket("direct") }}
          option idle-close-on-response
          http-request set-var(txn.cache_degraded) int(1) unless { req.fhdr(x-haptic-cache-key),in_table(cache) }
      {{ ForwardToBackend() }}
          http-after-response set-header x-haptic-cache-degraded 1 if { var(txn.cache_degraded) -m found }
          default_backend haptic-worker-replaced

      {{ CacheOrigin(ForwardToBackend()) -}}
