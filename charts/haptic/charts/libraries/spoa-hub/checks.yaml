# Rejects a configuration with invalid settings in extraContext.spoaHub, and deploys the agent's own files.
templateSnippets:
  features-950-spoa-hub:
    template: |
      {%- import "util-names" for IsDuration -%}
      {%%-
        const namePattern = `^\w[-.\w]*$`
        const addressPattern = `^(([\d.]+|\[[\da-f:]+\]):\d+|unix@/[-./\w]+)$`
        const routeKey = `^(\*|(ingress|httproute|grpcroute)(/[-.a-z\d]+){0,2})$`
        hub := extraContext.spoaHub
        policies := keys(hub.policies)
        check := func(key string, value any, isValid bool, expected string) {
          if not isValid {
            fail("extraContext.spoaHub." + key + " has " + toJSON(value) + ". Use " + expected + ".")
          }
        }

        check("address", hub.address, regex_search(tostring(hub.address), addressPattern), "IP:PORT or unix@/PATH")
        if not hasPrefix(tostring(hub.address), "unix@") {
          parts := split(tostring(hub.address), ":")
          port := toint(parts[len(parts) - 1])
          check("address", hub.address, port >= 1 and port <= 65535, "a port from 1 to 65535")
        }
        check("timeout", hub.timeout, IsDuration(tostring(hub.timeout)), "a duration such as 500ms")
        isMessageName := regex_search(tostring(hub.message), namePattern)
        check("message", hub.message, isMessageName, "the name of an SPOE message")
        check("defaultPolicy", hub.defaultPolicy, policies contains tostring(hub.defaultPolicy), "a key of policies")
        isFrameSize := isdigit(tostring(hub.maxFrameSize)) and toint(hub.maxFrameSize) >= 4096
        check("maxFrameSize", hub.maxFrameSize, isFrameSize, "a number of bytes, at least 4096")
        // JSON escapes quotes, backslashes and line breaks, none of which may occur.
        isPlainLine := regex_search(toJSON(hub.extraArgs), `^"[^\\]*"$`)
        check("extraArgs", hub.extraArgs, isPlainLine, "NAME=SAMPLE on one line")

        checkLargeBodies := func(value any) {
          check("largeBodies", value, value == "truncate" or value == "reject", "truncate or reject")
        }
        checkLargeBodies(hub.largeBodies)
        for policy in policies {
          effective := merge(hub, hub.policies[policy])
          checkLargeBodies(effective.largeBodies)
          check("policies", policy, regex_search(policy, namePattern), "letters, digits, dots, dashes and underscores")
          for key in []string{"failOpen", "inspectBody"} {
            _, isBool := effective[key].(bool)
            check(key, effective[key], isBool, "true or false")
          }
        }
        for key, policy := range hub.routes {
          expected := "* or a key such as ingress/NAMESPACE or httproute/NAMESPACE/NAME"
          check("routes", key, regex_search(key, routeKey), expected)
          check("routes", policy, policy == "" or policies contains tostring(policy), `a key of policies, or ""`)
        }
        for file, content := range hub.files {
          text, isText := content.(string)
          isUsable := isText and regex_search(file, namePattern)
          check("files", file, isUsable, "a plain file name with a string as its content")
          _ = fileRegistry.Register("file", "spoa-hub-" + file, trimSuffix(text, "\n") + "\n", false)
        }
      -%%}
