# A snippet can guard a backend with HAProxy rules. Features that skip the backend, or reach it through an internal hop,
# look for such rules here.
templateSnippets:
  util-backend-guards:
    template: |
      {%- import "util-reason" for Reason -%}
      {%%
        const Uncacheable = "http-request set-var(txn.uncacheable) int(1)"

        const actions = " deny reject tarpit silent-drop auth return redirect use-service "

        // This runs for each path, where a regular expression would take much of the object's work budget.
        var isGuard = func(line string) bool {
          if line == "" or line contains "# haptic:no-guard" or hasPrefix(line, "http-request set-") {
            return false
          }
          words := append(split(replace(line, "\t", " "), " ") | filter(word => word != ""), "", "")
          action := "none"
          switch words[0] {
          case "redirect":
            action = words[0]
          case "http-request", "http-response":
            action = words[1]
          case "tcp-request":
            action = words[2]
          }
          if actions not contains (" " + action + " ") and not hasPrefix(action, "lua.") {
            return false
          }
          // The HTTPS redirect and the limit on a backend's connections do not decide who has access.
          limit := split(trimSuffix(trimSuffix(line, " " + Reason("backend_share")), " }"), " if { be_conn gt ")
          return line not contains "redirect scheme https" and not (len(limit) == 2 and isdigit(limit[1]))
        }

        // The rules in the text that can keep a request from the pods.
        var Guards = func(text string) []string {
          return split(text, "\n") | map(line => strip(line)) | filter(line => isGuard(line))
        }

        // HAProxy ignores these in a TCP backend.
        var HTTPGuards = func(text string) []string {
          return Guards(text) | reject(rule => hasPrefix(rule, "tcp-"))
        }

        var BackendRules = func(options map[string]any) string {
          return join(toStringSlice(options.profile), "\n") + "\n" + join(toStringSlice(options.body), "\n")
        }

        // The txn variables that guarded rules read and do not set.
        var GuardVariables = func(text string) []string {
          if text not contains "var(txn." or not Guards(text) {
            return nil
          }
          names := regexp(`[^-]var\(txn\.\w+`).FindAll(text, -1) | map(fetch => fetch[index(fetch, "txn.") + 4:])
          isOwn := func(name string) bool {
            return hasPrefix(name, "haptic_") or regex_search(text, `set-var(-fmt)?\(txn\.` + name + `\)`)
          }
          return unique(names) | reject(name => isOwn(name))
        }

        // A cache hit would skip the backend's guards, so its responses are not stored.
        var WithoutCaching = func(options map[string]any) map[string]any {
          for list in []string{"profile", "body"} {
            if lines := toStringSlice(options[list]); extraContext.sharedCache.enabled and Guards(join(lines, "\n")) {
              return merge(options, map[string]any{list: append([]string{Uncacheable}, lines...)})
            }
          }
          return options
        }
      %%}

  # Sees the backend options `used`.
  # Inherits: used
  publish-guard-variables:
    template: |
      {%- import "util-backend-guards" for BackendRules, GuardVariables -%}
      {%%-
        for variable in GuardVariables(BackendRules(used)) {
          shared.Publish("guard-variables", variable, variable)
        }
      -%%}

  # A rule that denies requests by a variable would admit them if a hop lost it.
  hop-variables-999-guards:
    template: |
      {%- import "util-backend-guards" for GuardVariables -%}
      {%%-
        names := toStringSlice(incremental_values("routes", "guard-variables"))
        show "\n", join(sort_strings(unique(append(names, GuardVariables(render_glob "backend-profile-*")...))), " ")
      -%%}

  # Sees the Service as `item`, and changes the `options` that all hooks have left.
  # Inherits: options
  enforce-backend-guards:
    template: |
      {%- import "util-backend-guards" for BackendRules, HTTPGuards, WithoutCaching -%}
      {%%-
        if options.mode != "tcp" {
          marked := WithoutCaching(options)
          options["profile"], options["body"] = marked.profile, marked.body
        } else if HTTPGuards(BackendRules(options)) {
          options["profile"], options["body"] = []string{}, []string{"tcp-request content reject"}
          problem := "A TCP backend of this Service cannot enforce its HTTP rule, so it accepts no connections."
          recordEvent(item, "UnsupportedGuard", problem + " Use a tcp-request rule in the snippet.")
        }
      -%%}
