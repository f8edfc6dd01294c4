templateSnippets:
  # With a relay, `hop` tells which backend this is. gateway/routes/backends.yaml describes the hops.
  gateway-backend-500-settings:
    template: |
      {%%-
        s := merge(settings, map[string]any{"backend-verify": len(toSlice(serverOpts.flags)) > 0})
        var ingress, path any = object, nil
        add := func(option string, text string) {
          serverOpts[option] = append(toSlice(serverOpts[option]), text)
        }

        // The next hop balances, and sees neither the client nor the variables of its request.
        balance := split(tostring(s["load-balance"]), " ")
        hashKey := ""
        switch {
        case tostring(s["consistent-hash-by"]) != "":
          hashKey = "var(txn.hash_key)"
        case hop == "" or hop == "deadline":
        case balance[0] == "uri" and balance contains "whole":
          hashKey = "pathq"
        case balance[0] == "uri":
          hashKey = "path"
        case balance[0] == "url_param":
          hashKey = "url_param(" + balance[1] + ")"
        case hasPrefix(balance[0], "hdr"):
          hashKey = "req." + balance[0]
        }
        if hop == "deadline" or hop == "http" {
          if hashKey != "" or balance[0] == "source" or s["proxy-protocol"] {
            serverOpts["client"] = map[string]any{"hashKey": hashKey}
          }
        } else if hop == "tcp" {
          s["consistent-hash-by"] = hashKey
        }
        if hop == "deadline" {
          return
        }

        ruleTimeouts := serverOpts.settings
        serverOpts["settings"] = map[string]any{}
        _ = render "annotation-backend-100-timeouts" inherit_context
        // A backend with an owner keeps its name when its timeouts change, which avoids a reload.
        if serverOpts.owner and s["standalone-backend"] {
          serverOpts["owner"] = sprint(s.ruleID, " ", s.timeoutPolicy)
        } else if serverOpts.owner {
          serverOpts["owner"] = tostring(s.timeoutPolicy) + " " + toJSON(ruleTimeouts)
        }
        serverOpts["settings"] = merge(serverOpts.settings, ruleTimeouts)

        if hop != "tcp" {
          _ = render "annotation-backend-200-retries" inherit_context
          _ = render "annotation-backend-600-bodies" inherit_context
        }
        if hop != "http" {
          _ = render "annotation-tls-parameters" inherit_context
          _ = render "annotation-backend-300-balancing" inherit_context
          _ = render "annotation-backend-400-health-checks" inherit_context
        }
        if hop == "" {
          serverOpts["websocketProtocol"] = s["websocket-protocol"]
          _ = render "annotation-backend-500-affinity" inherit_context
        } else if s.affinity {
          problem := "The Service " + svcName + " is served without cookie affinity, because "
          recordEvent(object, "UnsupportedField", problem + "its BackendTLSPolicy has subjectAltNames")
        }
      -%%}
