# What the access log records about a route's requests.
templatingSettings:
  extraContext:
    routeFeatures:
      logging:
        title: Logging and tracing
        doc: Chooses what is logged for a request.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      access-log:
        feature: logging
        type: bool
        field: accessLog.enabled
        doc: Writes the route's requests to the access log.
        defaultDoc: "`true`"
      request-capture:
        feature: logging
        type: samples
        defaults: {request-capture-len: 128}
        field: accessLog.capture
        doc: Logs these parts of each request in the access log's field `capture`.
      request-capture-len:
        feature: logging
        type: positive
        field: accessLog.captureLength
        doc: Cuts each captured value to this many bytes.

_policySchema:
  accessLog: {description: What is logged for a request., minProperties: 1}
  accessLog.enabled: {description: The default is true.}
  accessLog.capture: {description: "Values for the field capture, such as hdr(NAME), cookie(NAME) or url_param(NAME)."}
  accessLog.captureLength: {description: Bytes per value. The default is 128.}

templateSnippets:
  # Turns the route's log off, or prints the step that captures parts of the request. Each Rule is shared by all routes.
  # Inherits: route, s
  annotation-policy-050-logging:
    template: |
      {%- import "util-annotations" for Flag, Rule -%}
      {%- import "util-route-headers" for CaptureStep -%}
      {%%-
        if not fallback(s["access-log"], true) {
          Flag(route, "silent")
          const isSilent = "{ var(txn.route_flags) -m sub ,silent, }"
          Rule("prepared", "http-request set-log-level silent if " + isSilent + " # haptic:no-guard")
        }
        if s["request-capture"] {
          Rule("log", "%(capture)[var(txn.policy_capture)]")
          show CaptureStep(s["request-capture-len"], toStringSlice(s["request-capture"]))
        }
      -%%}
