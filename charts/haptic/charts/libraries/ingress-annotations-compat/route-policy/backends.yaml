# Applies the `backend` sections of a rule's policies to one of its backends, with the code that annotations use.
# A rule may reach its pods through a relay. gateway/records.yaml describes these hops.
templateSnippets:
  # Inherits: ruleBackend
  gateway-rule-backend-500-settings:
    template: |
      {%- import "util-policy-backend" for ApplyBackendSections -%}
      {%- ApplyBackendSections(ruleBackend) -%}

  util-policy-backend:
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
      {%%
        // The sample fetch for the part of a request that a balance algorithm hashes, or "".
        var hashedSample = func(balance []string) string {
          switch {
          case balance[0] == "uri" and balance contains "whole":
            return "pathq"
          case balance[0] == "uri":
            return "path"
          case balance[0] == "url_param":
            return "url_param(" + balance[1] + ")"
          case hasPrefix(balance[0], "hdr"):
            return "req." + balance[0]
          }
          return ""
        }

        // The hop after a relay balances, but sees neither the client nor the request's variables, so the relay passes
        // them on. A TCP backend cannot read the request either, so its relay takes the sample.
        var relayClient = func(context BackendContext, hop string) {
          s, backend := context.settings, context.backend
          balance, sample := split(tostring(s["load-balance"]), " "), ""
          if hop == "http" or hop == "tcp" {
            sample = hashedSample(balance)
          }
          if sample != "" and hop == "http" {
            AddLine(backend, "body", "http-request set-var(txn.hash_key) " + sample + ",sha1 # haptic:no-guard")
          }
          hasHashKey := sample != "" or s["consistent-hash-by"]
          if hop == "tcp" {
            s["consistent-hash-by"] = hasHashKey
          } else if hasHashKey or balance[0] == "source" or s["proxy-protocol"] {
            backend.client = map[string]any{"hasHashKey": hasHashKey}
          }
        }

        // The rule's own timeouts replace the policy's.
        var applyPolicyTimeouts = func(context BackendContext) {
          s, backend := context.settings, context.backend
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
        }

        // Translates a value of backend-protocol to the backend option. A GRPCRoute always uses HTTP/2.
        var protocolOption = func(protocol string, routeKind string) string {
          if routeKind == "GRPCRoute" {
            protocol = "h2" + protocol[2:]
          }
          names := map[string]string{"h1": "http", "h2": "h2c", "h1-ssl": "https", "h2-ssl": "h2"}
          return names[protocol]
        }

        var ApplyBackendSections = func(ruleBackend RuleBackend) {
          route, hop, backend := ruleBackend.object, ruleBackend.hop, ruleBackend.backend
          // Only a BackendTLSPolicy can have set flags by now. It decides the protocol.
          s := merge(ruleBackend.settings, map[string]any{"backend-verify": len(toSlice(backend.flags)) > 0})
          context := BackendContext{settings: s, ingress: route, serviceName: ruleBackend.serviceName, backend: backend}
          if hop != "" {
            relayClient(context, hop)
          }
          if hop == "deadline" {
            if time := s["timeout-client"]; time {
              backend.settings = merge(backend.settings, map[string]any{"timeout client": tostring(time) + "ms"})
            }
            return
          }
          applyPolicyTimeouts(context)
          if readsRequests := hop != "tcp"; readsRequests {
            ApplyRetries(context)
            ApplyBodyOptions(context)
          }
          if protocol := tostring(s["backend-protocol"]); protocol != "" and hop == "" and not s["backend-verify"] {
            backend.protocol = protocolOption(protocol, route.kind)
          }
          if hasPods := hop != "http"; hasPods {
            ApplyTLSParameters(context)
            ApplyBalancing(context)
            ApplyHealthChecks(context)
            if ruleBackend.settings.fallbackService {
              backend.fallbackService = ruleBackend.settings.fallbackService
            }
          }
          if hop == "" {
            backend.websocketProtocol = s["websocket-protocol"]
            ApplyAffinity(context)
          } else if s.affinity {
            problem := "The Service " + context.serviceName + " is served without cookie affinity, because "
            recordEvent(route, "UnsupportedField", problem + "its BackendTLSPolicy has subjectAltNames")
          }
        }
      %%}
