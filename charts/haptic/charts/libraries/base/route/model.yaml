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
          return RouteParts{fields[1], id[0], id[1], id[2], id[3], fields[3], fields[5]}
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

  # A separate snippet, so that routes without steps do not pay for its imports.
  # Inherits: sharesWork, steps
  route-encode-steps:
    template: |
      {%- import "util-route-filters" for NamesIdentity, ReadSteps, StepDefinition -%}
      {%- import "util-stored-text" for StoreText -%}
      {%%-
        if not regex_search(steps, `^[-\w.,%!]+!$`) {
          fail("A route's steps contain other text: " + toJSON(abbreviate(steps, 200)) + ". Print only encoded steps.")
        }
        // route-policy.lua describes the phases.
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
          native = render "route-native-form" inherit_context
        }
        // With its steps, the route must fit into a map entry.
        if native != "" and len(native) <= 4200 {
          show "::", native
        }
      -%%}

  # Inherits: phases, steps
  route-native-form:
    template: |
      {%- import "util-route-native" for NativeForm -%}
      {{- NativeForm(steps, phases) -}}

  route-shared-native-form:
    incremental: {mode: function}
    template: |
      {%- import "util-route-native" for NativeForm -%}
      {%- shared.Return(NativeForm(props.steps, props.phases)) -%}

  util-stored-text:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%
        const chunkSize = 7000

        // A map entry is limited to 12 KiB, so a longer text is stored in chunks and referred to as @ID/COUNT.
        // The chunks are added before the entry that refers to them, because their map's name sorts first.
        var StoreText = func(text string, limit int) string {
          if len(text) <= limit {
            return text
          }
          id, count := sha256(text)[:32], 0
          for ; text != ""; count++ {
            chunk := text[:min(len(text), chunkSize)]
            // A chunk ends before a comma if it can, so that the controller finds each backend's name in one piece.
            if comma := lastIndex(chunk, ","); len(text) > chunkSize and comma > 0 {
              chunk = chunk[:comma]
            }
            MapEntry("annotation-data.map", id + "/" + count, chunk, id)
            text = text[len(chunk):]
          }
          return "@" + id + "/" + count
        }
      %%}

  util-route-rules:
    template: |
      {%%
        // Adds lines to a place in rules.yaml. Routes share equal text, so only its first and last use reload.
        var Rule = func(place string, lines ...string) {
          text := join(lines, "\n    ") + "\n"
          if place != "sections" {
            text = "    " + text
          }
          shared.PublishRanked("route-rules/" + place, sha256(text), lines[0], text)
        }
      %%}

  # The stage after routes-*. Its snippets see what all objects have published, and build lists across objects.
  features-000-route-lists:
    incremental: {bindingsTemplate: "{}", group: route-lists, effects: [publishValue]}
    template: '{{- "" -}}'

  util-route-owner:
    template: |
      {%%
        // KIND/NAMESPACE/NAME, as at the start of a route id.
        var OwnerID = func(kind string, object any) string {
          return toLower(kind) + "/" + object.metadata.namespace + "/" + object.metadata.name
        }

        // Asks for the owner's route-lists snippet to do its work. It skips all other objects.
        var RequestLists = func(owner string) {
          shared.Publish("list-requests", owner, true)
        }

        var HasListRequest = func(owner string) bool {
          _, found := shared.Select("routes", "list-requests", owner)
          return found
        }
      %%}
