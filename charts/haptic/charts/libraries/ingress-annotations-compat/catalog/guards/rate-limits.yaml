# Limits how many requests a client may send in a period, and how many at once.
templatingSettings:
  extraContext:
    routeFeatures:
      rate-limits:
        title: Rate limits
        doc: Limits the rate and the concurrency of a client's requests.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        enabledBy: [rate-limit-requests, rate-limit-rps, rate-limit-rpm, rate-limit-connections]
    annotationSettings:
      rate-limit-rps:
        feature: rate-limits
        type: number
        security: true
        guard: true
        doc: Limits each client to this many requests per second.
      rate-limit-rpm:
        feature: rate-limits
        type: number
        security: true
        guard: true
        doc: Limits each client to this many requests per minute.
      rate-limit-requests:
        feature: rate-limits
        type: number
        security: true
        defaults: {rate-limit-period: 1000}
        guard: true
        field: rateLimit.requests
        doc: Limits each client to this many requests per period.
      rate-limit-period:
        feature: rate-limits
        type: duration
        security: true
        field: rateLimit.period
        enabledBy: [rate-limit-requests]
        doc: The time in which a client's requests are counted, such as `1m`, up to `12d`.
          A bare number is milliseconds.
        defaultDoc: "`1s`"
      rate-limit-burst-multiplier:
        feature: rate-limits
        type: weight
        doc: Allows bursts at the same average rate, by multiplying both the limit and its period.
        defaultDoc: "`1`"
      rate-limit-algorithm:
        feature: rate-limits
        values: [token-bucket, gcra]
        field: rateLimit.algorithm
        enabledBy: [rate-limit-requests, rate-limit-rps, rate-limit-rpm]
        doc: Shares the rate limits among all pods if `rateLimit.shared` is enabled. Otherwise each pod counts alone.
      rate-limit-burst:
        feature: rate-limits
        type: number
        field: rateLimit.burst
        enabledBy: [rate-limit-requests, rate-limit-rps, rate-limit-rpm]
        doc: Requests that a shared limit admits at once. Implies `token-bucket`.
        defaultDoc: the limit
      rate-limit-connections:
        feature: rate-limits
        type: number
        security: true
        guard: true
        field: rateLimit.concurrentRequests
        doc: Limits each client to this many concurrent requests.
      rate-limit-key:
        feature: rate-limits
        type: template
        security: true
        field: rateLimit.key
        doc: "Identifies a client: `ip`, the authenticated `consumer`, or text such as `$http_x_tenant`. With `ip`, a
          [public IPv6 network](routes.md#ipv6-clients-of-a-limit) is one client."
        defaultDoc: "`ip`"
      rate-limit-size:
        feature: rate-limits
        type: size
        field: rateLimit.maxClients
        doc: Clients tracked per namespace, up to 1m. The largest value in the namespace counts.
        defaultDoc: "`100k`"
      rate-limit-status-code:
        feature: rate-limits
        type: status
        field: rateLimit.statusCode
        doc: Status that a client gets when it exceeds a limit.
        defaultDoc: "`429`"
      rate-limit-allowlist:
        feature: rate-limits
        type: networks
        field: rateLimit.exempt
        doc: Exempts clients from these addresses from the limits.

_policySchema:
  rateLimit: {description: Each client has one budget for all rules that use the policy., minProperties: 1}
  rateLimit.period: {description: The default is 1s.}
  rateLimit.burst: {description: Requests that a shared limit admits at once. The default is requests.}
  rateLimit.algorithm: {description: How a shared limit counts. The default is token-bucket.}
  rateLimit.key:
    description: "Identifies a client. Use ip, which is the default, consumer, or text such as $http_x_tenant."
    maxLength: 256
  rateLimit.concurrentRequests: {description: Concurrent requests per client and HAProxy pod.}
  rateLimit.exempt: {description: Addresses or CIDRs without limits., maxItems: 128}
  rateLimit.maxClients:
    description: Clients that a pod tracks for the namespace. The default is 102400.
    type: integer
    minimum: 102400
    maximum: 1048576

templateSnippets:
  # Prints a step for each of the four limits that is set.
  # Inherits: guard, s
  route-guard-limit-500-rates:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Invalid, Networks -%}
      {%- import "util-limit-tables" for TablePeriods -%}
      {%- import "util-route-limits" for Limit, LimitStep -%}
      {%%-
        var annotations Annotations = guard.Context
        key := tostring(s["rate-limit-key"])
        if key == "consumer" and (not guard.HasConsumer or s["rate-limit-connections"]) {
          problem := "consumer needs basic authentication, API keys or JWT, and cannot limit concurrent requests"
          Invalid(annotations, "rate-limit-key", problem)
        } else if key != "" and not regex_search(key, `\$|^(ip|consumer)$`) {
          problem := "all clients would share one limit. Use ip, consumer or a variable such as $http_x_tenant"
          Invalid(annotations, "rate-limit-key", problem)
        }

        // In milliseconds. A limit of concurrent requests has no period.
        periods := map[string]int{"rps": 1000, "rpm": 60000, "requests": toint(s["rate-limit-period"])}
        for name in []string{"connections", "rps", "rpm", "requests"} | filter(each => s["rate-limit-" + each]) {
          multiplier := 1
          if name != "connections" {
            multiplier = max(1, toint(s["rate-limit-burst-multiplier"]))
          }
          period, longestPeriod := periods[name] * multiplier, TablePeriods[len(TablePeriods)-1]
          if period > longestPeriod {
            const problem = "The rate limit refills in 12 days, the longest period, so it admits more than intended."
            const advice = " Shorten the period, and lower the limit."
            recordEvent(annotations.object, "RateLimitPeriodTooLong", problem + advice)
          }

          // Other controllers count each IPv6 address instead of its network, and send no Retry-After.
          dialect := extraContext.annotationDialects[annotations.sources["rate-limit-" + name].library]
          isNative := not dialect.controllerDefaults
          hostBits := 128 - toint(extraContext.rateLimitIPv6Prefix)
          if not isNative {
            hostBits = 0
          }
          algorithm, burst := tostring(s["rate-limit-algorithm"]), toint(s["rate-limit-burst"])
          show LimitStep(Limit{
            Name: name,
            Namespace: guard.Namespace,
            Requests: toint(s["rate-limit-" + name]) * multiplier,
            Period: period,
            // The step takes a template, or "" for the client's address.
            Key: fallback(map[string]any{"ip": "", "consumer": "$consumer"}[key], key),
            HostBits: hostBits,
            Exempt: Networks(annotations, "rate-limit-allowlist"),
            Status: s["rate-limit-status-code"] | fallback(429),
            Clients: s["rate-limit-size"],
            Scope: guard.Scope + annotations.limitScope,
            Shared: algorithm != "" or burst > 0,
            Algorithm: algorithm,
            Burst: burst,
            Extra: toint(dialect.extraBurst),
            RetryAfter: isNative,
          })
        }
      -%%}

  # Rejects a policy whose limits cannot be enforced.
  # Inherits: report, s, spec
  route-policy-check-400-rate-limits:
    template: |
      {%%-
        limit := spec.rateLimit
        if isNil(limit) {
          return
        }
        key := tostring(limit.key)
        isOnlyConcurrency := limit.concurrentRequests and not (limit.period or limit.burst or limit.algorithm)
        // A burst refills in burst * period / requests.
        const hour = 3600000
        burstTimesPeriod := tofloat(toint(s["rate-limit-burst"])) * tofloat(toint(s["rate-limit-period"]))
        switch {
        case not limit.requests and not isOnlyConcurrency:
          report("spec.rateLimit needs requests")
        case key != "" and not regex_search(key, `\$|^(ip|consumer)$`):
          report("spec.rateLimit.key is invalid. Use ip, consumer or a variable such as $http_x_tenant")
        case key == "consumer" and limit.concurrentRequests:
          report("spec.rateLimit.concurrentRequests cannot be counted by consumer. Use another key")
        case limit.burst and burstTimesPeriod > tofloat(toint(limit.requests) * hour):
          report("spec.rateLimit.burst takes more than an hour to refill. Lower it")
        }
      -%%}
