templatingSettings:
  extraContext:
    routeFeatures:
      passthrough:
        title: TLS passthrough
        doc: Forwards TLS connections without decrypting them.
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      ssl-passthrough:
        feature: passthrough
        type: bool
        security: true
        doc: Sends the host's TLS connections to the Service undecrypted. HTTP is redirected.
      ssl-passthrough-http-port:
        feature: passthrough
        type: token
        doc: Service port that serves HTTP for a passthrough host.
