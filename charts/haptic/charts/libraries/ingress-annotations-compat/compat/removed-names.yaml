# docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      "annotation-hosts-*": util-other-hosts
      "annotation-input-*": annotation-shared-inputs
      "annotation-keys-*": "annotation-read-as-*"
      "annotation-path-*": "annotation-match-*"
      "route-policy-rule-*": "rule-policies-*"
      annotation-affinity: util-affinity-options
      annotation-auth-000-guards: "annotation-auth-*"
      annotation-auth-100-basic: route-guard-auth-100-basic
      annotation-auth-200-api-key: route-guard-auth-200-api-key
      annotation-auth-300-jwt: route-guard-auth-300-jwt
      annotation-backend-100-timeouts: annotation-backend-100-timeout-options
      annotation-backend-200-retries: annotation-backend-200-retries-and-aborts
      annotation-backend-300-balancing: annotation-backend-300-balance-options
      annotation-backend-400-health-checks: annotation-backend-400-health-check-options
      annotation-backend-500-affinity: annotation-backend-500-affinity-cookie
      annotation-backend-600-bodies: annotation-backend-600-bodies-and-bandwidth
      annotation-backend: util-backend-annotations
      annotation-gateway-backend: util-rule-backend-hooks
      annotation-gateway-route: util-annotate-rule
      annotation-inputs: annotation-shared-inputs
      annotation-policy-400-authorize: annotation-policy-400-authorization
      annotation-policy-580-common-name: annotation-policy-211-common-name
      annotation-rate-limits: route-guard-limit-500-rates
      annotation-route: util-annotate-route
      annotation-tls-parameters: util-tls-parameters
      annotation-url-redirect: util-url-redirects
      ingress-finish-900-hosts: ingress-finish-900-host-names
      ingress-route-zzz-passthrough: ingress-finish-500-passthrough
      route-guard-request-900-allow-list: util-route-authorization
      route-policy-find-levels: util-find-policy-levels
      util-check-unread-guards: util-enforce-unread-guards
      util-former-names: route-guard-auth-300-jwt
      util-unread-guards: util-find-unread-guards

    replacedFunctions:
      CredentialsOf: build a CredentialList from util-route-credentials
      UsesFormerName: remove this snippet, which only served the former snippet names
