# HAProxy 3.4 adds a backend at run time only from a defaults section (a profile) that it has loaded. So backends read
# their settings from maps where a rule can apply them, and the common profiles are declared before anyone uses them.
templatingSettings:
  extraContext:
    # No rule can set retries in a profile, so each combination needs its own. Others reload at their first use.
    preloadedRetries:
      attempts: [1, 2, 3, 5]
      conditions:
        - conn-failure empty-response response-timeout
        - conn-failure empty-response 503
        - conn-failure empty-response 502 503 504
        - conn-failure empty-response 500 502 503 504
        - conn-failure empty-response response-timeout 502 503 504
        - all-retryable-errors

templateSnippets:
  profiles-heading:
    template: |
      # ==== PART 3: Profiles ====
      # HAProxy 3.4 adds a backend without a reload only from a loaded defaults section, so common ones are preloaded.
      # They cannot inherit rules, so each repeats them: they apply the backend's timeouts from maps, limit its share of
      # the connections, and note failures for the agent. "Tuned" ones read all timeouts and request buffering.
      # Snippets: backend-profile-* and tcp-backend-profile-*, in each profile of that mode

  util-backend-profiles:
    template: |
      {%- import "util-connection-facts" for WithConnectionFacts -%}
      {%- import "util-route-records" for BackendSpec, RetrySpec -%}
      {%%
        var runtimeTimeouts = []string{"timeout connect", "timeout queue", "timeout tunnel"}

        var retryOrder = []string{"none", "conn-failure", "empty-response", "junk-response", "response-timeout"}

        // Equal sets of conditions get equal text, so that they share a profile.
        var sortConditions = func(conditions []string) []string {
          sorted := []string{}
          for condition in unique(append(append([]string{}, retryOrder...), sort_strings(conditions)...)) {
            if conditions contains condition {
              sorted = append(sorted, condition)
            }
          }
          return sorted
        }

        // The lines for the option `retry`, apart from one that the `common` rules of all profiles already have.
        var retryLines = func(retry RetrySpec, common string) []string {
          lines, conditions := []string{}, toStringSlice(retry.conditions)
          if conditions contains "none" or tostring(retry.attempts) == "0" {
            return []string{"retries 0"}
          }
          if not isNil(retry.attempts) {
            lines = append(lines, "retries " + toint(retry.attempts))
          }
          line := "retry-on " + join(sortConditions(conditions), " ")
          if conditions and common not contains (line + "\n") {
            lines = append(lines, line)
          }
          return lines
        }

        // Most backends set nothing but a server timeout, and their requests skip the lookups of the other settings.
        var isTuned = func(options BackendSpec) bool {
          for name in runtimeTimeouts {
            if not isNil(options.settings[name]) {
              return true
            }
          }
          balance := options | dig_string("roundrobin", "balance")
          return options.owner or options.retry or options.buffersRequests or balance != "roundrobin"
        }

        // One run may declare many backends, such as the relays of deadlines, and all have the same common rules.
        var translated = map[string]string{}

        var withFacts = func(rules string) string {
          if translated not contains rules {
            text, _ := WithConnectionFacts(rules)
            translated[rules] = text
          }
          return translated[rules]
        }

        // Declares the defaults section that backends with these options share, and returns its name.
        var DeclareProfile = func(backend string, options BackendSpec) string {
          mode := options | dig_string("http", "mode")
          lines := toStringSlice(options.profile)
          // The settings that the profile reads from maps. "" stands for no entry.
          settings := map[string]any{"timeout server": ""}
          common := ""
          if mode == "http" {
            common = withFacts(render_glob "backend-profile-*")
          } else {
            common = render_glob "tcp-backend-profile-*"
          }
          if options.retry {
            lines = append(retryLines(options.retry, common), lines...)
          }
          if methods := sort_strings(unique(toStringSlice(options.retry.methods))); methods and mode == "http" {
            const allow = "http-request set-var(txn.repeatable) bool(1) if { method %s } # haptic:no-guard\n"
            common = sprintf(allow, join(methods, " ")) + common
          }
          purpose := options | dig_string("", "purpose")
          if mode == "http" and isTuned(options) {
            if purpose != "" {
              purpose += ", tuned"
            }
            for name in runtimeTimeouts {
              settings[name] = ""
            }
            // The wait follows the common rules, so that a request that they reject does not hold a connection.
            buffering := map[string]any{"value": "", "mapOnly": true}
            if options.buffersRequests {
              buffering["value"] = "on"
            }
            settings["request buffering"] = buffering
            buffered := pathResolver.GetPath("haptic-setting-request-buffering.map", "map")
            condition := "{ be_name,map_str(" + buffered + ") -m found } { req.hdr_val(content-length) gt 0 }"
            common += sprintf("\nhttp-request wait-for-body time %s if %s", extraContext.timeouts.client, condition)
          }
          return planRegistry.Profile(map[string]any{
            "mode": mode,
            "balance": options | dig_string("roundrobin", "balance"),
            "hashType": options.hashType,
            "body": common + "\n" + join(lines, "\n"),
            "backend": backend,
            "purpose": purpose,
            "settings": merge(settings, options.settings | fallback(map[string]any{})),
          })
        }
      %%}

  features-020-check-preloaded-retries:
    template: |
      {%%
        check := func(name string, pattern string, expected string) {
          value := extraContext.preloadedRetries[name]
          items, isList := value.([]any)
          if not isList or len(items | reject(each => regex_search(tostring(each), pattern))) > 0 {
            fail("extraContext.preloadedRetries." + name + " is " + toJSON(value) + ". Use " + expected + ".")
          }
        }
        check("attempts", `^\d{1,2}$`, "a list of whole numbers below 100, such as [1, 2]")
        check("conditions", `^[-a-z\d ]+$`, "a list of retry-on arguments, such as [conn-failure 503]")
      %%}

  # Declares the common profiles, so that their first backend needs no reload.
  features-100-default-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- import "util-route-sessions" for WithSessions -%}
      {%%
        Profile("", map[string]any{"mode": "http", "purpose": "HTTP/1.1, the default"})
        Profile("", map[string]any{"mode": "tcp", "purpose": "TCP and TLS passthrough"})
        if not capabilities.supports_dynamic_backends {
          return
        }
        for balance in []string{"roundrobin", "leastconn", "random"} {
          settings := map[string]any{"timeout tunnel": ""}
          Profile("", map[string]any{"balance": balance, "settings": settings, "purpose": "Balancing by " + balance})
        }
        for balance in []string{"hash var(txn.hash_key)", "source"} {
          Profile("", map[string]any{"balance": balance, "hashType": "consistent", "purpose": "Consistent hashing"})
        }
        Profile("", WithSessions(map[string]any{"purpose": "Session persistence"}))
        preloaded := extraContext.preloadedRetries
        Profile("", map[string]any{"retry": map[string]any{"attempts": 0}, "purpose": "No retries"})
        for attempts in append([]any{nil}, toSlice(preloaded.attempts)...) {
          for conditions in append([]string{""}, toStringSlice(preloaded.conditions)...) {
            retry := map[string]any{"attempts": attempts, "conditions": regexp(`\S+`).FindAll(conditions, -1)}
            purpose := trimSuffix(sprintf("Retries (%v) on %s", attempts | fallback("default"), conditions), " on ")
            Profile("", map[string]any{"retry": retry, "purpose": purpose})
          }
        }
      %%}
