# docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      annotation-auth-000-guards: "annotation-auth-*"
      annotation-auth-100-basic: route-guard-auth-100-basic
      annotation-auth-200-api-key: route-guard-auth-200-api-key
      annotation-auth-300-jwt: route-guard-auth-300-jwt
      annotation-policy-400-authorize: annotation-policy-400-authorization
      annotation-policy-580-common-name: annotation-policy-211-common-name
      annotation-rate-limits: route-guard-limit-500-rates
      ingress-route-zzz-passthrough: ingress-finish-500-passthrough
      route-guard-request-900-allow-list: util-route-authorization
      util-check-unread-guards: util-enforce-unread-guards
      util-former-names: route-guard-auth-300-jwt
      util-unread-guards: util-find-unread-guards

    replacedFunctions:
      CredentialsOf: build a CredentialList from util-route-credentials
      UsesFormerName: remove this snippet, which only served the former snippet names
