# Each annotation-policy-* snippet prints steps of the route model, which run in this order. It sees the context `a`,
# its settings `s`, and `route`, `rank` and `ingress`, which may also be a Gateway API route. Only an Ingress has a
# `path`.
templateSnippets:
  annotation-policy-200-access:
    template: |
      {%- import "util-annotations" for Networks -%}
      {%- import "util-route-access" for AllowStep, ClientHeaderStep, DenyStep, RequestShape, RequestShapeSteps -%}
      {%%-
        if s["src-ip-header"] {
          show ClientHeaderStep(s["src-ip-header"])
        }
        if s["denylist-source-range"] {
          show DenyStep(Networks(a, "denylist-source-range"))
        }
        show RequestShapeSteps(RequestShape{
          MaxBodySize: s["max-request-body-size"],
          Methods: toStringSlice(s["allowed-methods"]),
          RequiredHeaders: toStringSlice(s["require-headers"]),
          ContentTypes: toStringSlice(s["require-content-type"]),
        })
        if s["allowlist-source-range"] {
          show AllowStep(Networks(a, "allowlist-source-range"))
        }
      -%%}

  annotation-policy-300-rate-limits:
    template: |
      {%%-
        if s["rate-limit-key"] != "consumer" {
          show render "annotation-rate-limits" inherit_context
        }
      -%%}

  annotation-policy-400-authorize:
    template: |
      {%- import "util-annotation-challenges" for ServesOnlyChallenges -%}
      {%- import "util-route-access" for AuthorizeStep -%}
      {%%-
        checks := ""
        if not ServesOnlyChallenges(path, s) {
          checks = render_glob "annotation-auth-*" inherit_context
        }
        if checks != "" or s["allowlist-source-range"] {
          show checks, AuthorizeStep(s.satisfy | fallback("all"))
        }
      -%%}

  # The consumer is known only after authentication.
  annotation-policy-420-consumer-limits:
    template: |
      {%%-
        if s["rate-limit-key"] == "consumer" {
          show render "annotation-rate-limits" inherit_context
        }
      -%%}

  # `a.limitScope`, as NAMESPACE/NAME, names an object whose budget all its routes share.
  annotation-rate-limits:
    template: |
      {%- import "util-annotations" for Invalid, Networks -%}
      {%- import "util-route-limits" for Limit, LimitStep -%}
      {%%-
        key, scope := tostring(s["rate-limit-key"]), tostring(a.limitScope)
        hasConsumers := s["auth-secret"] or s["api-key-secret"] or s["jwt-secret"]
        if key == "consumer" and (not hasConsumers or s["rate-limit-connections"]) {
          problem := "consumer needs basic authentication, API keys or JWT, and cannot limit concurrent requests"
          Invalid(a, "rate-limit-key", problem)
        } else if key != "" and not regex_search(key, `\$|^(ip|consumer)$`) {
          Invalid(a, "rate-limit-key", "all clients would share one limit. Use ip or a variable such as $http_x_tenant")
        }
        periods := map[string]int{"rps": 1000, "rpm": 60000, "requests": toint(s["rate-limit-period"])}
        for name in []string{"connections", "rps", "rpm", "requests"} | filter(each => s["rate-limit-" + each]) {
          burst := 1
          if name != "connections" {
            burst = max(1, toint(s["rate-limit-burst-multiplier"]))
          }
          show LimitStep(Limit{
            Name: name,
            Namespace: split(fallback(a.limitScope, ingress.metadata.namespace), "/")[0],
            Requests: toint(s["rate-limit-" + name]) * burst,
            Period: periods[name] * burst,
            Key: fallback(map[string]any{"ip": "", "consumer": "$consumer"}[key], key),
            Exempt: Networks(a, "rate-limit-allowlist"),
            Status: s["rate-limit-status-code"] | fallback(429),
            Clients: s["rate-limit-size"],
            Scope: scope,
            Shared: tostring(s["rate-limit-algorithm"]) != "" or toint(s["rate-limit-burst"]) > 0,
            Algorithm: tostring(s["rate-limit-algorithm"]),
            Burst: toint(s["rate-limit-burst"]),
          })
        }
      -%%}
