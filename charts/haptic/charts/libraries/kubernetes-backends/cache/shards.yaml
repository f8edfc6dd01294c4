# The backend for the Varnish pods of the shared cache. A hash of the cache key chooses the pod, which is its shard.
templateSnippets:
  backends-220-cache-shards:
    requires: [services, endpointSlices]
    template: |
      {%%-
        if extraContext.sharedCache.enabled {
          show render "cache-shards"
        }
      -%%}

  # Only its connection and its health check tell whether a shard works, because a slow response may be the pod's.
  # Requests that wait for a hanging shard are repeated once it is marked down. Disabling a server ends its requests
  # too, so a terminating shard only loses its weight.
  cache-shards:
    requires: [services, endpointSlices]
    template: |
      {%- import "util-backend" for DeclareBackend -%}
      {%- import "util-backend-servers" for BackendServers -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-services" for ResolveService -%}
      {%%-
        cache := extraContext.sharedCache
        timeout := toint(cache.responseTimeoutMs)
        rules := []string{
          sprintf("hash-balance-factor %d", toint(cache.hashBalanceFactor)),
          "retries 0",
          "http-reuse always",
          sprintf("timeout connect %dms", min(timeout, 500)),
          "timeout server 24d",
          sprintf("timeout check %dms", timeout),
          // A body may pause for as long as its route allows.
          "http-response set-var(txn.timeout) res.hdr_val(x-haptic-cache-origin)",
          "http-response set-timeout server var(txn.timeout)",
          "option httpchk",
          "http-check send ver HTTP/1.1 hdr host cache hdr x-haptic-cache-token %[env(HAPTIC_CACHE_TOKEN)]",
        }
        profile := planRegistry.Profile(map[string]any{
          "mode": "http",
          "balance": "hdr(x-haptic-cache-key)",
          "hashType": "consistent",
          "body": join(rules, "\n"),
          "purpose": "The shards of the shared cache",
        })
        port := ResolveService(extraContext.controllerNamespace, cache.service, "http")
        flags := []string{"check inter 1s fastinter 200ms fall 2 rise 1 on-marked-down shutdown-sessions"}
        options := BackendSpec{hashType: "consistent", keepTerminating: true, flags: flags}
        show DeclareBackend("cache_shards", profile, BackendServers(port, options), nil)
      -%%}
