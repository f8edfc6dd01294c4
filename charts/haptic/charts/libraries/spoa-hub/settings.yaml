templatingSettings:
  extraContext:
    spoaHub:
      address: 127.0.0.1:9000
      # For connecting to the agent and getting its verdict.
      timeout: 500ms
      # Whether requests pass while the agent fails.
      failOpen: false
      inspectBody: true
      # For a body that does not fit the buffer or the frame: truncate sends its start, reject answers 413.
      largeBodies: truncate
      # The largest SPOP frame that the agent accepts.
      maxFrameSize: 16380
      # The names that routes may select. Each may override failOpen, inspectBody and largeBodies.
      policies: {default: {}}
      # For annotations that name no policy.
      defaultPolicy: default
      # Policies by "*", KIND, KIND/NAMESPACE or KIND/NAMESPACE/NAME. The longest key wins; "" exempts.
      routes: {}
      # Lets the author of an HAProxyRoutePolicy send rules to the agent with waf.catalogRef.
      allowCatalogs: false
      # The agent's own files, deployed as general/spoa-hub-NAME.
      files: {}
      # The agent's interface. These are the names that Coraza SPOA uses.
      message: coraza-req
      args: >-
        app=var(txn.waf_policy) src-ip=src src-port=src_port dst-ip=dst dst-port=dst_port method=method path=path
        query=query version=req.ver headers=req.hdrs body=req.body,bytes(0,txn.waf_body_limit)
      extraArgs: ""
      denyIf: "{ var(txn.spoa.action) -m str deny drop redirect }"
    settingRules:
      spoaHub.policies: {open: true}
      spoaHub.policies.*: {fields: {failOpen: false, inspectBody: true, largeBodies: truncate}}

templateSnippets:
  features-950-spoa-hub:
    template: |
      {%- import "util-names" for IsDuration -%}
      {%%-
        const name = `^\w[-.\w]*$`
        const address = `^(([\d.]+|\[[\da-f:]+\]):\d+|unix@/[-./\w]+)$`
        const routeKey = `^(\*|(ingress|httproute|grpcroute)(/[-.a-z\d]+){0,2})$`
        hub := extraContext.spoaHub
        policies := keys(hub.policies)
        check := func(key string, value any, valid bool, expected string) {
          if not valid {
            fail("extraContext.spoaHub." + key + " has " + toJSON(value) + ". Use " + expected + ".")
          }
        }
        check("address", hub.address, regex_search(tostring(hub.address), address), "IP:PORT or unix@/PATH")
        if not hasPrefix(tostring(hub.address), "unix@") {
          parts := split(tostring(hub.address), ":")
          port := toint(parts[len(parts) - 1])
          check("address", hub.address, port >= 1 and port <= 65535, "a port from 1 to 65535")
        }
        check("timeout", hub.timeout, IsDuration(tostring(hub.timeout)), "a duration such as 500ms")
        check("message", hub.message, regex_search(tostring(hub.message), name), "the name of an SPOE message")
        check("defaultPolicy", hub.defaultPolicy, policies contains tostring(hub.defaultPolicy), "a key of policies")
        isFrameSize := isdigit(tostring(hub.maxFrameSize)) and toint(hub.maxFrameSize) >= 4096
        check("maxFrameSize", hub.maxFrameSize, isFrameSize, "a number of bytes, at least 4096")
        check("extraArgs", hub.extraArgs, regex_search(toJSON(hub.extraArgs), `^"[^\\]*"$`), "NAME=SAMPLE on one line")
        checkLargeBodies := func(value any) {
          check("largeBodies", value, value == "truncate" or value == "reject", "truncate or reject")
        }
        checkLargeBodies(hub.largeBodies)
        for policy in policies {
          checkLargeBodies(merge(hub, hub.policies[policy]).largeBodies)
          check("policies", policy, regex_search(policy, name), "letters, digits, dots, dashes and underscores")
          for key in []string{"failOpen", "inspectBody"} {
            value := merge(hub, hub.policies[policy])[key]
            check(key, value, regex_search(toJSON(value), `^(true|false)$`), "true or false")
          }
        }
        for key, policy := range hub.routes {
          expected := "* or a key such as ingress/NAMESPACE or httproute/NAMESPACE/NAME"
          check("routes", key, regex_search(key, routeKey), expected)
          check("routes", policy, policy == "" or policies contains tostring(policy), `a key of policies, or ""`)
        }
        for file, content := range hub.files {
          text, isText := content.(string)
          check("files", file, isText and regex_search(file, name), "a plain file name with a string as its content")
          _ = fileRegistry.Register("file", "spoa-hub-" + file, trimSuffix(text, "\n") + "\n", false)
        }
      -%%}
