# The annotations that turn the WAF on. These entries override those of the dialects, where they are unsupported.
templatingSettings:
  extraContext:
    annotationSettings:
      waf:
        feature: waf
        type: bool
        security: true
        guard: true
        native: false
        doc: Sends requests to the SPOP agent with the default policy.
      waf-policy:
        feature: waf
        type: token
        security: true
        guard: true
        doc: Sends requests to the SPOP agent with this policy.
      waf-mode:
        feature: waf
        values: [deny, detect]
        security: true
        guard: true
        doc: Whether the WAF's decision is enforced or only logged.
    annotationDialects:
      haptic-annotations:
        annotations:
          waf-policy: &supported {status: supported, note: ""}
          waf-mode: *supported
      haproxy-ingress:
        annotations:
          waf:
            status: different
            setting: waf-engine
            guard: true
            values: [modsecurity]
            note: &agent The rules are those of your SPOP agent, and its decision is enforced by default.
          waf-mode: *supported
      nginx-ingress:
        annotations:
          enable-modsecurity: {status: different, setting: waf, note: *agent}
          enable-owasp-core-rules: {status: different, setting: waf-core-rules, type: bool, guard: true, note: *agent}
          modsecurity-snippet:
            status: different
            setting: waf-mode
            values: {SecRuleEngine On: deny, SecRuleEngine DetectionOnly: detect}
            expands: modsecurity
            note: SecRuleEngine alone is translated. Other rules select the policy that the operator has bound to them.

templateSnippets:
  # The policy is part of the route's map entry, so both change in one operation. A request is inspected once: by the
  # first policy that is enforced, of those in `rulePolicies` and then the annotations'.
  # Inherits: a, ingress, route, rulePolicies, s
  annotation-policy-015-waf:
    template: |
      {%- import "util-annotations" for Flag, Invalid -%}
      {%- import "util-waf-records" for WAFChoice -%}
      {%%-
        requested := append([]WAFChoice{}, rulePolicies.WAFs...)
        isImplied := s["waf-engine"] or s["waf-core-rules"] or s["waf-mode"]
        if s["waf-policy"] or fallback(s.waf, isImplied) {
          policy := tostring(s["waf-policy"] | fallback(extraContext.spoaHub.defaultPolicy))
          if keys(extraContext.spoaHub.policies) not contains policy {
            Invalid(a, "waf-policy", "the policy does not exist. Use a key of extraContext.spoaHub.policies")
            return
          }
          requested = append(requested, WAFChoice{name: policy, detects: s["waf-mode"] == "detect"})
        }
        if not requested {
          return
        }
        enforced := requested | reject(each => each.detects)
        chosen := append(enforced, requested...)[0]
        Flag(route, "waf=" + chosen.name + "=")
        if chosen.detects {
          Flag(route, "waf-detect")
        }
        // Waiting for the body would stall a stream.
        if chosen.source and ingress.kind == "GRPCRoute" {
          Flag(route, "waf-no-body")
        }
        if enforced | filter(each => each.name != chosen.name) {
          problem := "Only the WAF policy of " + chosen.source + " inspects requests. Remove the others."
          recordEvent(ingress, "WAFPolicyOverridden", problem)
        }
      -%%}
