# How bodies are transferred: response compression, request buffering and bandwidth limits.
templatingSettings:
  extraContext:
    routeFeatures:
      bodies:
        title: "Compression, buffering and bandwidth"
        doc: Changes how bodies are transferred.
        kinds: [Ingress]
    annotationSettings:
      compress-enable:
        feature: bodies
        type: bool
        field: backend.compression.enabled
        doc: Compresses responses for clients that accept it.
      compress-algorithm:
        feature: bodies
        values: [gzip, deflate]
        field: backend.compression.algorithm
        enabledBy: [compress-enable]
        doc: Algorithm that compresses responses.
        defaultDoc: "`gzip`"
      compress-types:
        feature: bodies
        type: media-types
        field: backend.compression.types
        enabledBy: [compress-enable]
        doc: Compresses only responses of these media types.
        defaultDoc: HTML, CSS, JavaScript, JSON, XML, SVG and plain text
      request-buffering:
        feature: bodies
        type: bool
        field: backend.requestBuffering
        doc: Waits for the first 24 KiB of a body of known length before connecting to a pod.
      download-bandwidth-limit:
        feature: bodies
        type: size
        field: backend.bandwidth.download
        doc: Limits each response to this many bytes per second.
      download-bandwidth-threshold:
        feature: bodies
        type: size
        field: backend.bandwidth.downloadThreshold
        doc: Responses up to this Content-Length are not slowed down.
      upload-bandwidth-limit:
        feature: bodies
        type: size
        field: backend.bandwidth.upload
        doc: Limits each request body to this many bytes per second.

_policySchema:
  backend.compression: {description: Response compression., required: [enabled]}
  backend.compression.types: {description: The default is the common text types.}
  backend.bandwidth: {description: Limits for each request., minProperties: 1}
  backend.bandwidth.download: {description: "Bytes per second for a response, such as 1m."}

templateSnippets:
  # Inherits: backendContext
  annotation-backend-600-bodies-and-bandwidth:
    template: |
      {%- import "util-body-options" for ApplyBodyOptions -%}
      {%- ApplyBodyOptions(backendContext) -%}

  util-body-options:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-compression" for CompressionLines -%}
      {%%
        const textTypes = "text/html text/plain text/css text/javascript application/javascript" +
          " application/json application/ld+json application/manifest+json application/problem+json" +
          " text/xml application/xml application/atom+xml application/rss+xml application/xhtml+xml image/svg+xml"
        const maxBytesPerSecond = 1 << 30

        // The marker tells the libraries that the line is no access check.
        var addFilterLine = func(context BackendContext, line string) {
          AddLine(context.backend, "body", line + " # haptic:no-guard")
        }

        var addCompression = func(context BackendContext) {
          s, types := context.settings, textTypes
          if s["compress-types"] {
            types = join(s["compress-types"], " ")
          }
          // Beside another filter, HAProxy needs this one to be declared.
          if s["upload-bandwidth-limit"] or s["download-bandwidth-limit"] {
            addFilterLine(context, "filter compression")
          }
          for line in CompressionLines(dig_string(s, "gzip", "compress-algorithm"), types) {
            AddLine(context.backend, "body", line)
          }
        }

        // Adds buffering, compression and bandwidth limits to an HTTP backend.
        var ApplyBodyOptions = func(context BackendContext) {
          s, backend := context.settings, context.backend
          if backend.mode == "tcp" {
            return
          }
          if s["request-buffering"] {
            backend.buffersRequests = true
          }
          if s["compress-enable"] {
            addCompression(context)
          }
          if limit := min(toint(s["upload-bandwidth-limit"]), maxBytesPerSecond); limit > 0 {
            addFilterLine(context, sprintf("filter bwlim-in upload default-limit %d default-period 1s", limit))
            addFilterLine(context, "http-request set-bandwidth-limit upload")
          }
          if limit := min(toint(s["download-bandwidth-limit"]), maxBytesPerSecond); limit > 0 {
            addFilterLine(context, sprintf("filter bwlim-out download default-limit %d default-period 1s", limit))
            const throttle = "http-response set-bandwidth-limit download unless { res.hdr_val(content-length) le %d }"
            addFilterLine(context, sprintf(throttle, toint(s["download-bandwidth-threshold"])))
          }
        }
      %%}
