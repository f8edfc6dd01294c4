# Runs the annotation-backend-* snippets for the annotations that a user has declared. The bundled settings reach the
# backend of a Gateway API route through policies instead (route-policy/backends.yaml).
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # Inherits: ruleBackend
  gateway-rule-backend-600-annotations:
    template: |
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-rule-backend-hooks" for RunRuleBackendHooks -%}
      {%%-
        if ruleBackend.settings.annotations and (ruleBackend.hop == "" or ruleBackend.hop == "http") {
          RunRuleBackendHooks(ruleBackend)
        }
      -%%}

  util-rule-backend-hooks:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-gateway-rule-backend" for RuleBackend -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        // If a hook reports a security setting, the backend rejects all traffic.
        var RunRuleBackendHooks = func(ruleBackend RuleBackend) {
          var ofRoute Annotations = ruleBackend.settings.annotations

          // The snippets get the variables that they have for an Ingress.
          object, rule, hop := ruleBackend.object, ruleBackend.rule, ruleBackend.hop
          svcName, serverOpts := ruleBackend.serviceName, ruleBackend.backend
          s := UserSettings(ofRoute)
          settings, sources, options := s, merge(ofRoute.sources, nil), map[string]any{}
          a := Annotations{object: object, settings: s, sources: sources}
          ref := append(toSlice(rule.backendRefs) | filter(each => each.name == svcName), nil)[0]
          service := ServiceForHooks(fallback(ref.namespace, object.metadata.namespace), svcName, tostring(ref.port))
          var ingress, path any = object, nil
          port, portName, owner := toint(ref.port), "", serverOpts.owner
          add := func(option string, text string) { AddLine(serverOpts, option, text) }
          backendContext := BackendContext{
            annotations: a, settings: s, ingress: ingress, serviceName: svcName, backend: serverOpts,
          }
          _ = render_glob "annotation-backend-*" inherit_context

          // Only a policy's timeouts give the backend an owner.
          serverOpts.owner = owner
          if a.closed and serverOpts.mode == "tcp" {
            add("body", "tcp-request content reject")
          } else if a.closed {
            add("body", "http-request set-var(txn.reason) str(invalid_backend)")
            add("body", "http-request deny deny_status 503")
          }
        }
      %%}
