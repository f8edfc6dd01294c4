templatingSettings:
  extraContext:
    routeFeatures:
      canaries:
        title: Canaries
        doc: Sends a part of the requests to another Service.
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      canary:
        feature: canaries
        type: bool
        security: true
        doc: Takes part of the traffic of the Ingress with the same host and path in this namespace.
      canary-by-header: {feature: canaries, type: header, doc: Header whose value `always` or `never` decides first.}
      canary-by-header-value: {feature: canaries, type: text, doc: Header value that selects the canary.}
      canary-by-header-pattern: {feature: canaries, type: regex, doc: Header values that select the canary.}
      canary-by-cookie: {feature: canaries, type: token, doc: Cookie whose value `always` or `never` decides second.}
      canary-weight: {feature: canaries, type: number, doc: Share of the remaining requests.}
      canary-weight-total: {feature: canaries, type: positive, doc: The default is 100.}
      canary-sticky:
        feature: canaries
        type: bool
        doc: "With affinity, a cookie keeps each client on its side of the split, unless this is false."

templateSnippets:
  annotation-input-110-canary-weight:
    template: |
      {%%-
        weight, total := toint(s["canary-weight"]), toint(s["canary-weight-total"] | fallback(100))
        if s.canary and weight > total {
          problem := sprintf("%s: %d exceeds the total weight of %d", a.sources["canary-weight"].key, weight, total)
          recordEvent(item, "CanaryWeightExceeded", problem + ", so the canary gets all requests. Lower it.")
        }
      -%%}
