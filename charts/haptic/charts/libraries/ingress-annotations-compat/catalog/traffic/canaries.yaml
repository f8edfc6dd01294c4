# Canaries: a second Ingress with the same host and path takes a part of the requests. It has no routes of its own.
# canary-claims.yaml publishes it, and the main Ingress adds a step, so its access rules cover both Services.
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
      canary-by-header:
        feature: canaries
        type: header
        doc: Sends a request to the canary if this header is `always`, and not if it is `never`. It decides first.
      canary-by-header-value:
        feature: canaries
        type: text
        doc: Sends a request to the canary if `canary-by-header` has this value.
      canary-by-header-pattern:
        feature: canaries
        type: regex
        doc: Sends a request to the canary if `canary-by-header` matches this expression.
      canary-by-cookie:
        feature: canaries
        type: token
        doc: Sends a request to the canary if this cookie is `always`, and not if it is `never`. The header wins.
      canary-weight:
        feature: canaries
        type: number
        defaultDoc: "`0`"
        doc: The canary's share of the requests that no header or cookie decides, by default in percent.
      canary-weight-total:
        feature: canaries
        type: positive
        doc: The weight that stands for all requests.
        defaultDoc: "`100`"
      canary-sticky:
        feature: canaries
        type: bool
        doc: With affinity, a cookie keeps each client on its side of the split.
        defaultDoc: "`true`"

templateSnippets:
  # Prints the steps that choose where a request goes: the hash key for the pod, and the split with a canary.
  # Inherits: routeContext, s
  annotation-policy-550-canary:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-canary-step" for BuildCanary -%}
      {%- import "util-hash-key-step" for BuildHashKey -%}
      {%%-
        if key := tostring(s["consistent-hash-by"]); key != "" {
          show BuildHashKey(routeContext.annotations, key)
        }
        if routeContext.canary {
          show BuildCanary(routeContext, routeContext.canary)
        }
      -%%}

  util-canary-step:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-publish-canary" for CanaryClaim -%}
      {%- import "util-route-backends" for Canary, CanaryStep -%}
      {%%
        // The cookie value that keeps a client on the canary, or "". Only a client that knows the header's value can
        // get it, and a new value starts over.
        var pinOf = func(canary CanaryClaim) string {
          selectors := keys(canary.settings) | filter(name => hasPrefix(name, "canary-by-"))
          if not canary.pins or not selectors {
            return ""
          }
          values := selectors | map(name => canary.settings[name])
          return "c" + sha256(toJSON([]any{canary.name, values}))[:16]
        }

        // Returns the step that sends a part of the main route's requests to the canary, or "" if that is closed.
        var BuildCanary = func(context RouteContext, canary CanaryClaim) string {
          shared.Publish("used-canaries", context.canaryKey + " " + canary.name, true)
          var options IngressOptions = merge(context.options, IngressOptions{isCanary: true})
          backend := BackendFor(context.ingress, options, canary.path)
          if options.backendClosed {
            return ""
          }
          step := Canary{
            Backend: backend,
            Header: canary.settings["canary-by-header"],
            HeaderValue: canary.settings["canary-by-header-value"],
            HeaderPattern: canary.settings["canary-by-header-pattern"],
            Cookie: canary.settings["canary-by-cookie"],
            Weight: canary.settings["canary-weight"],
            TotalWeight: canary.settings["canary-weight-total"] | fallback(100),
          }
          if context.settings.affinity and fallback(canary.settings["canary-sticky"], true) {
            step.StickyCookie = context.settings["session-cookie-name"] + "-canary-" + sha256(canary.name)[:6]
            step.Pin = pinOf(canary)
          }
          context.route.detour = "canary"
          return CanaryStep(step)
        }
      %%}
