templatingSettings:
  extraContext:
    routeFeatures:
      mirrors:
        title: Mirrors
        doc: Sends copies of requests to another server.
        kinds: [Ingress]
    annotationSettings:
      mirror-target:
        feature: mirrors
        type: url
        doc: Gets a copy of each request whose body has a known length of up to about 23 KiB.
      mirror-host: {feature: mirrors, type: host, doc: Host header of the copies.}
