# The settings of the base library with their defaults, and the check of users' values.
watchedResourcesIgnoreFields:
  - metadata.managedFields
  - metadata.annotations['kubectl.kubernetes.io/last-applied-configuration']

templatingSettings:
  extraContext:
    controllerNamespace: default
    # Where users write these settings. Errors, Events and conditions print it before a name. The chart sets it.
    settingsPath: spec.templatingSettings.extraContext
    # Warns of another release's class that names this controller. ingressClass is this release's. The chart sets both.
    classCheck: {enabled: false, ingressClass: ""}
    # The ports that HAProxy binds, and those that clients connect to.
    ports: {http: 8080, https: 8443, status: 8404}
    publicPorts: {http: 80, https: 443}
    # Requests that a pod runs at once. A busy TLS connection needs two buffers and about 32 KiB more.
    maxconn: 8000
    # Further connections, for idle clients. They allow no more requests.
    spareConnections: 0
    # 0 starts one thread for each of the node's cores.
    threads: 0
    # A message's headers must fit into `size` bytes, of which `reserve` are kept free for the headers that routes add.
    # `cookies` is added to both, for a refreshed session.
    buffers: {size: 32768, reserve: 8192, cookies: 6144, headers: 256}
    # What one tenant may use. docs/reference/routes.md explains each.
    budgets:
      backendShare: 90
      cacheBytes: 67108864
      expressions: 500
      hashing: 100
      passwordCost: 1024
      rateLimitClients: 1048576
    # Rate and concurrency limits count the public IPv6 addresses that share a prefix of this length as one client.
    rateLimitIPv6Prefix: 64
    # Annotation values for all routes, by the annotation's name without its prefix.
    routeDefaults: {}
    # Gives each host to the namespace of the oldest object that names it.
    reserveHosts: false
    # Connections that outlive a reload are closed after this time, or after this many further reloads.
    hardStopAfter: 10m
    maxReloads: 50
    timeouts:
      client: 60s
      # Covers one lost SYN, which is sent again after a second, and a TLS handshake.
      connect: 2500ms
      # Above the 60 s for which many load balancers reuse a connection.
      httpKeepAlive: 75s
      httpRequest: 10s
      queue: 5s
      server: 60s
      tunnel: 1h
    accessLog: {enabled: true}
    # The optional txn variables that name a route's object. No bundled rule reads them, and each costs every request.
    requestVariables: {resource_key: true, resource_namespace: false, resource_name: false}
    # Whether HAProxy rules run the steps that they can. With false, Lua runs all steps, with the same results.
    nativeSteps: true
    # Added to responses that have no Server header; "" adds none.
    serverHeader: haptic
    # Addresses and CIDRs of proxies whose forwarding headers are kept.
    trustedProxies: []
    # Without sources, every connection must start with a PROXY header.
    proxyProtocol: {enabled: false, sources: []}
    settingRules:
      ports: {open: true}
      timeouts: {open: true}
    argumentRules:
      map-entry: {call: MapEntry, published: true}

templateSnippets:
  # Fails the render with the name of the first invalid setting.
  features-010-check-settings:
    template: |
      {%- import "util-names" for IsCIDR, IsDuration -%}
      {%%
        invalid := func(name string, value any, expected string) {
          fail("extraContext." + name + " is " + toJSON(value) + ". Use " + expected + ".")
        }
        checkNetworks := func(name string, list any) {
          networks, isList := list.([]any)
          if not isList or len(networks | reject(network => IsCIDR(tostring(network)))) > 0 {
            invalid(name, list, "a list of IP addresses or CIDRs, such as [10.0.0.0/8]")
          }
        }
        checkRange := func(name string, value any, low int, high int) {
          if not isdigit(tostring(value)) or toint(value) < low or toint(value) > high {
            invalid(name, value, sprintf("a whole number from %d to %d", low, high))
          }
        }
        checkNetworks("trustedProxies", extraContext.trustedProxies)
        checkNetworks("proxyProtocol.sources", extraContext.proxyProtocol.sources)
        for name, value := range extraContext.timeouts {
          if not IsDuration(tostring(value)) {
            invalid("timeouts." + name, value, "a duration with a unit, such as 30s")
          }
        }
        buffers, budgets := extraContext.buffers, extraContext.budgets
        checkRange("spareConnections", extraContext.spareConnections, 0, 1 << 20)
        checkRange("threads", extraContext.threads, 0, 64)
        checkRange("buffers.size", buffers.size, 16384, 1 << 20)
        checkRange("buffers.reserve", buffers.reserve, 1024, toint(buffers.size) / 2)
        checkRange("buffers.cookies", buffers.cookies, 0, 1 << 16)
        checkRange("buffers.headers", buffers.headers, 32, 32767)
        checkRange("budgets.backendShare", budgets.backendShare, 1, 100)
        checkRange("budgets.cacheBytes", budgets.cacheBytes, 1 << 20, 1 << 34)
        checkRange("budgets.expressions", budgets.expressions, 1, 100000)
        checkRange("budgets.hashing", budgets.hashing, 1, 1000)
        checkRange("budgets.passwordCost", budgets.passwordCost, 0, 1 << 20)
        checkRange("budgets.rateLimitClients", budgets.rateLimitClients, 16, 1 << 24)
        checkRange("rateLimitIPv6Prefix", extraContext.rateLimitIPv6Prefix, 32, 128)
        for name in []string{"denyTakeovers", "nativeSteps", "reserveHosts"} {
          if extraContext[name] != true and extraContext[name] != false {
            invalid(name, extraContext[name], "true or false")
          }
        }
        if extraContext.routeDefaults and not glob_match(templateSnippets, "features-*-check-route-defaults") {
          fail("extraContext.routeDefaults needs the annotation libraries. Enable haptic-annotations or remove it.")
        }
      %%}
