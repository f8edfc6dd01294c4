# Tells the controller what the entries of the maps mean. While a reload is pending, it replaces the backends that are
# not loaded yet, and keeps a route's previous value only if the guards are the same. It also orders the operations of
# an update by them: see docs/development/runtime-updates.md.
templateSnippets:
  util-route-fields:
    template: |
      {%%
        // A pattern is an expression whose group captures the field, or a list of expressions, of which each searches
        // in what the one before it has captured.
        const route = `(?:^|:)BACKEND:`
        const steps = route + `[^:]*:[^:]*:[^:]*:([^:]*)`

        var anyFields = func(count int) string {
          return sprintf(`(?:,[^,!]*){%d}`, count)
        }

        // The patterns of all fields that the step catalog declares as a backend.
        var backendPatterns = func() []any {
          patterns, namesByPosition := []any{}, map[int][]string{}
          for name, step := range extraContext.routeSteps {
            fields, choice := split(tostring(step.fields), " "), split(tostring(step.choice), " ")
            for i, field := range fields {
              if hasSuffix(field, ":backend") or (i == 0 and field == "backend") {
                namesByPosition[i] = append(namesByPosition[i], name)
              }
            }
            rest := `(?:^|!)` + name + anyFields(len(fields) - 1) + `(,[^!]*)`
            for i, field := range choice {
              if hasSuffix(field, ":backend") {
                each := anyFields(i) + `,([^,]*)` + anyFields(len(choice) - i - 1)
                patterns = append(patterns, []string{steps, rest, each})
              }
            }
            if step.backendPattern {
              patterns = append(patterns, []string{steps, rest, step.backendPattern})
            }
          }
          for position, names := range namesByPosition {
            field := sprintf(`(?:^|!)(?:%s)%s,([^,!]*)`, join(names, "|"), anyFields(position))
            patterns = append(patterns, []string{steps, field})
          }
          return patterns
        }

        // The argument of planRegistry.MapFields for a map whose values contain a route. See model.yaml.
        var RouteFields = func(otherBackends ...any) map[string]any {
          catalog := extraContext.routeSteps
          guardSteps := keys(catalog) | filter(name => catalog[name].guard or catalog[name].affectsGuards) | join("|")
          backends := append([]any{route + `([^:]*)`}, backendPatterns()...)
          guards := []any{
            // The owner's kind and namespace, and the flags.
            route + `[^:]*:([^:/]*/?[^:/]*)`,
            route + `[^:]*:[^:]*:,([^:]+),`,
            // The steps of a choice are encoded twice. Stored steps may contain any guard.
            []string{steps, `(?:^|!|,|%21)((?:` + guardSteps + `)\b[^!]*)`},
            []string{steps, `^(@.*)`},
          }
          revocationList := []string{steps, `(?:^|!)client_certificate,\w+-([^,!]+)`}
          backends = append(backends, otherBackends...)
          return map[string]any{"backends": backends, "guards": guards, "files": []any{revocationList}, "plain": true}
        }
      %%}

  util-key-precedence:
    template: |
      {%%
        // Of two keys that match a request, the one with the longer host wins. Exact paths come next, then a Gateway's
        // expressions (~), and then the longer path. A key may start with the pattern `lead`. Only a Gateway's keys
        // have a "|" after the host.
        var KeyPrecedence = func(lead string, exact string) map[string]any {
          start := `^(?:` + lead + `)?`
          return map[string]any{
            "family": []string{`^[^/|]*(\|)`},
            "precedence": []string{start + `[=~]?([^/|~]*)`, start + exact, start + `(~).`, `(/.*)`},
          }
        }
      %%}

  # Describes the maps of this library.
  features-010-map-fields:
    template: |
      {%- import "util-key-precedence" for KeyPrecedence -%}
      {%- import "util-route-fields" for RouteFields -%}
      {%%
        fields := RouteFields()
        planRegistry.MapFields("path-exact.map", merge(fields, KeyPrecedence("", `(.)`)))
        order := KeyPrecedence("", `(=)`)
        for name in []string{"path-prefix", "path-prefix-exact"} {
          planRegistry.MapFields(name + ".map", merge(fields, order))
        }
        // The length of PathCondition.
        lengths := []string{`^if_path,[^,]*,[^,]*,(\d+)`}
        planRegistry.MapFields("candidate-entries.map", merge(fields, map[string]any{"lengths": lengths}))
        planRegistry.MapFields("candidate-lists.map", merge(order, map[string]any{"lists": true, "plain": true}))
        planRegistry.MapFields("path-regex.map", merge(fields, map[string]any{"plain": false}))
        for name in []string{"host", "error-pages", "address-lists", "annotation-credentials"} {
          planRegistry.MapFields(name + ".map", map[string]any{"plain": true})
        }
        // A chunk of stored steps may start within a step, so each of its fields can be a backend.
        planRegistry.MapFields("annotation-data.map", map[string]any{
          "backends": []string{`,([^,!]+)`},
          "keys": []string{`^namespace/(.+)`},
          "plain": true,
        })
      %%}
