templateSnippets:
  # With a relay, `hop` tells which backend this is. gateway/routes/backends.yaml describes the hops.
  # Inherits: hop, object, serverOpts, settings, svcName
  gateway-backend-500-settings:
    template: |
      {%%-
        s := merge(settings, map[string]any{"backend-verify": len(toSlice(serverOpts.flags)) > 0})
        var ingress, path any = object, nil
        add := func(option string, text string) {
          serverOpts[option] = append(toSlice(serverOpts[option]), text)
        }

        // The hop after a relay balances, but sees neither the client nor the request's variables. A TCP backend
        // cannot read the request either, so its relay takes the sample.
        balance, sample := split(tostring(s["load-balance"]), " "), ""
        switch {
        case hop != "http" and hop != "tcp":
        case balance[0] == "uri" and balance contains "whole":
          sample = "pathq"
        case balance[0] == "uri":
          sample = "path"
        case balance[0] == "url_param":
          sample = "url_param(" + balance[1] + ")"
        case hasPrefix(balance[0], "hdr"):
          sample = "req." + balance[0]
        }
        if sample != "" and hop == "http" {
          add("body", "http-request set-var(txn.hash_key) " + sample + ",sha1 # haptic:no-guard")
        }
        hasHashKey := sample != "" or s["consistent-hash-by"]
        if hop == "tcp" {
          s["consistent-hash-by"] = hasHashKey
        } else if hop != "" and (hasHashKey or balance[0] == "source" or s["proxy-protocol"]) {
          serverOpts["client"] = map[string]any{"hasHashKey": hasHashKey}
        }
        if hop == "deadline" {
          if time := s["timeout-client"]; time {
            serverOpts["settings"] = merge(serverOpts.settings, map[string]any{"timeout client": tostring(time) + "ms"})
          }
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
        // A BackendTLSPolicy has set flags, and decides the protocol. A GRPCRoute always uses HTTP/2.
        if protocol := tostring(s["backend-protocol"]); protocol != "" and hop == "" and not s["backend-verify"] {
          if object.kind == "GRPCRoute" {
            protocol = "h2" + protocol[2:]
          }
          names := map[string]string{"h1": "http", "h2": "h2c", "h1-ssl": "https", "h2-ssl": "h2"}
          serverOpts["protocol"] = names[protocol]
        }
        if hop != "http" {
          _ = render "annotation-tls-parameters" inherit_context
          _ = render "annotation-backend-300-balancing" inherit_context
          _ = render "annotation-backend-400-health-checks" inherit_context
          if settings.fallbackService {
            serverOpts["fallbackService"] = settings.fallbackService
          }
        }
        if hop == "" {
          serverOpts["websocketProtocol"] = s["websocket-protocol"]
          _ = render "annotation-backend-500-affinity" inherit_context
        } else if s.affinity {
          problem := "The Service " + svcName + " is served without cookie affinity, because "
          recordEvent(object, "UnsupportedField", problem + "its BackendTLSPolicy has subjectAltNames")
        }
      -%%}
