# Finds the route of an expression path such as /api(/|$)(.*) without Lua. expression-starts.map has
#   HOST KEY + LITERAL TEXT   LENGTH/OFFSET OF THE ROUTE IN THE CANDIDATE'S ENTRY/CANDIDATE ID
# An entry says that this candidate matches every path that starts with the text, and that no other expression of the
# host could win. A "?" stands for the end of the path. Each entry is true by itself, so the order of updates does not
# matter. The candidate also wins over a prefix whose key has at most LENGTH bytes. All else goes to route-match.lua.
templateSnippets:
  util-expression-start-records:
    template: |
      {%%
        // Only a path that begins with `start` can match the expression, once it is in lower case and has a final
        // slash. Every path that begins with one of the `keys` does. The others are the parts of the map's entry.
        type ExpressionStart record { host, start string; keys []string; length, offset int }

        // A member of a candidate list (candidates.yaml) that is an Ingress's expression.
        type ExpressionCandidate record { id string; details ExpressionDetails }
        type ExpressionDetails record { namespace string; literal ExpressionStart }
      %%}

  util-native-match:
    template: |
      {%- import "util-expression-start-records" for ExpressionCandidate, ExpressionStart -%}
      {%- import "util-expressions" for LiteralStart -%}
      {%%
        // Describes an expression for ListStarts. `length` is that of PathCondition.
        var DescribeStart = func(hostKey string, pattern string, length int, conditions string) ExpressionStart {
          literal := LiteralStart(pattern)
          start, keys := toLower(literal), []string{}
          // Literal text, then optionally (/|$) or /?, and then optionally anything.
          const text, boundary = `^(?:\(\?i\))?\^?(/(?:[-~\w/]|\\[-./~])*?)`, `(\((?:\?:)?/\|\$\)|/\?)?`
          const anything = `(?:\(\.\*\)\$?|\.\*)?$`
          parts := regexp(text + boundary + anything).FindSubmatch(pattern)
          if endsAtSegment := parts and hasPrefix(parts[2], "("); endsAtSegment {
            start += "/"
            keys = []string{hostKey + literal + "/", hostKey + literal + "?"}
          } else if parts {
            keys = []string{hostKey + literal}
          }
          length = len(hostKey) + min(length, len(trimSuffix(literal, "/")))
          // Longer conditions are stored outside the entry.
          offset := len(conditions)
          if offset > 3000 {
            keys = []string{}
          }
          return ExpressionStart{host: hostKey, start: start, keys: keys, length: length, offset: offset}
        }

        // The expressions that have one start.
        type rivals struct {
          // The place in the order of precedence and the namespace of the first.
          Position int
          Namespace string
          // They belong to several namespaces.
          IsMixed bool
          // Another expression may win over the first.
          IsBeaten bool
        }

        var mayLose = func(own *rivals, other *rivals) bool {
          return other.IsMixed or other.Namespace != own.Namespace or other.Position < own.Position
        }

        // Two expressions can match one path only if the start of one begins with that of the other.
        var compareStarts = func(byStart map[string]*rivals) {
          outer := []string{}
          for start in sort_strings(keys(byStart)) {
            for len(outer) > 0 and not hasPrefix(start, outer[len(outer) - 1]) {
              outer = outer[:len(outer) - 1]
            }
            own := byStart[start]
            for shorter in outer {
              other := byStart[shorter]
              own.IsBeaten = own.IsBeaten or mayLose(own, other)
              other.IsBeaten = other.IsBeaten or mayLose(other, own)
            }
            outer = append(outer, start)
          }
        }

        // For the route-lists stage. Publishes the map's entries for the candidates of a host, in order of precedence.
        var ListStarts = func(members []ExpressionCandidate) {
          byStart := map[string]*rivals{}
          for position, member := range members {
            start, namespace := member.details.literal.start, member.details.namespace
            if own, exists := byStart[start]; not exists {
              byStart[start] = &rivals{Position: position, Namespace: namespace}
            } else if own.Namespace != namespace {
              own.IsMixed = true
            }
          }
          compareStarts(byStart)
          lines, values := []string{}, map[string]string{}
          for position, member := range members {
            literal := member.details.literal
            own, value := byStart[literal.start], "-"
            if own.Position == position and not own.IsMixed and not own.IsBeaten {
              value = join_key("/", tostring(literal.length), tostring(literal.offset), member.id)
            }
            for key in literal.keys {
              if values[key] == "" {
                values[key] = value
                lines = append(lines, key + " " + value + "\n")
              }
            }
          }
          if lines and extraContext.nativeSteps {
            host := members[0].details.literal.host + "/"
            shared.PublishRanked("expression-starts.map", host, host, join(lines, ""))
          }
        }
      %%}

  # Writes expression-starts.map.
  features-990-expression-starts:
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%
        const name = "expression-starts.map"
        RegisterMap(name, incremental_ranked_text_fragment("route-lists", name), false)
        planRegistry.MapFields(name, map[string]any{"shortcuts": true, "fallback": "-", "plain": true})
      %%}

  # Ends the lookups of frontend-routing, whose ACLs it uses.
  route-native-match:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {%%
        key, prefixes := "var(txn.host_match),concat(,txn.path", MapPath("path-prefix")
        entry := key + ",?),map_beg(" + MapPath("expression-starts") + "),set-var(txn.native_start)"
        route := "field(2,/,2),set-var(txn.native_skipped),field(2,/),map_str(" + MapPath("candidate-entries") + ")"
        route += ",bytes(txn.native_skipped),ltrim(:),set-var(txn.native_route)"
        const wins = "needs_matcher native_finds_candidate native_beats_prefix"
      %%}
          # Regular expression paths such as /api(/|$)(.*): choose the route by its literal start, without Lua.
          {# A number is read up to the first other character. #}
          acl native_finds_candidate {{ entry }},{{ route }} -m beg BACKEND:
          acl native_beats_prefix {{ key }},/),map_beg_key({{ prefixes }}),length,sub(txn.native_start) -m int le 0
          acl native_beats_prefix {{ key }},/),map_beg({{ prefixes }},none) -m str none
          acl native_beats_prefix {{ key }},/),map_beg({{ prefixes }}),strcmp(txn.native_route) -m int eq 0
          # Every request is routed here, by evaluating finds_route. The rest of the rule is for those expressions.
          http-request set-var(txn.path_match) var(txn.native_route) if finds_route {{ wins }}
