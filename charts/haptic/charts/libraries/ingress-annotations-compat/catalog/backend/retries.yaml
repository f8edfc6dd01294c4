# When HAProxy repeats a failed request, and whether it drops one whose client has left.
templatingSettings:
  extraContext:
    routeFeatures:
      retries:
        title: Retries
        doc: Repeats failed requests.
        kinds: [Ingress]
    annotationSettings:
      retries:
        feature: retries
        type: weight
        field: backend.retry.attempts
        doc: How often HAProxy tries a failed request again.
        defaultDoc: "`3`"
      retry-on:
        feature: retries
        type: retry-conditions
        field: backend.retry.conditions
        doc: The failures after which HAProxy tries again. Only GET, HEAD and OPTIONS are sent twice.
        defaultDoc: "`conn-failure empty-response`"
      retry-methods:
        feature: retries
        type: methods
        field: backend.retry.methods
        # It adds to the rule's own retry, which replaces the section backend.retry.
        section: backend.retry.methods
        native: false
        doc: "Methods that may be sent twice, besides GET, HEAD and OPTIONS. Request buffering then defaults to on."

_policySchema:
  backend.retry: {description: The rule's own retry replaces attempts and conditions., minProperties: 1}
  backend.retry.conditions: {description: "HAProxy's retry-on conditions, such as conn-failure or \"503\"."}

templateSnippets:
  # Inherits: backendContext
  annotation-backend-200-retries-and-aborts:
    template: |
      {%- import "util-retry-options" for ApplyRetries -%}
      {%- ApplyRetries(backendContext) -%}

  util-retry-options:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-route-records" for RetrySpec -%}
      {%%
        // Overrides the parts of backend.retry that the settings name, and applies abort-on-close.
        var ApplyRetries = func(context BackendContext) {
          s, backend := context.settings, context.backend
          isHTTP := backend.mode != "tcp"
          var retry RetrySpec = merge(backend.retry, nil)
          if not isNil(s.retries) {
            retry.attempts = toint(s.retries)
          }
          conditions := toStringSlice(s["retry-on"])
          if conditions contains "none" or (conditions and isHTTP) {
            retry.conditions = conditions
          }
          if methods := toStringSlice(s["retry-methods"]); methods and isHTTP {
            retry.methods = methods
            // HAProxy repeats only a request that it had whole before the first attempt.
            backend.buffersRequests = fallback(s["request-buffering"], true)
          }
          if retry {
            backend.retry = retry
          }
          if s["abort-on-close"] {
            AddLine(backend, "profile", "option abortonclose")
          } else if not isNil(s["abort-on-close"]) {
            AddLine(backend, "profile", "no option abortonclose")
          }
        }
      %%}
