templatingSettings:
  extraContext:
    routeFeatures:
      bodies:
        title: "Compression, buffering and bandwidth"
        doc: Changes how bodies are transferred.
        kinds: [Ingress]
    annotationSettings:
      compress-enable: {feature: bodies, type: bool, field: backend.compression.enabled, doc: Compresses responses.}
      compress-algorithm:
        feature: bodies
        values: [gzip, deflate]
        field: backend.compression.algorithm
        doc: The default is gzip.
      compress-types:
        feature: bodies
        type: media-types
        field: backend.compression.types
        doc: "The default is HTML, CSS, JavaScript, JSON, XML, SVG and plain text."
      request-buffering:
        feature: bodies
        type: bool
        field: backend.requestBuffering
        doc: Waits for the first 15 KiB of a body of known length before connecting to a pod.
      download-bandwidth-limit:
        feature: bodies
        type: size
        field: backend.bandwidth.download
        doc: Bytes per second for each response.
      download-bandwidth-threshold:
        feature: bodies
        type: size
        field: backend.bandwidth.downloadThreshold
        doc: Responses up to this Content-Length are not slowed down.
      upload-bandwidth-limit:
        feature: bodies
        type: size
        field: backend.bandwidth.upload
        doc: Bytes per second for each request body.

_policySchema:
  backend.compression: {description: Response compression., required: [enabled]}
  backend.compression.types: {description: The default is the common text types.}
  backend.bandwidth: {description: Limits for each request., minProperties: 1}
  backend.bandwidth.download: {description: "Bytes per second for a response, such as 1m."}
