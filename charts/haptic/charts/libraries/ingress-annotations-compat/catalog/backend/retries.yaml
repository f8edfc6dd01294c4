templatingSettings:
  extraContext:
    routeFeatures:
      retries:
        title: Retries
        doc: Repeats failed requests.
        kinds: [Ingress]
    annotationSettings:
      retries: {feature: retries, type: weight, field: backend.retry.attempts, doc: Further attempts after a failure.}
      retry-on:
        feature: retries
        type: retry-conditions
        field: backend.retry.conditions
        doc: "Failures to retry. Only GET, HEAD and OPTIONS are sent twice."

_policySchema:
  backend.retry: {description: The rule's own retry takes precedence., minProperties: 1}
  backend.retry.conditions: {description: "HAProxy's retry-on conditions, such as conn-failure or \"503\"."}

templateSnippets:
  annotation-backend-200-retries:
    template: |
      {%%-
        retry, conditions := merge(map[string]any{}, serverOpts.retry), toStringSlice(s["retry-on"])
        if not isNil(s.retries) {
          retry["attempts"] = toint(s.retries)
        }
        if conditions contains "none" or conditions and serverOpts.mode != "tcp" {
          retry["conditions"] = conditions
        }
        if retry {
          serverOpts["retry"] = retry
        }
        if s["abort-on-close"] {
          add("profile", "option abortonclose")
        } else if not isNil(s["abort-on-close"]) {
          add("profile", "no option abortonclose")
        }
      -%%}
