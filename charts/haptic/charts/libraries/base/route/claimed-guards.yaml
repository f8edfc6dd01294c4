# Identifies the guards of a route, so that takeovers.yaml can tell which of them another route lacks.
templateSnippets:
  util-guard-names:
    template: |
      {%%
        // The kinds of a route's guards, without their values.
        var GuardNames = func(steps string, flags []string) []string {
          names := []string{}
          for name in split(steps, "!") | map(step => split(step, ",")[0]) {
            if entry := extraContext.routeSteps[name]; entry.guard or entry.check or entry.limit {
              names = append(names, tostring(fallback(entry.label, replace(name, "_", " "))))
            }
          }
          if flags | filter(flag => hasPrefix(flag, "waf=")) {
            names = append(names, "WAF")
          }
          return toStringSlice(unique(names)) | reject(name => name == "")
        }
      %%}

  # Steps do not show where they came from, so the hooks that add guards note it here. The notes last for one object.
  util-guard-origins:
    template: |
      {%%
        // Guards without a note come from the whole Gateway or from a default.
        const FromRoute, FromListener = "route", "listener"
        // These stand for guards whose steps the hook does not have.
        const AnnotationGuards, WAFGuard = "annotations!", "waf!"

        // By the text of a step, or by "HAProxyRoutePolicy NAMESPACE/NAME!" for the settings of a policy.
        var GuardOrigins = map[string]string{}
        // Each route has its own copy of a Gateway's address list. This has a common name for each copy's id.
        var InheritedLists = map[string]string{}

        // Notes the origin of each step in a chain.
        var NoteGuardOrigin = func(steps string, origin string) {
          for step in split(steps, "!") {
            GuardOrigins[step + "!"] = origin
          }
        }
      %%}

  util-claimed-guards:
    template: |
      {%- import "util-guard-names" for GuardNames -%}
      {%- import "util-guard-origins" -%}
      {%- import "util-route-claim" for ClaimedGuard -%}
      {%- import "util-route-filters" for ReadSteps, Step -%}
      {%%
        // Origin is the narrowest one among the guards.
        type RouteGuards struct { Guards []ClaimedGuard; Origin string }

        // These keep no client out, and most routes have them.
        var ignoredSteps = []string{"body_size", "count_body", "https_redirect"}

        // With a rewrite or an NGINX snippet, each path has other steps of the same kinds.
        var knownNames = map[string]string{}

        // The kind of guard, or "".
        var nameOf = func(step Step) string {
          if knownNames not contains step.Name {
            knownNames[step.Name] = join(GuardNames(step.Name, nil), "")
          }
          return knownNames[step.Name]
        }

        // The step without the parts that differ between routes that inherit it.
        var comparableText = func(step Step) string {
          text := step.Name
          isLimit := extraContext.routeSteps[step.Name].limit
          for value in step.Values {
            if InheritedLists contains value {
              text += "," + InheritedLists[value]
            } else if not (isLimit and hasPrefix(value, "haptic-limits")) {
              // Each namespace has tables of its own for rate limits.
              text += "," + value
            }
          }
          return text
        }

        // Whether the step is no guard by itself, but changes what other guards let through.
        var modifiesGuards = func(step Step) bool {
          entry := extraContext.routeSteps[step.Name]
          if entry.affectsGuards or step.Name == "path_as_sent" or step.Name == "passthrough" {
            return true
          }
          return entry.guard and not nameOf(step) and step.Name != "authorize"
        }

        // For the position of each check that is one of several alternatives, the text of them all.
        var alternativesIn = func(steps []Step) map[int]string {
          alternatives := map[int]string{}
          checks := []int{}
          for position, step := range steps {
            if extraContext.routeSteps[step.Name].check {
              checks = append(checks, position)
            } else if step.Name == "authorize" {
              if step.Values contains "any" and len(checks) > 1 {
                for check in checks {
                  alternatives[check] = join(checks | map(each => comparableText(steps[each])), "!")
                }
              }
              checks = []int{}
            }
          }
          return alternatives
        }

        var identify = func(chain string, flags []string) RouteGuards {
          steps := ReadSteps(chain) | reject(step => ignoredSteps contains step.Name)
          modifiers := join(steps | filter(step => modifiesGuards(step)) | map(step => step.Text), "")
          alternatives := alternativesIn(steps)
          guards := []ClaimedGuard{}
          origins := []string{GuardOrigins[AnnotationGuards]}
          for position, step := range steps {
            if name := nameOf(step); name and step.Name != "passthrough" {
              id := sha256(join([]string{comparableText(step), alternatives[position], modifiers}, " "))[:24]
              guards = append(guards, ClaimedGuard{name: name, id: id})
              origins = append(origins, GuardOrigins[step.Text])
            }
          }
          if names := GuardNames("", flags); names {
            id := sha256(join(flags | filter(flag => hasPrefix(flag, "waf")), " ") + modifiers)[:24]
            guards = append(guards, ClaimedGuard{name: names[0], id: id})
            origins = append(origins, GuardOrigins[WAFGuard])
          }
          for origin in []string{FromRoute, FromListener} {
            if origins contains origin {
              return RouteGuards{guards, origin}
            }
          }
          return RouteGuards{Guards: guards}
        }

        // Most of an object's matches have the same steps.
        var known = map[string]RouteGuards{}

        // The guards among a route's steps and flags, each with an id that is equal for equal guards.
        var IdentifyGuards = func(steps string, flags []string) RouteGuards {
          key := steps + join(flags, " ")
          if known not contains key {
            known[key] = identify(steps, flags)
          }
          return known[key]
        }
      %%}
