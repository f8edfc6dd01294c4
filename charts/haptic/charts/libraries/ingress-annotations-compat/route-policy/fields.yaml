# Reads a policy's fields into settings. In the catalog, a setting's `field` is its path in the spec.
templateSnippets:
  util-route-policy-fields:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-annotation-value-types" for ValueType -%}
      {%- import "util-annotation-values" for MatchesType, ParseValue, RewritePair -%}
      {%- import "util-route-policy-records" for PolicySpec -%}
      {%%
        var invalid = func(field string, expected string) string {
          return "spec." + field + " is invalid. Use " + expected
        }

        // These four return the value that an annotation would give, or else the problem.
        // This one is for a type with members.
        var readObject = func(typeName string, field string, object any) (any, string) {
          for name, member := range extraContext.annotationTypes[typeName].members {
            if not MatchesType(member, tostring(object[name])) {
              return nil, invalid(field + "." + name, member.expected)
            }
          }
          switch typeName {
          case "rewrites":
            pair, isValid := RewritePair(object.pattern, object.replacement)
            if not isValid {
              return nil, invalid(field, "a supported regular expression, and a replacement with supported variables")
            }
            return pair, ""
          case "claims":
            return tostring(object.claim) + ":" + tostring(object.header), ""
          case "claim-values":
            return tostring(object.claim) + "=" + tostring(object.value), ""
          case "providers":
            if not object.audience {
              return tostring(object.name), ""
            }
            return tostring(object.name) + "=" + tostring(object.audience), ""
          case "pair":
            return tostring(object.from) + " " + tostring(object.to), ""
          case "service":
            return trimSuffix(tostring(object.name) + ":" + tostring(object.port), ":"), ""
          }
          return object, ""
        }

        // One item of a list can give several values.
        var readItem = func(entry Origin, field string, given any) ([]any, string) {
          typeName, text := tostring(entry["type"]), ""
          // Stored policies may have further pairs before the claim's name, as in "sub:X-User, role".
          const claimAfterPairs = `^(\w[-.\w]*:\w[-.\w]*,\s*)+\w[-.\w]*$`
          hasMembers := len(keys(extraContext.annotationTypes[typeName].members)) > 0
          switch {
          case typeName == "claims" and regex_search(tostring(given.claim), claimAfterPairs):
            text = tostring(given.claim) + ":" + tostring(given.header)
          case hasMembers:
            value, problem := readObject(typeName, field, given)
            return []any{value}, problem
          // A claim's name may contain the separators, so only the token tells whether an item is one name.
          case typeName == "claim-names":
            return []any{tostring(given)}, ""
          // Stored policies may have several values in one item, such as "GET, POST".
          default:
            text = tostring(entry.fieldPrefix) + tostring(given)
          }
          values, expected := ParseValue(entry, text)
          if expected != "" {
            return nil, invalid(field, expected)
          }
          return toSlice(values), ""
        }

        var readList = func(entry Origin, field string, items []any) (any, string) {
          values := []any{}
          for position, each := range items {
            ofItem, problem := readItem(entry, sprintf("%s[%d]", field, position), each)
            if problem != "" {
              return nil, problem
            }
            values = append(values, ofItem...)
          }
          return values, ""
        }

        var readField = func(entry Origin, namespace string, given any) (any, string) {
          field := tostring(entry.field)
          var valueType ValueType = extraContext.annotationTypes[tostring(entry["type"])]
          switch {
          case not isNil(entry.fieldValue):
            return entry.fieldValue, ""
          case valueType.separator and not toSlice(given):
            return nil, invalid(field, "a list with at least one item")
          case not isNil(valueType.separator):
            return readList(entry, field, toSlice(given))
          case not isNil(valueType.members):
            return readObject(entry["type"], field, given)
          case entry["type"] == "reference" and tostring(given) contains "/":
            return nil, invalid(field, "a name in the policy's namespace")
          }
          value, expected := ParseValue(entry, tostring(given))
          if expected != "" {
            return nil, invalid(field, expected)
          }
          if entry["type"] == "reference" {
            return namespace + "/" + tostring(value), ""
          }
          return value, ""
        }

        // Returns the settings by section, or else the problem. The settings of features with a guard are in the
        // section "guards". Any other section is inherited or replaced as a whole.
        var ReadSections = func(namespace string, spec PolicySpec) (map[string]any, string) {
          isGuardFeature, given := map[string]bool{}, map[string]any{}
          for setting, entry := range extraContext.annotationSettings {
            if entry.guard and not entry.section {
              isGuardFeature[tostring(entry.feature)] = true
            }
            if entry.field {
              given[setting] = dig(spec, split(entry.field, ".")...)
            }
          }
          sections := map[string]any{}
          for setting in keys(given) | reject(name => isNil(given[name])) {
            var entry Origin = extraContext.annotationSettings[setting]
            value, problem := readField(entry, namespace, given[setting])
            if problem != "" {
              return nil, problem
            }
            // By default, the section is the first name of the path, or the first two below `backend`.
            section := tostring(entry.section | fallback(regexp(`^(backend\.)?\w+`).Find(entry.field)))
            if isGuardFeature[tostring(entry.feature)] {
              section = "guards"
            }
            sections[section] = entry.defaults | merge(sections[section]) | merge(map[string]any{setting: value})
          }
          return sections, ""
        }
      %%}
