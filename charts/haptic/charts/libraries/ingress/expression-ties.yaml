# Orders regular expressions of equal length. Normally the older route is tried first. If a dialect sets route.tieBreak,
# the route with the greater text is, within a namespace. But no route passes an older one with a guard that it lacks.
templateSnippets:
  util-tie-guards:
    template: |
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%- import "util-route-records" for StepEntry -%}
      {%%
        // One text for each guard of the route. Two routes have the same guard if they have the same text.
        var ListGuards = func(route *RouteDraft) []string {
          guards := route.Flags | filter(flag => hasPrefix(flag, "waf="))
          // The checks that the next "authorize" step evaluates. They are one guard if any of them is enough.
          checks := ""
          for step in ReadSteps(route.Steps) {
            definition := StepDefinition(step.Name)
            if definition.check {
              checks += step.Text
            } else if step.Name == "authorize" and step.Text contains "any" {
              guards, checks = append(guards, checks + step.Text), ""
            } else if step.Name == "authorize" {
              guards, checks = append(guards, split(checks, "!")...), ""
            } else if definition.guard and (definition.limit or definition.forPods) {
              // Their values differ from one Ingress to the next.
              guards = append(guards, step.Name)
            } else if definition.guard {
              guards = append(guards, step.Text)
            }
          }
          if route.Backend == "service_unavailable" {
            guards = append(guards, "closed")
          }
          return append(guards, checks) | reject(guard => guard == "")
        }
      %%}

  util-expression-ties:
    template: |
      {%- import "util-expression-records" for Expression, ListedExpression, ExpressionTie -%}
      {%%
        // The candidate at `position`. `key` is its own text, or that of an older route that it must not pass.
        // The greatest `rank` is tried first.
        type tiedRoute record { tie ExpressionTie; key, rank string; position int }

        // Whether a route may not be tried before the older one.
        var mustFollow = func(tie ExpressionTie, older ExpressionTie) bool {
          overlaps := hasPrefix(tie.start, older.start) or hasPrefix(older.start, tie.start)
          if not overlaps or not older.text {
            return overlaps
          }
          // A closed route lets no request through, so it lacks no guard.
          return tie.guards not contains "closed" and older.guards | reject(guard => tie.guards contains guard)
        }

        var reportGuardedPath = func(expression Expression, olderPath string) {
          const format = "The older path %q has an access check that %q lacks, " +
            "so it serves the requests that match both."
          advice := " ingress-nginx would prefer the second. Give that the same checks, or make it longer."
          ingress := resources.ingresses.GetSingle(expression.namespace, expression.tie.ingress)
          recordEvent(ingress, "GuardedPathPreferred", sprintf(format, olderPath, expression.tie.text) + advice)
        }

        // Takes the positions of candidates that may match the same request, and returns them in the order to try.
        var sortTied = func(candidates []ListedExpression, positions []int) []int {
          // A kind is a start with a set of guards. Of each kind, only the route that is tried last can hold one back.
          routes, lastOfKind := []tiedRoute{}, map[string]tiedRoute{}
          for position in positions {
            tie := candidates[position].details.tie
            key, olderPath := tostring(tie.text), ""
            for _, older := range lastOfKind {
              if older.key < key and mustFollow(tie, older.tie) {
                key, olderPath = older.key, older.tie.text
              }
            }
            if olderPath != "" {
              reportGuardedPath(candidates[position].details, olderPath)
            }
            rank := sprintf("%s %06d", key, len(candidates) - position)
            route := tiedRoute{tie: tie, key: key, rank: rank, position: position}
            routes = append(routes, route)
            if kind := toJSON([]any{tie.start, tie.guards}); not lastOfKind[kind] or key < lastOfKind[kind].key {
              lastOfKind[kind] = route
            }
          }
          return reverse(map_extract(routes | sort_by([]string{"rank"}), "position"))
        }

        // Maps each start to the shortest one that it begins with. Only paths with the same root can match one request.
        var findRoots = func(starts []string) map[string]string {
          roots, root := map[string]string{}, ""
          for start in sort_strings(toSlice(starts)) {
            if root == "" or not hasPrefix(start, root) {
              root = start
            }
            roots[start] = root
          }
          return roots
        }

        // Takes the candidates of a host, sorted by precedence and age, and returns them in the order to try.
        var BreakTies = func(candidates []ListedExpression) []ListedExpression {
          if not (candidates | filter(each => each.details.tie.text)) {
            return candidates
          }
          starts := candidates | map(each => sprintf("%v %v", each.details.tie.group, each.details.tie.start))
          roots := findRoots(starts)
          sorted := append([]ListedExpression{}, candidates...)
          for _, positions := range seq(len(starts)) | group_by(position => roots[starts[position]]) {
            if len(positions) > 1 {
              for i, from := range sortTied(candidates, positions) {
                sorted[positions[i]] = candidates[from]
              }
            }
          }
          return sorted
        }
      %%}
