# Sets and adds headers of requests and responses. A parsed header is the list [NAME, VALUE]. A dialect adds a third
# item if the value has variables.
templatingSettings:
  extraContext:
    routeFeatures:
      headers:
        title: Headers
        doc: Changes the headers of requests and responses.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      request-set-header: {feature: headers, type: headers, doc: Sets request headers to literal values.}
      request-add-header: {feature: headers, type: headers, doc: Adds request headers beside those of the client.}
      response-set-header: {feature: headers, type: headers, doc: Sets response headers to literal values.}
      response-add-header: {feature: headers, type: headers, doc: Adds response headers beside those of the pod.}
      response-add-header-on-success:
        feature: headers
        type: headers
        doc: Adds response headers only to 200, 201, 204, 206, 304 and redirects, like NGINX's `add_header` without
          `always`.
      response-headers-configmap:
        feature: headers
        type: reference
        doc: Sets a response header for each entry of this ConfigMap.
      set-host: {feature: headers, type: template, doc: Replaces the Host header that pods get.}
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
        defaultDoc: "`add`"
      request-id:
        feature: headers
        type: bool
        defaults: {request-id-header: X-Request-ID}
        field: requestID
        fieldValue: true
        doc: Sends pods a random ID for each request.
      request-id-header:
        feature: headers
        type: header
        field: requestID.header
        doc: Request header that carries the request ID.
      request-id-accept-inbound:
        feature: headers
        type: bool
        field: requestID.acceptInbound
        doc: Keeps a request ID that the client sent, instead of generating one.

_policySchema:
  requestID: {description: Sends a random ID to pods.}
  requestID.header: {description: The default is X-Request-ID.}

templateSnippets:
  # Prints the steps that change responses. They come before access control, so that rejections carry the headers too.
  # Inherits: routeContext, s
  annotation-policy-150-response-headers:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-values" for Unquote -%}
      {%- import "util-route-headers" for Header, HeaderStep, ResponseRewriteStep -%}
      {%%-
        for name, value := range ConfigMapHeaders(routeContext.annotations, "response-headers-configmap") {
          show HeaderStep(Header{Operation: "set", Side: "response", Name: name, Value: value})
        }
        for _, header := range s["response-set-header"] {
          show HeaderStep(Header{
            Operation: "set", Side: "response", Name: header[0], Value: header[1], IsTemplate: len(header) > 2,
          })
        }
        for _, header := range s["response-add-header"] {
          show HeaderStep(Header{
            Operation: "add", Side: "response", Name: header[0], Value: header[1], IsTemplate: len(header) > 2,
          })
        }
        for _, header := range s["response-add-header-on-success"] {
          show HeaderStep(Header{Operation: "add", Side: "success", Name: header[0], Value: header[1]})
        }
        for attribute in []string{"domain", "path"} | filter(each => s["response-cookie-" + each]) {
          // The value is "OLD NEW", or "off".
          pair := regexp(` +`).Split(tostring(s["response-cookie-" + attribute]), 2)
          if len(pair) == 2 {
            show ResponseRewriteStep("cookie_" + attribute, Unquote(pair[0]), Unquote(pair[1]))
          }
        }
        if from := s["response-location-rewrite-from"]; from {
          show ResponseRewriteStep("location", from, s["response-location-rewrite-to"])
        }
      -%%}

  # Prints the steps that change the request for the pod. Access checks have seen the client's own headers by then.
  # Inherits: routeContext, s
  annotation-policy-600-request-headers:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotations" for Invalid, Rule -%}
      {%- import "util-route-headers" for ForwardedForStep, Header, HeaderStep, RequestIDStep -%}
      {%%-
        if toSlice(s["request-add-header"]) | filter(header => toLower(header[0]) == "host") {
          problem := "a request has only one Host. Set that header instead"
          Invalid(routeContext.annotations, "request-add-header", problem)
        }
        for operation in []string{"set", "add"} {
          for _, header := range s["request-" + operation + "-header"] {
            show HeaderStep(Header{
              Operation: operation, Side: "request", Name: header[0], Value: header[1], IsTemplate: len(header) > 2,
            })
          }
        }
        headerOfSetting := map[string]string{
          "set-host": "Host", "x-forwarded-prefix": "X-Forwarded-Prefix", "backend-connection-header": "Connection",
        }
        for setting, name := range headerOfSetting {
          if s[setting] {
            show HeaderStep(Header{Operation: "set", Side: "request", Name: name, Value: s[setting], IsTemplate: true})
          }
        }
        if s["request-id"] {
          show RequestIDStep(s["request-id-header"], s["request-id-accept-inbound"])
        }
        if s.forwardfor {
          Rule("forwarded-for", "http-request set-var(txn.xff_mode) var(txn.policy_xff) # haptic:no-guard")
          show ForwardedForStep(s.forwardfor)
        }
      -%%}
