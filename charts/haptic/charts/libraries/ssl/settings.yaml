# The resources that the ssl library watches, and its general settings.
watchedResources:
  tlsSecrets:
    apiVersion: v1
    resources: secrets
    indexBy: [metadata.namespace, metadata.name]
    fieldSelector: type=kubernetes.io/tls
    ignoreFields: [metadata.labels, metadata.annotations]
  # A Secret of any other type is fetched only when a template reads it.
  secrets:
    apiVersion: v1
    resources: secrets
    indexBy: [metadata.namespace, metadata.name]
    store: on-demand

templatingSettings:
  extraContext:
    # Completes the handshake of a client with an untrusted certificate, so that a route can send its error page.
    verifyClientsAfterHandshake: false
    # Served for hosts without a usable certificate. Without it, their handshakes fail.
    defaultCertificate: {namespace: default, name: default-certificate}
    minTLSVersion: TLSv1.2
    certificateWarningDays: 14
    # Redirects HTTP requests for hosts that are configured for TLS.
    sslRedirect: {enabled: false, code: 308}
    hsts: {enabled: false, maxAge: 31536000, includeSubdomains: false, preload: false}
    http3: {enabled: false}
    settingRules:
      minTLSVersion: &versions {values: [SSLv3, TLSv1.0, TLSv1.1, TLSv1.2, TLSv1.3]}
      tls.minVersion: *versions
