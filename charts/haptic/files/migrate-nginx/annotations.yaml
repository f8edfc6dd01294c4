# Findings for annotations that had no effect in ingress-nginx. extraContext.migration.old has the nginxIngress settings
# that describe the old installation, and `libraries` the libraries that the checked values enable.
templatingSettings:
  extraContext:
    migration:
      # For a name that looks like a failed attempt at protection, the first match says what would work.
      nginxAdvice:
        - ['rate|limit-(r|conn)', limit-rps or limit-connections]
        - ['deny|black|^block', denylist-source-range]
        - ['allow-?list|white|source-range|cidrs', allowlist-source-range]
        - ['allow-http|ssl-redirect', force-ssl-redirect]
        - ['auth|jwt|api-key', auth-url or auth-secret]
        - ['snippet', server-snippet or configuration-snippet]
        - ['waf|modsec|app-protect', a WAF]

templateSnippets:
  util-migration-ignored:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-migration" for Declared, Finding, LooksProtective, Unread -%}
      {%- import "util-nginx-scope" for NginxPrefix -%}
      {%%
        var protectionAdvice = func(name string, entry map[string]any, isService bool) string {
          prefix := tostring(extraContext.migration.old.annotationsPrefix) + "/"
          known := extraContext.annotationDialects["nginx-ingress"].annotations
          meant := name
          if keys(known) not contains name {
            meant = tostring(entry.suggestion)
          }
          if keys(known) contains meant and (isService or entry.key != prefix + meant) {
            return "To enforce it, use " + prefix + meant + " on the Ingress."
          }
          for pair in extraContext.migration.nginxAdvice {
            if regex_search(toLower(name), pair[0]) {
              return "To enforce it, use " + pair[1] + "."
            }
          }
          return "Remove it, or use an annotation that ingress-nginx has."
        }

        // Why ingress-nginx ignored one of its own annotations, or "".
        var disabledBy = func(key string) string {
          old := extraContext.migration.old
          name := trimPrefix(key, tostring(old.annotationsPrefix) + "/")
          if name == "ssl-passthrough" and name != key and not old.sslPassthrough {
            return "It runs without --enable-ssl-passthrough. To pass TLS through, set nginxIngress.sslPassthrough."
          }
          if hasSuffix(name, "-snippet") and name != key and not old.snippetAnnotations {
            return "It does not allow snippet annotations. To apply them, set nginxIngress.snippetAnnotations."
          }
          return ""
        }

        var ignoredByBoth = func(id string, key string, value string) map[string]any {
          name, entry := key[index(key, "/") + 1:], merge(AnnotationEntry(key, nil), map[string]any{"key": key})
          finding := Finding(id, key, "same", "ingress-nginx ignores this too.", false)
          advice := disabledBy(key)
          if advice == "" and value != "" and (entry.security and value != "false" or LooksProtective(key, value)) {
            advice = "It protects nothing. " + protectionAdvice(name, entry, hasPrefix(id, "Service "))
          }
          if advice != "" {
            finding["status"], finding["message"] = "different", finding.message + " " + advice
          }
          finding["ignored"] = true
          return finding
        }

        // `before` and `now` are the keys as which ingress-nginx and the checked values read the annotation, or "".
        var AnnotationFinding = func(id string, key string, value string, before string, now string) map[string]any {
          if before != "" and now != before {
            if finding := Declared(id, before, value); finding {
              message := "ingress-nginx reads this, but the nginxIngress settings of these values do not."
              return Unread(id, key, "lost", message, finding.security == true)
            }
            return nil
          }
          standard := key
          if now != "" {
            standard = now
          }
          finding := Declared(id, standard, value)
          if before != "" {
            if finding {
              finding["key"] = key
            }
            return finding
          }
          isListed := toSlice(extraContext.annotations.ignore) contains key
          if now == "" or isListed or toStringSlice(extraContext.migration.libraries) not contains tostring(finding.library) {
            isRelevant := finding or hasPrefix(key, tostring(extraContext.migration.old.annotationsPrefix) + "/")
            if isRelevant or not hasPrefix(id, "Service ") and AnnotationEntry(key, nil) {
              return ignoredByBoth(id, key, value)
            }
            return nil
          }
          message := "ingress-nginx ignores this, but these values apply it. Use the suggested nginxIngress settings."
          finding["key"], finding["status"], finding["message"] = key, "different", message
          // Pods that expect plain HTTP would fail every handshake.
          if now == NginxPrefix + "ssl-passthrough" and value == "true" {
            finding["status"], finding["impact"] = "lost", "blocked"
          }
          return finding
        }
      %%}

  # No object shows whether clients, pods or queries depend on these.
  migration-step-900-nginx-wire:
    template: |
      {%- import "util-old-controller" for Nginx -%}
      {%%-
        if dialect == Nginx {
          notes = append(notes,
            `Unlike NGINX, HAProxy sends a chunked upload to the pod without Content-Length, which PHP may read as empty. proxy-request-buffering: "on" adds the length up to about 24 KiB.`,
            "HAProxy sends header names in lower case. List those that a client or pod needs in one spelling in the setting headerCase.",
            "HAProxy answers 400 to an HTTP/1 URL with unencoded non-ASCII characters, and logs the method <BADREQ>. Clients must percent-encode them.",
            `By default, ingress-nginx sends a request to another pod after a read timeout, and HAPTIC answers 504. To retry it, give the Ingress proxy-next-upstream: "error timeout".`,
            "Alerts, autoscalers and Flagger find no nginx_ingress_controller_* metrics. The Helm values haproxy.telemetry.enabled and monitoring.ingressNginxRules.enabled record the request count and duration under those names.",
          )
        }
      -%%}
