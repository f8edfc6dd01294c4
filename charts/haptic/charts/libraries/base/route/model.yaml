# Routing libraries translate their objects to a Route. Its encoded form is one map value, so a route and its guards
# change in one operation:
#   BACKEND:<backend>:<id>[:<flags>[:<steps>:<phases>[::<native form>]]]
# Older workers would skip Lua for any text in the empty field.
templateSnippets:
  util-route:
    template: |
      {%%
        type Route struct {
          // KIND/NAMESPACE/NAME/SUFFIX.
          ID string
          Backend string
          // For native rules, which test txn.route_flags.
          Flags []string
          // A chain from the constructors in this folder.
          Steps string
        }

        var encode = func(route Route, sharesWork bool) string {
          value := "BACKEND:" + route.Backend + ":" + route.ID
          if route.Flags or route.Steps {
            value += ":," + join(route.Flags, ",") + ","
          }
          if steps := route.Steps; steps != "" {
            value += ":" + (render "route-encode-steps" inherit_context)
          }
          return value
        }

        // The map value of a route.
        var EncodeRoute = func(route Route) string {
          return encode(route, false)
        }

        // The same, for incremental snippets. Routes with equal steps share their translation to the native form, which
        // does not count for the object's work budget.
        var EncodeSharedRoute = func(route Route) string {
          return encode(route, true)
        }

        // The parts of an encoded route. All are empty if the text has none.
        type RouteParts struct { Backend, Kind, Namespace, Name, Suffix, Flags, Phases string }

        // Takes a map's value or its whole line.
        var ReadRoute = func(text string) RouteParts {
          fields := split(regexp(`(^| )BACKEND:\S*`).Find(text) + ":::::", ":")
          id := split(fields[2], "/")
          if len(id) < 4 {
            id = []string{"", "", "", ""}
          }
          return RouteParts{
            Backend: fields[1], Flags: fields[3], Phases: fields[5],
            Kind: id[0], Namespace: id[1], Name: id[2], Suffix: id[3],
          }
        }

        var isGuarded = func(route RouteParts) bool {
          isClosed := route.Backend == "service_unavailable" or route.Backend == "internal_error"
          return isClosed or route.Flags contains ",waf=" or route.Phases contains "a"
        }

        // Takes two encoded routes with the same match. True if only its age keeps an unguarded route from serving.
        var HidesUnguarded = func(winner string, loser string) bool {
          return isGuarded(ReadRoute(winner)) and not isGuarded(ReadRoute(loser))
        }

        // An application takes /%40team and /@team for the same path, so a guarded route must have both. Returns the
        // decoded form of a normalized path, or "" if the encoded route needs none.
        var GuardedSpelling = func(path string, route string) string {
          if path not contains "%" or not isGuarded(ReadRoute(route)) {
            return ""
          }
          decoded := regexp(`%(2[1-9A-F]|[3-6][\dA-F]|7[\dA-E])`).ReplaceAllFunc(path, func(escape string) string {
            code, _ := parseInt(escape[1:], 16)
            return string(rune(code))
          })
          if decoded == path {
            return ""
          }
          return regexp(`//+`).ReplaceAll(decoded, "/")
        }
      %%}

  # Prints <steps>:<phases>, and the native form if the steps have one.
  # Inherits: sharesWork, steps
  route-encode-steps:
    template: |
      {%- import "util-route-filters" for NamesIdentity, ReadSteps, StepDefinition -%}
      {%- import "util-route-native" for NativeForm -%}
      {%- import "util-stored-text" for StoreText -%}
      {%%-
        if not regex_search(steps, `^[-\w.,%!]+!$`) {
          fail("A route's steps contain other text: " + toJSON(abbreviate(steps, 200)) + ". Print only encoded steps.")
        }
        // The phases are p(repare), a(ccess) and f(ilters), which follow the last guard. See route-policy.lua.
        prepare, access, filters := "", "", ""
        for text in split(steps, "!") | filter(each => each != "") {
          definition := StepDefinition(split(text, ",")[0])
          filters = "f"
          if definition.prepares or definition.fields contains "identity" and NamesIdentity(ReadSteps(text + "!")[0]) {
            prepare = "p"
          }
          if definition.guard {
            access, filters = "a", ""
          }
        }
        phases := prepare + access + filters
        show StoreText(steps, 5000), ":", phases
        if len(steps) > 3000 or not extraContext.nativeSteps {
          return
        }
        native := ""
        if sharesWork {
          native = tostring(shared.Call("route-shared-native-form", map[string]any{"steps": steps, "phases": phases}))
        } else {
          native = NativeForm(steps, phases)
        }
        // With its steps, the route must fit into a map entry.
        if native != "" and len(native) <= 4200 {
          show "::", native
        }
      -%%}

  # Returns the native form of `steps` and `phases`, once for all routes that have them.
  route-shared-native-form:
    incremental: {mode: function}
    template: |
      {%- import "util-route-native" for NativeForm -%}
      {%- shared.Return(NativeForm(props.steps, props.phases)) -%}
