# The timeouts of a backend. Each setting timeout-NAME becomes HAProxy's `timeout NAME`.
templatingSettings:
  extraContext:
    routeFeatures:
      timeouts:
        title: Timeouts
        doc: Limits how long HAProxy waits.
        kinds: [Ingress]
    annotationSettings:
      timeout-connect:
        feature: timeouts
        type: duration
        field: backend.timeouts.connect
        doc: How long HAProxy waits for a connection to a pod.
        defaultDoc: "`timeouts.connect`"
      timeout-server:
        feature: timeouts
        type: duration
        field: backend.timeouts.server
        doc: How long a pod may be silent. If its response has not started by then, the client gets 504.
        defaultDoc: "`timeouts.server`"
      timeout-client:
        feature: timeouts
        type: duration
        field: backend.timeouts.client
        doc: Time that a client may pause a download, if that exceeds the default and the route's server timeout.
        defaultDoc: "`timeouts.client`"
      timeout-server-fin:
        feature: timeouts
        type: duration
        doc: Closes a half-closed connection to a pod after this idle time.
      timeout-queue:
        feature: timeouts
        type: duration
        field: backend.timeouts.queue
        doc: How long a request waits for a pod that is at its connection limit.
        defaultDoc: "`timeouts.queue`"
      timeout-tunnel:
        feature: timeouts
        type: duration
        field: backend.timeouts.tunnel
        doc: Closes a WebSocket after this idle time.
        defaultDoc: "`timeouts.tunnel`"
      timeout-check:
        feature: timeouts
        type: duration
        field: backend.timeouts.check
        doc: Time to wait for a health check response.
      timeout-http-request:
        feature: timeouts
        type: duration
        native: false
        doc: Sets the backend's timeout http-request. The frontend's still limits request headers.
      timeout-keep-alive:
        feature: timeouts
        type: duration
        native: false
        doc: Sets the backend's timeout http-keep-alive. The frontend's still limits idle clients.

_policySchema:
  backend.timeouts: {description: The rule's own timeouts take precedence., minProperties: 1}

templateSnippets:
  # Inherits: backendContext
  annotation-backend-100-timeout-options:
    template: |
      {%- import "util-timeout-options" for ApplyTimeouts -%}
      {%- ApplyTimeouts(backendContext) -%}

  util-timeout-options:
    template: |
      {%- import "util-annotation-contexts" for BackendContext -%}
      {%%
        // Sets the timeouts, and decides whether the object gets a backend of its own.
        var ApplyTimeouts = func(context BackendContext) {
          s, backend := context.settings, context.backend
          for name in split("connect client server server-fin queue tunnel check http-request keep-alive", " ") {
            if milliseconds := s["timeout-" + name]; milliseconds {
              keyword := replace(name, "keep-alive", "http-keep-alive")
              backend.settings["timeout " + keyword] = tostring(milliseconds) + "ms"
            }
          }
          // A backend with an owner is not shared, and keeps its name when its timeouts change.
          if backend.settings or s["standalone-backend"] {
            backend.owner = context.ingress.metadata.name
          }
        }
      %%}
