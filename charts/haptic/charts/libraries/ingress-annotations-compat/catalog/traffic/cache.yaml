# Serves responses from the Varnish cache that all HAProxy pods share.
templatingSettings:
  extraContext:
    routeFeatures:
      cache:
        title: Shared cache
        doc: Serves responses from a cache that all HAProxy pods share.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        enabledBy: [cache-enable]
    annotationTypes:
      cache-ttl: {pattern: 'auto|[1-9]\d{0,8}', expected: a number of seconds or auto}
      cache-key:
        pattern: 'consumer|src|(header|cookie|query):\w[-.\w]*'
        separator: '[,\s]+'
        expected: "a list of consumer, src, header:NAME, cookie:NAME and query:NAME"
      paths: {pattern: '/[-.~\w/%@:+=]*', separator: '[,\s]+', expected: a list of paths}
    annotationSettings:
      cache-enable:
        feature: cache
        type: bool
        field: cache.enabled
        doc: Serves GET and HEAD requests from the shared cache.
      cache-ttl:
        feature: cache
        type: cache-ttl
        field: cache.ttlSeconds
        doc: Seconds to store a response with status 200. `auto` follows the response's headers.
        defaultDoc: "`auto`"
      cache-negative-ttl:
        feature: cache
        type: number
        field: cache.negativeTTLSeconds
        doc: Seconds to store a response with status 404 or 410.
        defaultDoc: "`0`"
      cache-key:
        feature: cache
        type: cache-key
        field: cache.varyHeaders
        fieldPrefix: "header:"
        doc: Stores a separate response for each value of these. `consumer` also caches requests with credentials.
      cache-stale-while-revalidate:
        feature: cache
        type: number
        field: cache.staleWhileRevalidateSeconds
        doc: Seconds to serve an expired entry while it is refreshed.
        defaultDoc: the response's value
      cache-stale-if-error:
        feature: cache
        type: number
        field: cache.staleIfErrorSeconds
        doc: Seconds to serve an expired entry in place of a 5xx response.
        defaultDoc: the response's value
      cache-revalidate:
        feature: cache
        type: number
        field: cache.revalidateSeconds
        doc: Seconds to keep an expired entry for a conditional request.
      cache-max-object-size:
        feature: cache
        type: size
        field: cache.maxObjectSizeBytes
        doc: Stores only responses up to this size. The most is a quarter of a shard.
        defaultDoc: a sixteenth of a shard
      cache-exclude-paths:
        feature: cache
        type: paths
        field: cache.excludedPaths
        doc: Path prefixes that bypass the cache.
      cache-exclude-content-types:
        feature: cache
        type: media-types
        field: cache.excludedContentTypes
        doc: Media types that are not stored.
      cache-strip-set-cookie:
        feature: cache
        type: bool
        field: cache.stripSetCookie
        doc: Removes the application's Set-Cookie from responses that can then be stored.
      cache-version:
        feature: cache
        type: token
        field: cache.version
        doc: A label for the route's cached responses. Changing it drops them.

_policySchema:
  cache:
    description: "Serves GET and HEAD requests of HTTPRoutes from the shared cache, separately for each rule and
      consumer."
  cache.ttlSeconds:
    description: Time to store status 200. The default follows the response.
    type: integer
    minimum: 1
    maximum: 999999999
  cache.negativeTTLSeconds: {description: Time to store 404 and 410. The default is 0., minimum: 0}
  cache.staleWhileRevalidateSeconds:
    description: Time to serve an expired entry while it is refreshed. The default follows the response.
    minimum: 0
  cache.staleIfErrorSeconds:
    description: Time to serve an expired entry in place of a 5xx response. The default follows the response.
    minimum: 0
  cache.revalidateSeconds: {minimum: 0}
  cache.maxObjectSizeBytes: {type: integer, minimum: 1, maximum: 999999999}
  cache.varyHeaders: {description: "Request headers that are part of the key. X-Haptic-* headers are reserved."}

