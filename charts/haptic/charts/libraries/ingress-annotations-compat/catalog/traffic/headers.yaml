templatingSettings:
  extraContext:
    routeFeatures:
      headers:
        title: Headers
        doc: Changes the headers of requests and responses.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      request-set-header: {feature: headers, type: headers, doc: Sets request headers to literal values.}
      response-set-header: {feature: headers, type: headers, doc: Sets response headers to literal values.}
      response-headers-configmap: {feature: headers, type: reference, doc: ConfigMap of response headers.}
      set-host: {feature: headers, type: template, doc: Host header sent to pods.}
      x-forwarded-prefix: {feature: headers, type: template, doc: X-Forwarded-Prefix header sent to pods.}
      backend-connection-header:
        feature: headers
        values: [close, keep-alive, upgrade]
        kinds: [Ingress]
        field: backend.connectionHeader
        doc: Connection header sent to pods.
      forwardfor:
        feature: headers
        values: {add: replace, update: append, ignore: ignore, ifmissing: ifmissing}
        field: forwardedFor
        doc: How X-Forwarded-For is set. All but add keep what the client sent.
      request-id:
        feature: headers
        type: bool
        defaults: {request-id-header: X-Request-ID}
        field: requestID
        fieldValue: true
        doc: Sends a random ID to pods.
      request-id-header: {feature: headers, type: header, field: requestID.header, doc: Header of the request ID.}
      request-id-accept-inbound:
        feature: headers
        type: bool
        field: requestID.acceptInbound
        doc: Keeps the client's request ID.

_policySchema:
  requestID: {description: Sends a random ID to pods.}
  requestID.header: {description: The default is X-Request-ID.}
