templateSnippets:
  # With a relay, `hop` tells which backend this is. gateway/records.yaml describes the hops.
  # Inherits: ruleBackend
  gateway-rule-backend-500-settings:
    template: |
      {%- import "util-affinity-options" for ApplyAffinity -%}
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-balance-options" for ApplyBalancing -%}
      {%- import "util-body-options" for ApplyBodyOptions -%}
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-health-check-options" for ApplyHealthChecks -%}
      {%- import "util-retry-options" for ApplyRetries -%}
      {%- import "util-timeout-options" for ApplyTimeouts -%}
      {%- import "util-tls-parameters" for ApplyTLSParameters -%}
      {%%-
        object, hop, settings, backend := ruleBackend.object, ruleBackend.hop, ruleBackend.settings, ruleBackend.backend
        s := merge(settings, map[string]any{"backend-verify": len(toSlice(backend.flags)) > 0})
        context := BackendContext{settings: s, ingress: object, serviceName: ruleBackend.serviceName, backend: backend}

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
          AddLine(backend, "body", "http-request set-var(txn.hash_key) " + sample + ",sha1 # haptic:no-guard")
        }
        hasHashKey := sample != "" or s["consistent-hash-by"]
        if hop == "tcp" {
          s["consistent-hash-by"] = hasHashKey
        } else if hop != "" and (hasHashKey or balance[0] == "source" or s["proxy-protocol"]) {
          backend.client = map[string]any{"hasHashKey": hasHashKey}
        }
        if hop == "deadline" {
          if time := s["timeout-client"]; time {
            backend.settings = merge(backend.settings, map[string]any{"timeout client": tostring(time) + "ms"})
          }
          return
        }

        ruleTimeouts := backend.settings
        backend.settings = map[string]any{}
        ApplyTimeouts(context)
        // A backend with an owner keeps its name when its timeouts change, which avoids a reload.
        if backend.owner and s["standalone-backend"] {
          backend.owner = sprint(s.ruleID, " ", s.timeoutPolicy)
        } else if backend.owner {
          backend.owner = tostring(s.timeoutPolicy) + " " + toJSON(ruleTimeouts)
        }
        backend.settings = merge(backend.settings, ruleTimeouts)

        if hop != "tcp" {
          ApplyRetries(context)
          ApplyBodyOptions(context)
        }
        // A BackendTLSPolicy has set flags, and decides the protocol. A GRPCRoute always uses HTTP/2.
        if protocol := tostring(s["backend-protocol"]); protocol != "" and hop == "" and not s["backend-verify"] {
          if object.kind == "GRPCRoute" {
            protocol = "h2" + protocol[2:]
          }
          names := map[string]string{"h1": "http", "h2": "h2c", "h1-ssl": "https", "h2-ssl": "h2"}
          backend.protocol = names[protocol]
        }
        if hop != "http" {
          ApplyTLSParameters(context)
          ApplyBalancing(context)
          ApplyHealthChecks(context)
          if settings.fallbackService {
            backend.fallbackService = settings.fallbackService
          }
        }
        if hop == "" {
          backend.websocketProtocol = s["websocket-protocol"]
          ApplyAffinity(context)
        } else if s.affinity {
          problem := "The Service " + context.serviceName + " is served without cookie affinity, because "
          recordEvent(object, "UnsupportedField", problem + "its BackendTLSPolicy has subjectAltNames")
        }
      -%%}
