watchedResourcesIgnoreFields:
  - metadata.managedFields
  - metadata.annotations['kubectl.kubernetes.io/last-applied-configuration']

templatingSettings:
  extraContext:
    controllerNamespace: default
    # The ports that HAProxy binds, and those that clients connect to.
    ports: {http: 8080, https: 8443, status: 8404}
    publicPorts: {http: 80, https: 443}
    # Client connections per pod. A busy TLS connection needs about 64 KiB.
    maxconn: 8000
    # Connections that outlive a reload are closed after this time, or after this many further reloads.
    hardStopAfter: 10m
    maxReloads: 50
    timeouts:
      client: 60s
      # Covers one lost SYN, which is sent again after a second, and a TLS handshake.
      connect: 2500ms
      httpKeepAlive: 60s
      httpRequest: 10s
      queue: 5s
      server: 60s
      tunnel: 1h
    accessLog: {enabled: true}
    # Added to responses that have no Server header; "" adds none.
    serverHeader: haptic
    # Addresses and CIDRs of proxies whose forwarding headers are kept.
    trustedProxies: []
    # Without sources, every connection must start with a PROXY header.
    proxyProtocol: {enabled: false, sources: []}

templateSnippets:
  features-010-check-settings:
    template: |
      {%- import "util-names" for IsCIDR, IsDuration -%}
      {%%
        lists := map[string]any{"trustedProxies": extraContext.trustedProxies, "proxyProtocol.sources": extraContext.proxyProtocol.sources}
        for name, list := range lists {
          networks, isList := list.([]any)
          if not isList or len(networks | reject(network => IsCIDR(tostring(network)))) > 0 {
            fail("extraContext." + name + " is " + toJSON(list) + ". Use a list of IP addresses or CIDRs, such as [10.0.0.0/8].")
          }
        }
        for name, value := range extraContext.timeouts {
          if not IsDuration(tostring(value)) {
            fail("extraContext.timeouts." + name + " is " + toJSON(value) + ". Use a duration with a unit, such as 30s.")
          }
        }
      %%}
