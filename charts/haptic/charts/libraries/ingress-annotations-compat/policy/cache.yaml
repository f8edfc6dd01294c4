templatingSettings:
  extraContext:
    annotationTypes:
      cache-ttl: {pattern: 'auto|[1-9]\d{0,8}', expected: a number of seconds or auto}
      cache-key:
        pattern: 'consumer|src|(header|cookie|query):\w[-.\w]*'
        separator: '[,\s]+'
        expected: "a list of consumer, src, header:NAME, cookie:NAME and query:NAME"
      paths: {pattern: '/[-.~\w/%@:+=]*', separator: '[,\s]+', expected: a list of paths}
    annotationSettings:
      cache-enable: {type: bool, doc: Serves GET and HEAD requests from the shared cache.}
      cache-ttl: {type: cache-ttl, doc: "Seconds to store status 200. The default, `auto`, follows the response."}
      cache-negative-ttl: {type: number, doc: Seconds to store 404 and 410. The default is 0.}
      cache-key: {type: cache-key, doc: "Further parts of the key. `consumer` also caches requests with credentials."}
      cache-stale-while-revalidate:
        type: number
        doc: Seconds to serve an expired entry while it is refreshed. The default is 10.
      cache-stale-if-error: {type: number, doc: Seconds to serve an expired entry in place of a 5xx response.}
      cache-revalidate: {type: number, doc: Seconds to keep an expired entry for a conditional request.}
      cache-max-object-size: {type: size, doc: "Larger responses, and those of unknown length, are not stored."}
      cache-exclude-paths: {type: paths, doc: Path prefixes that bypass the cache.}
      cache-exclude-content-types: {type: media-types, doc: Media types that are not stored.}
      cache-strip-set-cookie: {type: bool, doc: Removes Set-Cookie from responses that can then be stored.}

templateSnippets:
  annotation-policy-900-cache:
    template: |
      {%%-
        if s["cache-enable"] {
          show render "annotation-cache" inherit_context
        }
      -%%}

  annotation-cache:
    template: |
      {%- import "util-annotations" for Invalid, Report -%}
      {%- import "util-route-cache" for Cache, CacheStep -%}
      {%%-
        if not extraContext.sharedCache.enabled {
          problem := "the shared cache is disabled. Set the Helm value cache.varnish.enabled"
          Report(a, a.sources["cache-enable"], "CacheDisabled", problem, true)
          return
        }
        if toStringSlice(s["cache-key"]) | filter(part => hasPrefix(toLower(part), "header:x-haptic-")) {
          Invalid(a, "cache-key", "X-Haptic-* headers are reserved. Use another header")
        }
        // Without its key or an exclusion, the route would share responses that must stay apart.
        if toStringSlice(a.reported) | filter(setting => hasPrefix(setting, "cache-")) {
          return
        }
        ttl := 0
        if isdigit(tostring(s["cache-ttl"])) {
          ttl = toint(s["cache-ttl"])
        }
        show CacheStep(Cache{
          TTL: ttl,
          NegativeTTL: toint(s["cache-negative-ttl"]),
          StaleWhileRevalidate: toint(s["cache-stale-while-revalidate"] | fallback(10)),
          StaleIfError: toint(s["cache-stale-if-error"]),
          Revalidate: toint(s["cache-revalidate"]),
          MaxObjectSize: toint(s["cache-max-object-size"]),
          Key: toStringSlice(s["cache-key"]),
          ExcludedPaths: toStringSlice(s["cache-exclude-paths"]),
          ExcludedTypes: toStringSlice(s["cache-exclude-content-types"]),
          StripSetCookie: s["cache-strip-set-cookie"] == true,
        })
      -%%}

  # A backend's own rules may be a guard, and a hit would skip them.
  annotation-backend-890-cache:
    template: |
      {%%-
        if s["config-backend"] and extraContext.sharedCache.enabled and serverOpts.mode != "tcp" {
          add("body", "http-request set-var(txn.uncacheable) int(1)")
        }
      -%%}
