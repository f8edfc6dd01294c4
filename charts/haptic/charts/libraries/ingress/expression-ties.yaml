# Of two expressions with one length, the older is tried first. A dialect can set route.tieBreak, and then the greater
# text is, within a namespace. But no route passes an older one that has a guard which it lacks.
templateSnippets:
  # Inherits: details, ingress, precedence, route, start, view
  ingress-describe-tie:
    template: |
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%%-
        guards := route.Flags | filter(flag => hasPrefix(flag, "waf="))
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
        details["tie"] = map[string]any{
          "group": ingress.metadata.namespace + " " + precedence,
          "text": tostring(view.tieBreak),
          "start": toLower(start),
          "guards": append(guards, checks) | reject(each => each == ""),
          "ingress": ingress.metadata.name,
        }
      -%%}

  util-expression-ties:
    template: |
      {%%
        var lacksGuard = func(tie any, older any) bool {
          own := toStringSlice(tie.guards)
          return own not contains "closed" and toStringSlice(older.guards) | reject(guard => own contains guard)
        }

        // Takes the positions of members that may match the same request, and returns them in the order to try.
        var sortTied = func(members []any, positions []int) []any {
          // For each start and set of guards, `last` has the entry that is tried last so far.
          entries, last := []any{}, map[string]any{}
          for position in positions {
            details := members[position].details
            tie := details.tie
            key, winner := tostring(tie.text), ""
            for _, older := range last {
              overlaps := hasPrefix(tie.start, older.tie.start) or hasPrefix(older.tie.start, tie.start)
              if overlaps and tostring(older.key) < key and (not older.tie.text or lacksGuard(tie, older.tie)) {
                key, winner = older.key, older.tie.text
              }
            }
            if winner != "" {
              const format = "The older path %q has an access check that %q lacks, " +
                "so it serves the requests that match both."
              advice := " ingress-nginx would prefer the second. Give that the same checks, or make it longer."
              object := resources.ingresses.GetSingle(details.namespace, tie.ingress)
              recordEvent(object, "GuardedPathPreferred", sprintf(format, winner, tie.text) + advice)
            }
            entry := map[string]any{"tie": tie, "key": key, "position": position}
            entry["rank"] = sprintf("%s %06d", key, len(members) - position)
            entries = append(entries, entry)
            if kind := toJSON([]any{tie.start, tie.guards}); not last[kind] or key < tostring(last[kind].key) {
              last[kind] = entry
            }
          }
          return reverse(map_extract(entries | sort_by([]string{"rank"}), "position"))
        }

        // Takes the candidates of a host, sorted by precedence and age.
        var BreakTies = func(members []any) []any {
          if not (members | filter(member => member.details.tie.text)) {
            return members
          }
          // Two paths can match one request only if the literal start of one begins with that of the other.
          starts := members | map(member => sprintf("%v %v", member.details.tie.group, member.details.tie.start))
          roots, root := map[string]string{}, ""
          for start in sort_strings(toSlice(starts)) {
            if root == "" or not hasPrefix(start, root) {
              root = start
            }
            roots[start] = root
          }
          sorted := append([]any{}, members...)
          for _, group := range seq(len(starts)) | group_by(position => roots[starts[position]]) {
            var positions []int = group
            if len(positions) > 1 {
              for i, from := range sortTied(members, positions) {
                sorted[positions[i]] = members[toint(from)]
              }
            }
          }
          return sorted
        }
      %%}
