# Tells the controller what the entries of the maps mean. While a reload is pending, it replaces the backends that are
# not loaded yet, and keeps a route's previous value only if the guards are the same.
templateSnippets:
  util-route-fields:
    template: |
      {%%
        // The names of the steps whose entry passes the test, as alternatives of a regular expression.
        var stepsWith = func(test func(any) bool) string {
          return keys(extraContext.routeSteps) | filter(name => test(extraContext.routeSteps[name])) | join("|")
        }

        // The argument of planRegistry.MapFields for a map whose values contain a route. See model.yaml.
        var RouteFields = func(otherBackends ...any) map[string]any {
          const route = `(?:^|:)BACKEND:`
          const steps = route + `[^:]*:[^:]*:[^:]*:([^:]*)`
          withBackend := stepsWith(func(step any) bool { return split(tostring(step.fields), " ")[0] == "backend" })
          guardSteps := stepsWith(func(step any) bool { return step.guard == true })
          backends := []any{
            route + `([^:]*)`,
            []string{steps, `(?:^|!)(?:backend|` + withBackend + `),([^,!]*)`},
            []string{steps, `(?:^|!)split_backends,\d+([^!]*)`, `,\d+,([^,]*),[^,]*`},
            // A choice of a session has two backends.
            []string{steps, `(?:^|!)session(?:,[^,!]*){7}([^!]*)`, `,\d+,([^,]*),[^,]*,[^,]*,[^,]*`},
            []string{steps, `(?:^|!)session(?:,[^,!]*){7}([^!]*)`, `,\d+,[^,]*,[^,]*,[^,]*,([^,]*)`},
            []string{steps, `(?:^|!)nginx_(?:server|location)(,[^!]*)`, `,proxy_pass,3,([^,]*)`},
          }
          guards := []any{
            // The owner's kind and namespace, and the flags.
            route + `[^:]*:([^:/]*/?[^:/]*)`,
            route + `[^:]*:[^:]*:,([^:]+),`,
            // The steps of a choice are encoded twice. Stored steps may contain any guard.
            []string{steps, `(?:^|!|,|%21)((?:client_header|` + guardSteps + `)\b[^!]*)`},
            []string{steps, `^(@.*)`},
          }
          revocationList := []string{steps, `(?:^|!)client_certificate,\w+-([^,!]+)`}
          backends = append(backends, otherBackends...)
          return map[string]any{"backends": backends, "guards": guards, "files": []any{revocationList}, "plain": true}
        }
      %%}

  features-010-map-fields:
    template: |
      {%- import "util-route-fields" for RouteFields -%}
      {%%
        fields := RouteFields()
        for name in []string{"path-exact", "path-prefix", "path-prefix-exact", "candidate-entries"} {
          planRegistry.MapFields(name + ".map", fields)
        }
        planRegistry.MapFields("path-regex.map", merge(fields, map[string]any{"plain": false}))
        for name in []string{"host", "error-pages", "candidate-lists", "address-lists", "annotation-credentials"} {
          planRegistry.MapFields(name + ".map", map[string]any{"plain": true})
        }
        // A chunk of stored steps may start within a step, so each of its fields can be a backend.
        planRegistry.MapFields("annotation-data.map", map[string]any{
          "backends": []string{`,([^,!]+)`},
          "keys": []string{`^namespace/(.+)`},
          "plain": true,
        })
      %%}
