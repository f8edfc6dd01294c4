# Snippets of catalog/ in earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      annotation-cache: util-cache-step
      annotation-default-backend: util-ingress-error-pages
      annotation-default-certificate: util-client-certificate-step
      annotation-mirror: util-mirror-step
      annotation-passthrough-route: util-passthrough-route
      annotation-remove-headers: util-header-removal
      annotation-skipped-login: util-skipped-login
      annotation-tls: util-handshakes
      route-narrow-sign-in: util-sign-in-steps
      route-sign-in: util-sign-in-steps
