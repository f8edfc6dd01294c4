# A snippet can guard a backend with HAProxy rules. Features that skip the backend, or reach it through an internal hop,
# look for such rules here.
templateSnippets:
  util-backend-guards:
    template: |
      {%%
        const Uncacheable = "http-request set-var(txn.uncacheable) int(1)"

        const actions = `deny|reject|tarpit|silent-drop|auth|return|redirect|use-service|lua\.\S+`
        const guardRule = `(?m)^[ \t]*(?:(?:http-re(?:quest|sponse)|tcp-request\s+content)\s+(?:` + actions + `)` +
          `|redirect)\b.*`
        // The HTTPS redirect and the limit on a backend's connections do not decide who has access.
        const otherRule = `# haptic:no-guard|\bredirect\s+scheme\s+https\b|\bif \{ be_conn gt \d+ \}$`

        // The rules in the text that can keep a request from the pods.
        var Guards = func(text string) []string {
          return regexp(guardRule).FindAll(text, -1) | reject(rule => regex_search(rule, otherRule))
        }

        // HAProxy ignores these in a TCP backend.
        var HTTPGuards = func(text string) []string {
          return Guards(text) | reject(rule => hasPrefix(strip(rule), "tcp-"))
        }

        var BackendRules = func(options map[string]any) string {
          return join(toStringSlice(options.profile), "\n") + "\n" + join(toStringSlice(options.body), "\n")
        }

        // The txn variables that guarded rules read and do not set.
        var GuardVariables = func(text string) []string {
          if not Guards(text) {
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
