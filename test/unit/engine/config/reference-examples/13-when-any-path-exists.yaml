templateSnippets:
  routed:
    requires: [ingresses]
    template: "x"
    incremental:
      source: ingresses
      whenAnyPathExists:
        - metadata.annotations['haproxy-haptic.org/hsts-enable']
        - metadata.annotations['haproxy-haptic.org/hsts-max-age']
