# Builds the step that serves a route from the shared cache. kubernetes-backends/cache/ has the cache's proxies.
templatingSettings:
  extraContext:
    # The Helm chart sets these from its `cache` values. `service` is in the controller's namespace, and its port "http"
    # leads to the Varnish pods.
    sharedCache: {enabled: false, service: haptic-cache, originPort: 8090, hashBalanceFactor: 150,
                  responseTimeoutMs: 2000}

templateSnippets:
  util-route-cache:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%
        // Times are in seconds.
        type Cache struct {
          // For status 200. With 0, the response's own headers decide.
          TTL int
          // For 404 and 410. With 0, they are not stored.
          NegativeTTL int
          // How long after its expiry an entry is served during a refresh, is served in place of an error, and is kept
          // for a conditional request. With -1, the first two follow the response's Cache-Control.
          StaleWhileRevalidate, StaleIfError, Revalidate int
          // In bytes. With 0, the shard's size decides.
          MaxObjectSize int
          // Further parts of the key: consumer, src, header:NAME, cookie:NAME or query:NAME.
          Key []string
          // Path prefixes and media types.
          ExcludedPaths, ExcludedTypes []string
          StripSetCookie bool
          // Any change of it gives the route new entries.
          Version string
          // Whether the route limits the whole time of a request.
          HasDeadline bool
        }

        // The lookup follows all other steps, wherever this one stands. It has no effect while the cache is disabled.
        var CacheStep = func(cache Cache) string {
          return Filter(
            "cache", cache.TTL, cache.NegativeTTL, cache.StaleWhileRevalidate, cache.StaleIfError, cache.Revalidate,
            cache.MaxObjectSize, cache.StripSetCookie, join(cache.Key, " "), join(cache.ExcludedPaths, " "),
            toLower(join(cache.ExcludedTypes, " ")), sha256(cache.Version)[:12], cache.HasDeadline,
          )
        }
      %%}
