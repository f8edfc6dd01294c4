# HAProxyRoutePolicy. Its fields become the settings that annotations have, so both share one implementation.
#
#   read.yaml    validates each policy and publishes it by name and by target
#   apply.yaml   adds the policies of a rule to its route and backends
#   status.yaml  the status of a policy
watchedResources:
  routePolicies:
    apiVersions: [haproxy-haptic.org/v1alpha1]
    resources: haproxyroutepolicies
    optional: true
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status, metadata.annotations]
    enableValidationWebhook: true

templateSnippets:
  util-route-policy-fields:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%%
        // The setting behind each field.
        var Fields = map[string]string{
          "sourceAddress.allow": "allowlist-source-range",
          "sourceAddress.deny": "denylist-source-range",
          "authentication.basic.secretRef.name": "auth-secret",
          "authentication.basic.realm": "auth-realm",
          "authentication.apiKey.secretRef.name": "api-key-secret",
          "authentication.apiKey.header": "api-key-header",
          "authentication.apiKey.consumerHeader": "api-key-consumer-header",
          "authentication.jwt.secretRef.name": "jwt-secret",
          "authentication.jwt.algorithm": "jwt-algorithm",
          "authentication.jwt.issuer": "jwt-issuer",
          "authentication.jwt.audience": "jwt-audience",
          "authentication.jwt.requiredClaims": "jwt-required-claims",
          "authentication.jwt.forwardClaims": "jwt-forward-claims",
          "rateLimit.requests": "rate-limit-requests",
          "rateLimit.period": "rate-limit-period",
          "rateLimit.burst": "rate-limit-burst",
          "rateLimit.algorithm": "rate-limit-algorithm",
          "rateLimit.key": "rate-limit-key",
          "request.allowedMethods": "allowed-methods",
          "request.requiredHeaders": "require-headers",
          "request.contentTypes": "require-content-type",
          "request.maxBodySize": "max-request-body-size",
          "rewrites": "path-rewrite",
          "backend.loadBalancing": "load-balance",
          "backend.maxConnections": "maxconn-server",
          "backend.proxyProtocol": "proxy-protocol",
          "backend.timeouts.server": "timeout-server",
          "backend.timeouts.queue": "timeout-queue",
          "backend.healthCheck.path": "health-check-uri",
          "backend.healthCheck.port": "health-check-port",
          "backend.healthCheck.interval": "health-check-interval",
          "backend.compression.enabled": "compress-enable",
          "backend.compression.algorithm": "compress-algorithm",
          "backend.compression.types": "compress-types",
        }

        // A field's value as an annotation would have it.
        var textOf = func(field string, value any) string {
          if field == "rewrites" {
            return join(toSlice(value) | map(each => tostring(each.pattern) + " " + tostring(each.replacement)), "\n")
          }
          if field == "authentication.jwt.forwardClaims" {
            return join(toSlice(value) | map(each => tostring(each.claim) + ":" + tostring(each.header)), ",")
          }
          if hasPrefix(toJSON(value), "[") {
            return join(toStringSlice(value), ",")
          }
          return tostring(value)
        }

        // A section is inherited or replaced as a whole. Guards are never replaced.
        var sectionOf = func(field string) string {
          return fallback(regexp(`^(rewrites|backend\.\w+)`).Find(field), "")
        }

        // Returns the settings by section, with the guards under "", or else the problem.
        var ReadSections = func(policy any) (map[string]any, string) {
          sections := map[string]any{}
          for field, setting := range Fields {
            given := dig(policy.spec, split(field, ".")...)
            if isNil(given) {
              continue
            }
            entry := extraContext.annotationSettings[setting]
            value, expected := ParseValue(entry, textOf(field, given))
            if entry["type"] == "reference" {
              value = policy.metadata.namespace + "/" + tostring(given)
              if tostring(given) contains "/" {
                expected = "the name of a Secret in the policy's namespace"
              }
            }
            if expected != "" {
              return nil, "spec." + field + " is invalid. Use " + expected
            }
            section := sectionOf(field)
            sections[section] = entry.defaults | merge(sections[section]) | merge(map[string]any{setting: value})
          }
          if not sections {
            return nil, "spec has no settings. Add one or delete the policy"
          }
          if policy.spec.rateLimit.key == "consumer" and not policy.spec.authentication {
            return nil, "spec.rateLimit.key is consumer. Add spec.authentication"
          }
          return sections, ""
        }
      %%}

  # Prints the guards of `policy` for `object`. It sets `a.closed` if one of them cannot be enforced.
  route-policy-guards:
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- import "util-names" for AgeRank -%}
      {%%-
        s := merge(policy.sections[""], nil)
        settings, sources, cache := s, map[string]any{}, map[string]any{}
        source := "HAProxyRoutePolicy " + policy.id
        for setting in keys(s) {
          sources[setting] = map[string]any{"key": "spec.authentication", "layer": source, "security": true}
          // All routes share the policy's address lists.
          if hasSuffix(setting, "-source-range") {
            cache[setting] = AddressList(setting + " " + source, toStringSlice(s[setting]))
          }
        }
        a["object"], a["kind"], a["settings"], a["sources"], a["cache"] = object, object.kind, s, sources, cache
        a["limitScope"] = policy.id
        if s["rate-limit-requests"] {
          s["rate-limit-algorithm"] = fallback(s["rate-limit-algorithm"], "token-bucket")
        }
        var ingress, path any = object, nil
        rank, route := AgeRank(object), map[string]any{}

        access := render "annotation-policy-200-access" inherit_context
        limits := render "annotation-policy-300-rate-limits" inherit_context
        authorization := render "annotation-policy-400-authorize" inherit_context
        consumerLimits := render "annotation-policy-420-consumer-limits" inherit_context
        show access, limits, authorization, consumerLimits
      -%%}

  route-inputs-610-route-policies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    incremental:
      source: routePolicies
      group: route-inputs
      effects: [publishValue, recordEvent, registerFile]
      # A quarantined policy keeps its targets closed.
      runsWhenRejected: true
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-route-policy-fields" for ReadSections -%}
      {%%-
        var object any = item
        policy := map[string]any{"id": object.metadata.namespace + "/" + object.metadata.name, "age": AgeRank(object)}

        credentialProblem := func() any {
          for method, options := range object.spec.authentication {
            name := tostring(options.secretRef.name)
            subject := "spec.authentication." + method + ": the Secret " + toJSON(name)
            var secret any = resources.secrets.GetSingle(object.metadata.namespace, name)
            if isNil(secret) {
              return Problem("InvalidCredentialRef", subject + " does not exist. Create it first")
            } else if secret.immutable != true {
              return Problem("InvalidCredentialRef", subject + " is mutable. Set immutable: true")
            }
          }
          // Only building the guards shows whether the credentials are usable. Routes build their own.
          a := map[string]any{}
          _ = render "route-policy-guards" inherit_context
          if a.closed {
            needs := "auth with password hashes, keys with API keys, or pubkey.pem with a key for the JWT algorithm"
            return Problem("InvalidCredentialRef", "spec.authentication: a Secret is unusable. It needs " + needs)
          }
          return nil
        }

        if renderSubject.rejected {
          policy["problem"] = Problem("Invalid", "the policy is quarantined. See its Events")
        } else if sections, message := ReadSections(object); message != "" {
          policy["problem"] = Problem("Invalid", message)
        } else {
          policy["sections"] = sections
          policy["unresolved"] = credentialProblem()
          policy["problem"] = policy.unresolved
        }
        if policy.problem and renderSubject.mode == "admission" {
          fail(policy.problem.message + ".")
        } else if policy.problem {
          recordEvent(object, "InvalidRoutePolicy", policy.problem.message + ". Its routes return 503.")
        }

        shared.Publish("route-policies", policy.id, policy)
        for _, ref := range object.spec.targetRefs {
          target := map[string]any{"id": policy.id, "age": policy.age, "listener": tostring(ref.sectionName)}
          gateway := "Gateway/" + object.metadata.namespace + "/" + ref.name
          shared.Publish("route-policies-of/" + gateway, policy.id + " " + target.listener, target)
        }
      -%%}
