# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      nginx-alias-expressions: util-nginx-alias-settings
      nginx-auth-check: util-nginx-auth-snippet
      nginx-auth-request: util-nginx-auth-snippet
      nginx-bind-variables: util-nginx-bind-annotations
      nginx-close-locations: util-nginx-close-locations
      nginx-cookie-setting: util-nginx-cookies
      nginx-default-backend: util-nginx-default-backend
      nginx-gzip-settings: util-nginx-gzip-settings
      nginx-host-layers: util-nginx-host-inheritance
      nginx-ignore-annotation: util-nginx-bind-annotations
      nginx-inherited-aliases: util-nginx-alias-settings
      nginx-inherited-send-timeout: util-nginx-snippet-settings
      nginx-only-headers: util-nginx-header-snippets
      nginx-redirect-setting: util-nginx-redirects
      nginx-snippet-settings: util-nginx-snippet-settings
      nginx-snippet-steps: util-nginx-snippet-steps
      nginx-trailing-slash-route: util-nginx-slash-redirect
      nginx-translate-auth-request: util-nginx-translate-auth-request
      nginx-verify-backend: util-nginx-verify-backend
