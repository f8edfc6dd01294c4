# The backend settings of TCPRoutes and TLSRoutes. They need no code of their own: such a route takes each setting
# tcp-NAME as NAME, so the other files of this folder apply it.
templatingSettings:
  extraContext:
    routeFeatures:
      tcp:
        title: TCP and TLS routes
        doc: Chooses how TCPRoutes and TLSRoutes use their pods.
        kinds: [TLSRoute, TCPRoute]
    annotationSettings:
      tcp-proxy-protocol:
        feature: tcp
        values: {none: "", v1: send-proxy, v2: send-proxy-v2}
        native: false
        field: backend.tcp.proxyProtocol
        section: backend.tcp.proxyProtocol
        doc: Sends a PROXY header with the client's address to pods.
      tcp-load-balance:
        feature: tcp
        values: [roundrobin, leastconn, random, source]
        native: false
        field: backend.tcp.loadBalancing
        section: backend.tcp.loadBalancing
        doc: Chooses the pod for a connection. The default is roundrobin.
      tcp-timeout-connect:
        feature: tcp
        type: duration
        native: false
        field: backend.tcp.timeouts.connect
        section: backend.tcp.timeouts
        doc: Time to connect to a pod.
      tcp-timeout-tunnel:
        feature: tcp
        type: duration
        native: false
        field: backend.tcp.timeouts.tunnel
        section: backend.tcp.timeouts
        doc: Time that a connection may be idle.

_policySchema:
  backend.tcp:
    description: For TCPRoutes and TLSRoutes, which take no other field of backend. Each field is inherited on its own.
    minProperties: 1
  backend.tcp.timeouts: {description: Limits how long HAProxy waits., minProperties: 1}
