# Generated from the catalog of route features by `npm run generate`. Do not edit.
templatingSettings:
  extraContext:
    bundledRouteFeatures:
      - address-lists
      - api-keys
      - basic-auth
      - canaries
      - client-certificates
      - bodies
      - cors
      - error-pages
      - external-auth
      - headers
      - health-checks
      - hosts
      - jwt
      - load-balancing
      - logging
      - mirrors
      - paths
      - protocols
      - rate-limits
      - redirects
      - request-checks
      - retries
      - rewrites
      - affinity
      - cache
      - sign-in
      - snippets
      - timeouts
      - passthrough
      - client-tls
      - waf