templateSnippets:
  # After all guards, so that they also protect cached responses.
  # Inherits: routeContext, rulePolicies, s
  annotation-policy-900-cache:
    template: |
      {%- import "util-cache-step" for BuildCache -%}
      {%%-
        if s["cache-enable"] {
          show BuildCache(routeContext, rulePolicies.HasDeadline)
        }
      -%%}

  util-cache-step:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Invalid, Once, Report -%}
      {%- import "util-backend-guards" for Guards -%}
      {%- import "util-route-cache" for Cache, CacheStep -%}
      {%%
        // Why no route can use the cache, or "".
        var cacheProblem = func(annotations Annotations) string {
          if not extraContext.sharedCache.enabled {
            return "the shared cache is disabled. Set the Helm value cache.varnish.enabled"
          }
          // Such a rule does not rename the backend, so entries from before it would still be found.
          findGuards := func() string { return join(Guards(render_glob "backend-profile-*"), "") }
          if Once(annotations, "profile-guards", findGuards) != "" {
            return "a hit would skip an access check in a backend-profile-* snippet. Move it to frontend-filters-*"
          }
          return ""
        }

        // Returns the step that sends requests through the cache, or "" after reporting a problem.
        // `hasDeadline` is true for a rule with timeouts.request.
        var BuildCache = func(context RouteContext, hasDeadline bool) string {
          s, annotations := context.settings, context.annotations
          if problem := cacheProblem(annotations); problem != "" {
            Report(annotations, annotations.sources["cache-enable"], "CacheDisabled", problem, true)
            return ""
          }
          if toStringSlice(s["cache-key"]) | filter(part => hasPrefix(toLower(part), "header:x-haptic-")) {
            Invalid(annotations, "cache-key", "X-Haptic-* headers are reserved. Use another header")
          }
          // Without its key or an exclusion, the route would share responses that must stay apart.
          if annotations.reported | filter(setting => hasPrefix(setting, "cache-")) {
            return ""
          }
          // A TTL of 0 stands for "auto". Like -1 for the stale times, it follows the response's headers.
          ttl := 0
          if isdigit(tostring(s["cache-ttl"])) {
            ttl = toint(s["cache-ttl"])
          }
          return CacheStep(Cache{
            TTL: ttl,
            NegativeTTL: toint(s["cache-negative-ttl"]),
            StaleWhileRevalidate: toint(s["cache-stale-while-revalidate"] | fallback(-1)),
            StaleIfError: toint(s["cache-stale-if-error"] | fallback(-1)),
            Revalidate: toint(s["cache-revalidate"]),
            MaxObjectSize: toint(s["cache-max-object-size"]),
            Key: toStringSlice(s["cache-key"]),
            ExcludedPaths: toStringSlice(s["cache-exclude-paths"]),
            ExcludedTypes: toStringSlice(s["cache-exclude-content-types"]),
            StripSetCookie: s["cache-strip-set-cookie"] == true,
            Version: context.ingress.metadata.uid + "/" + tostring(s["cache-version"]),
            HasDeadline: hasDeadline,
          })
        }
      %%}

  # Keeps the responses of a backend with raw directives out of the cache: they may be a guard, which a hit would skip.
  # Inherits: s, serverOpts
  annotation-backend-890-cache:
    template: |
      {%- import "util-annotation-contexts" for AddLine -%}
      {%%-
        if s["config-backend"] and extraContext.sharedCache.enabled and serverOpts.mode != "tcp" {
          AddLine(serverOpts, "body", "http-request set-var(txn.uncacheable) int(1)")
        }
      -%%}

  # Rejects a policy whose cache cannot work.
  # Inherits: report, spec
  route-policy-check-500-cache:
    template: |
      {%%-
        const unusableHeader = `^(?i)x-haptic-|[^-.\w]`
        wantsCache := not isNil(spec.cache) and fallback(spec.cache.enabled, true)
        if wantsCache and not extraContext.sharedCache.enabled {
          report("spec.cache needs the shared cache. Set the Helm value cache.varnish.enabled")
        }
        if toStringSlice(spec.cache.varyHeaders) | filter(name => regex_search(name, unusableHeader)) {
          report("spec.cache.varyHeaders is invalid. Use header names that do not start with X-Haptic-")
        }
      -%%}

  # spec.cache turns the cache on, with separate entries for each consumer.
  # Inherits: object, policy
  route-policy-read-050-cache:
    template: |
      {%%-
        if not isNil(object.spec.cache) {
          cache := merge(map[string]any{"cache-enable": true}, policy.sections.cache)
          cache["cache-key"] = append([]any{"consumer"}, toSlice(cache["cache-key"])...)
          policy.sections["cache"] = cache
        }
      -%%}
