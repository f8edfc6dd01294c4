templatingSettings:
  extraContext:
    routeFeatures:
      error-pages:
        title: Error pages
        doc: "Replaces error responses, and serves requests while a Service has no pods."
        kinds: [Ingress]
    annotationSettings:
      default-backend:
        feature: error-pages
        type: service
        field: errorPages.service
        doc: Serves requests while the rule's Service has no ready pod.
      custom-errors:
        feature: error-pages
        type: errors
        field: errorPages.statusCodes
        doc: "Replaces these responses with a page from the default backend, which gets `X-Code` and `X-Format`, or
          else with a plain page."

_policySchema:
  errorPages: {description: Replaces error responses., minProperties: 1}
  errorPages.service:
    description: "A Service in the policy's namespace. It provides the pages, and serves requests while a backend has
      no ready pod."
    type: object
    required: [name]
    properties:
      name: {type: string, minLength: 1, maxLength: 253}
      port: {type: integer, description: The default is the first., minimum: 1, maximum: 65535}
  errorPages.statusCodes:
    description: "The responses to replace. Without a Service, they get a plain page."
    items: {type: integer, minimum: 400, maximum: 599}
