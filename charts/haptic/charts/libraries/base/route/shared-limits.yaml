# Rate limits across all pods. route-limits.lua asks the internal frontend route-checks, which asks the sidecar
# `haptic rate-limiter` over SPOP. Other requests never pass the SPOE filter.
templatingSettings:
  extraContext:
    # The Helm chart sets these from rateLimit.shared.
    sharedRateLimit: {enabled: false, failClosed: false, timeoutMs: 50}

templateSnippets:
  # HAProxy waits longer than the sidecar, so that the sidecar reports a slow store.
  rate-limiter-spoe.conf:
    template: |
      [rate-limiter]
      spoe-agent rate-limiter
          groups take
          option var-prefix limiter
          timeout processing {{ 2 * toint(extraContext.sharedRateLimit.timeoutMs) }}ms
          # Only HAProxy 3.0 reads these two.
          timeout hello 2s
          timeout idle 30s
          use-backend rate_limiter

      spoe-message take
      {% for name in []string{"key", "algorithm", "requests", "period", "burst"} %}
          args {{ name }}=req.fhdr(x-{{ name }})
      {% end %}

      spoe-group take
          messages take

  global-settings-940-shared-limits:
    template: |
      {% if extraContext.sharedRateLimit.enabled %}
      {# With "config", HAProxy stays in the folder of the SPOE file, which breaks later relative paths. #}
          default-path current
      {% end %}

  route-checks-shared-limits:
    template: |
      {% if extraContext.sharedRateLimit.enabled %}
          {% config := fileRegistry.Register("file", "rate-limiter-spoe.conf", render "rate-limiter-spoe.conf") %}
          filter spoe engine rate-limiter config {{ config }}
          http-request send-spoe-group rate-limiter take if { path /limit } { nbsrv(rate_limiter) gt 0 }
          {% const answer = "hdr x-verdict %[var(txn.limiter.verdict)] hdr x-wait %[var(txn.limiter.wait)]" %}
          http-request return status 204 {{ answer }} if { path /limit }
      {% end %}

  log-fields-510-shared-limits:
    template: |
      {% if extraContext.sharedRateLimit.enabled %}
      %(rate_limit_degraded)[var(txn.rate_limit_degraded)]
      {% end %}

  backends-211-shared-limits:
    template: |
      {% import "util-internal-socket" for InternalSocket %}
      {% if extraContext.sharedRateLimit.enabled %}

      backend rate_limiter from haptic-base
          mode tcp
          option spop-check
          timeout check 2s
          server sidecar {{ InternalSocket("limiter") }} check inter 1s fastinter 250ms downinter 250ms fall 2 rise 1
      {% end %}
