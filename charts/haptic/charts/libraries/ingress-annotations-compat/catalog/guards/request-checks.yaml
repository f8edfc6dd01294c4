# Rejects requests by their size, method, headers or content type.
templatingSettings:
  extraContext:
    routeFeatures:
      request-checks:
        title: Request checks
        doc: "Rejects requests by their method, headers or size."
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        skipsStreams: true
    annotationSettings:
      allowed-methods:
        feature: request-checks
        type: tokens
        security: true
        guard: true
        field: request.allowedMethods
        doc: Admits only these HTTP methods. Others get 405.
      require-headers:
        feature: request-checks
        type: tokens
        security: true
        guard: true
        field: request.requiredHeaders
        doc: Requests without these headers get 400. An identity header counts only if authentication has set it.
      require-content-type:
        feature: request-checks
        type: media-types
        security: true
        guard: true
        field: request.contentTypes
        doc: Admits only request bodies of these media types. Others get 415.
      max-request-body-size:
        feature: request-checks
        type: size
        field: request.maxBodySize
        doc: Answers 413 to a larger request body, also if it has no Content-Length. gRPC streams to HTTP/2 pods are
          not counted.
        defaultDoc: no limit

_policySchema:
  request: {description: What a request must look like., minProperties: 1}
  request.maxBodySize: {description: Such as 10m. A larger request body gets 413.}

templateSnippets:
  # Prints a step for each check that is set.
  # Inherits: guard, s
  route-guard-request-500-checks:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if size := s["max-request-body-size"]; size {
          isClusterDefault := guard.Context.sources["max-request-body-size"].layer == "extraContext.routeDefaults"
          if isClusterDefault {
            show Filter("body_size", size, isClusterDefault)
          } else {
            show Filter("body_size", size)
          }
        }
        if methods := s["allowed-methods"]; methods {
          show Filter("allowed_methods", toUpper(join(methods, " ")))
        }
        if names := s["require-headers"]; names {
          show Filter("require_headers", toLower(join(names, " ")))
        }
        if types := s["require-content-type"]; types {
          show Filter("require_content_type", toLower(join(types, " ")))
        }
      -%%}
