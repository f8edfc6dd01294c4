validationTests:
  base-trusted-proxies:
    description: Trusted proxies and the PROXY protocol give a valid configuration
    extraContext:
      trustedProxies: [10.0.0.0/8, "2001:db8::/32"]
      proxyProtocol: {enabled: true, sources: [10.0.0.1]}
    fixtures: {}
    assertions:
      - type: haproxy_valid
      - {type: contains, pattern: "acl haptic_sends_proxy_protocol src 10.0.0.1"}
      - {type: contains, pattern: "acl trusted_source src 2001:db8::/32"}
  base-step-handlers:
    description: Every step in extraContext.routeSteps has its Lua handlers
    extraContext:
      verifyStepHandlers: true
    fixtures: {}
    assertions:
      - type: haproxy_valid
