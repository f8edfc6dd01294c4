# The annotations of Go HAPTIC that have another name here, or no equivalent.
templatingSettings:
  extraContext:
    annotationDialects:
      haptic-annotations:
        annotations:
          auth-tls-match-subject: {setting: auth-tls-match-cn}
          jwt-resource-metadata-configmap: &metadata
            feature: jwt
            status: unsupported
            note: Use an HTTPRoute, and authentication.jwt.resourceMetadata of an HAProxyRoutePolicy.
          jwt-resource-metadata-path: *metadata
          upstream-authorization-secret:
            feature: headers
            status: unsupported
            security: true
            note: Let the service of auth-url return Authorization, and list that header in auth-headers-succeed.
          error-pages:
            feature: error-pages
            status: unsupported
            note: Serve the pages from a Service, and use default-backend and custom-errors.
