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
      - sign-in
      - paths
      - protocols
      - rate-limits
      - redirects
      - request-checks
      - retries
      - rewrites
      - affinity
      - cache
      - snippets
      - tcp
      - timeouts
      - passthrough
      - client-tls
      - waf
    bundledGuards:
      - route-guard-auth-100-basic
      - route-guard-auth-200-api-key
      - route-guard-auth-300-jwt
      - route-guard-auth-900-sign-in
      - route-guard-limit-500-rates
      - route-guard-request-100-deny-list
      - route-guard-request-110-client-lists
      - route-guard-request-500-checks
