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
  # Inherits: guard, s
  route-guard-limit-500-rates:
    template: |
      {%- import "util-annotations" for Invalid, Networks -%}
      {%- import "util-limit-tables" for TablePeriods -%}
      {%- import "util-route-limits" for Limit, LimitStep -%}
      {%%-
        a, key := guard.Context, tostring(s["rate-limit-key"])
        if key == "consumer" and (not guard.HasConsumer or s["rate-limit-connections"]) {
          problem := "consumer needs basic authentication, API keys or JWT, and cannot limit concurrent requests"
          Invalid(a, "rate-limit-key", problem)
        } else if key != "" and not regex_search(key, `\$|^(ip|consumer)$`) {
          problem := "all clients would share one limit. Use ip, consumer or a variable such as $http_x_tenant"
          Invalid(a, "rate-limit-key", problem)
        }
        periods := map[string]int{"rps": 1000, "rpm": 60000, "requests": toint(s["rate-limit-period"])}
        for name in []string{"connections", "rps", "rpm", "requests"} | filter(each => s["rate-limit-" + each]) {
          burst := 1
          if name != "connections" {
            burst = max(1, toint(s["rate-limit-burst-multiplier"]))
          }
          if periods[name] * burst > TablePeriods[len(TablePeriods)-1] {
            const problem = "The rate limit refills in 12 days, the longest period, so it admits more than intended."
            recordEvent(a.object, "RateLimitPeriodTooLong", problem + " Shorten the period, and lower the limit.")
          }
          // Other controllers count each address, and send no Retry-After.
          dialect := extraContext.annotationDialects[tostring(a.sources["rate-limit-" + name].library)]
          hostBits := 128 - toint(extraContext.rateLimitIPv6Prefix)
          if dialect.controllerDefaults {
            hostBits = 0
          }
          show LimitStep(Limit{
            Name: name,
            Namespace: guard.Namespace,
            Requests: toint(s["rate-limit-" + name]) * burst,
            Period: periods[name] * burst,
            Key: fallback(map[string]any{"ip": "", "consumer": "$consumer"}[key], key),
            HostBits: hostBits,
            Exempt: Networks(a, "rate-limit-allowlist"),
            Status: s["rate-limit-status-code"] | fallback(429),
            Clients: s["rate-limit-size"],
            Scope: guard.Scope + tostring(a.limitScope),
            Shared: tostring(s["rate-limit-algorithm"]) != "" or toint(s["rate-limit-burst"]) > 0,
            Algorithm: tostring(s["rate-limit-algorithm"]),
            Burst: toint(s["rate-limit-burst"]),
            Extra: toint(dialect.extraBurst),
            RetryAfter: not dialect.controllerDefaults,
          })
        }
      -%%}

  # Inherits: report, s, spec
  route-policy-check-400-rate-limits:
    template: |
      {%%-
        const hour = 3600000
        limit, key := spec.rateLimit, tostring(spec.rateLimit.key)
        refill := tofloat(toint(s["rate-limit-burst"])) * tofloat(toint(s["rate-limit-period"]))
        switch {
        case isNil(limit):
        case not limit.requests and (not limit.concurrentRequests or limit.period or limit.burst or limit.algorithm):
          report("spec.rateLimit needs requests")
        case key != "" and not regex_search(key, `\$|^(ip|consumer)$`):
          report("spec.rateLimit.key is invalid. Use ip, consumer or a variable such as $http_x_tenant")
        case key == "consumer" and limit.concurrentRequests:
          report("spec.rateLimit.concurrentRequests cannot be counted by consumer. Use another key")
        case limit.burst and refill > tofloat(toint(limit.requests) * hour):
          report("spec.rateLimit.burst takes more than an hour to refill. Lower it")
        }
      -%%}
