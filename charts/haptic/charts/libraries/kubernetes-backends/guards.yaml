# A snippet can guard a backend with HAProxy rules, such as `http-request deny unless { src 10.0.0.0/8 }`. Features that
# skip the backend, like the cache, or reach it through an internal hop, look for such rules here.
templateSnippets:
  util-backend-guards:
    template: |
      {%- import "util-reason" for Reason -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        const Uncacheable = "http-request set-var(txn.uncacheable) int(1)"

        // The actions that can end a request, each between spaces.
        const guardActions = " deny reject tarpit silent-drop auth return redirect use-service "

        // The action of an HAProxy rule, such as "deny", or "". This runs for each path, where a regular expression
        // would take much of the object's work budget.
        var actionOf = func(line string) string {
          words := split(replace(line, "\t", " "), " ") | filter(word => word != "")
          switch {
          case words[0] == "redirect":
            return words[0]
          case len(words) > 1 and (words[0] == "http-request" or words[0] == "http-response"):
            return words[1]
          case len(words) > 2 and words[0] == "tcp-request":
            return words[2]
          }
          return ""
        }

        // Whether the rule ends like "if { be_conn gt 100 }".
        var isConnectionLimit = func(line string) bool {
          withoutReason := trimSuffix(line, " " + Reason("backend_share"))
          ruleAndLimit := split(trimSuffix(withoutReason, " }"), " if { be_conn gt ")
          return len(ruleAndLimit) == 2 and isdigit(ruleAndLimit[1])
        }

        var isGuard = func(line string) bool {
          if line == "" or line contains "# haptic:no-guard" or hasPrefix(line, "http-request set-") {
            return false
          }
          action := actionOf(line)
          mayEndRequest := guardActions contains (" " + action + " ") or hasPrefix(action, "lua.")
          // The connection limit and the HTTPS redirect do not decide who has access.
          return mayEndRequest and not isConnectionLimit(line) and line not contains "redirect scheme https"
        }

        // The rules in the text that can keep a request from the pods.
        var Guards = func(text string) []string {
          return split(text, "\n") | map(line => strip(line)) | filter(isGuard)
        }

        // The guards that HAProxy ignores in a TCP backend.
        var HTTPGuards = func(text string) []string {
          return Guards(text) | reject(rule => hasPrefix(rule, "tcp-"))
        }

        // All lines that the options add to a backend and its profile.
        var BackendRules = func(options BackendSpec) string {
          return join(toStringSlice(options.profile), "\n") + "\n" + join(toStringSlice(options.body), "\n")
        }

        // If the text has a guard, the txn variables that it reads and does not set: "role" for var(txn.role).
        var GuardVariables = func(text string) []string {
          if text not contains "var(txn." or not Guards(text) {
            return nil
          }
          // The first character of `reader` excludes set-var and unset-var.
          const reader, setter = `[^-]var\(txn\.\w+`, `set-var(-fmt)?\(txn\.`
          names := regexp(reader).FindAll(text, -1) | map(fetch => fetch[index(fetch, "txn.") + 4:]) | unique()
          return names | reject(name => hasPrefix(name, "haptic_") or regex_search(text, setter + name + `\)`))
        }

        // A cache hit would skip the backend's guards, so its responses are not stored.
        var WithoutCaching = func(options BackendSpec) BackendSpec {
          for list in []string{"profile", "body"} {
            if lines := toStringSlice(options[list]); extraContext.sharedCache.enabled and Guards(join(lines, "\n")) {
              return merge(options, map[string]any{list: append([]string{Uncacheable}, lines...)})
            }
          }
          return options
        }
      %%}

  # Publishes the variables that the guards in the backend options `used` depend on.
  # Inherits: used
  publish-guard-variables:
    template: |
      {%- import "util-backend-guards" for BackendRules, GuardVariables -%}
      {%%-
        for variable in GuardVariables(BackendRules(used)) {
          shared.Publish("guard-variables", variable, variable)
        }
      -%%}

  # Has internal hops pass these variables on. A rule that denies requests by one would admit them if a hop lost it.
  hop-variables-999-guards:
    template: |
      {%- import "util-backend-guards" for GuardVariables -%}
      {%%-
        ofBackends := toStringSlice(incremental_values("routes", "guard-variables"))
        names := append(ofBackends, GuardVariables(render_glob "backend-profile-*")...)
        show "\n", names | unique() | sort_strings() | join(" ")
      -%%}

  util-enforce-guards:
    template: |
      {%- import "util-backend-guards" for BackendRules, HTTPGuards, WithoutCaching -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // Changes the options to keep a guarded HTTP backend out of the cache, or to close a TCP backend that has HTTP
        // guards.
        var EnforceGuards = func(service resources.services.T, options BackendSpec) {
          if options.mode != "tcp" {
            uncached := WithoutCaching(options)
            options.profile, options.body = uncached.profile, uncached.body
          } else if HTTPGuards(BackendRules(options)) {
            options.profile, options.body = []string{}, []string{"tcp-request content reject"}
            problem := "A TCP backend of this Service cannot enforce its HTTP rule, so it accepts no connections."
            recordEvent(service, "UnsupportedGuard", problem + " Use a tcp-request rule in the snippet.")
          }
        }
      %%}
