# The rules of a modsecurity-snippet never reach the agent. The operator gives them to it under a policy, and binds the
# snippet's text to that policy. `haptic migrate-check` writes both.
templatingSettings:
  extraContext:
    spoaHub:
      # Policies by the SHA-256 digest of a snippet, without the white space around its lines. It ends in -crs for
      # Ingresses with enable-owasp-core-rules.
      modsecuritySnippets: {}
    settingRules:
      spoaHub.modsecuritySnippets: {open: true}

templateSnippets:
  # Replaces a snippet that has a policy with SecRuleEngine On, and rejects one that has none.
  # Inherits: entry
  annotation-expand-700-modsecurity:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%%-
        if entry.expands != "modsecurity" {
          return
        }
        digest := sha256(regexp(`[ \t\r]*\n[ \t\r\n]*`).ReplaceAll(entry.text, "\n"))
        entry.wafDigest = digest
        if regex_search(entry.text, `^(?i)SecRuleEngine (On|DetectionOnly)$`) {
          return
        }
        bound := extraContext.spoaHub.modsecuritySnippets
        policy := bound[digest] | fallback(bound[digest + "-crs"])
        if not policy {
          entry.problem = "the operator has bound no WAF policy to these rules. Run haptic migrate-check, " +
            "or add " + digest + " to extraContext.spoaHub.modsecuritySnippets"
          return
        }
        // The policy's own rules decide whether they only detect.
        entry.text, entry.wafPolicy = "SecRuleEngine On", policy
      -%%}

  # Derives waf-policy from the snippet. An own waf-policy overrides that, and enable-modsecurity: "false" turns it off.
  # Inherits: a, s
  annotation-dialect-750-modsecurity:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Derive -%}
      {%%-
        from, digest := "waf-mode", a.sources["waf-mode"].wafDigest
        if not s["waf-mode"] or a.sources["waf-mode"].layer == "extraContext.routeDefaults" {
          // An Ingress without a snippet has the digest of the empty text.
          for setting in []string{"waf-core-rules", "waf"} | filter(each => s[each] == true) {
            from, digest = setting, sha256("")
          }
        }
        if not digest or not fallback(s.waf, true) {
          return
        }
        if s["waf-core-rules"] {
          digest = digest + "-crs"
        }
        policy := extraContext.spoaHub.modsecuritySnippets[digest] | fallback(a.sources[from].wafPolicy)
        if policy {
          Derive(a, from, "waf-policy", policy)
        }
      -%%}

  # Rejects a configuration with an invalid digest or an unknown policy.
  features-951-check-modsecurity-snippets:
    template: |
      {%%-
        for digest, policy := range extraContext.spoaHub.modsecuritySnippets {
          isDigest := regex_search(digest, `^[\da-f]{64}(-crs)?$`)
          if not isDigest or keys(extraContext.spoaHub.policies) not contains policy {
            subject := "extraContext.spoaHub.modsecuritySnippets has " + digest + ": " + toJSON(policy)
            fail(subject + ". Map the digest from an Ingress's Event to a key of policies.")
          }
        }
      -%%}
