# docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      annotation-auth-100-basic: {to: route-guard-auth-100-basic, protects: true}
      annotation-auth-200-api-key: {to: route-guard-auth-200-api-key, protects: true}
      annotation-auth-300-jwt: {to: route-guard-auth-300-jwt, protects: true}
      annotation-policy-580-common-name: {to: annotation-policy-211-common-name, protects: true}
      annotation-rate-limits: {to: route-guard-limit-500-rates, protects: true}
      ingress-route-zzz-passthrough: {to: ingress-finish-500-passthrough, protects: true}
      route-guard-request-900-allow-list: {to: util-route-authorization, protects: true}

    replacedFunctions:
      CredentialsOf: build a CredentialList from util-route-credentials
      UsesFormerName: remove this snippet, which only served the former snippet names
