templateSnippets:
  # Reads a policy's fields into the settings that name them in the catalog.
  util-route-policy-fields:
    template: |
      {%- import "util-annotation-values" for MatchesType, ParseValue, RewritePair -%}
      {%%
        var invalid = func(field string, expected any) string {
          return "spec." + field + " is invalid. Use " + tostring(expected)
        }

        // For a type with members. The functions below return the value, or else the problem.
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

        var readList = func(entry map[string]any, field string, items []any) (any, string) {
          typeName, values := tostring(entry["type"]), []any{}
          for position, each := range items {
            itemField := sprintf("%s[%d]", field, position)
            // Stored policies may have further pairs before the claim's name, as in "sub:X-User, role".
            if typeName == "claims" and regex_search(tostring(each.claim), `^(\w[-.\w]*:\w[-.\w]*,\s*)+\w[-.\w]*$`) {
              pairs, expected := ParseValue(entry, tostring(each.claim) + ":" + tostring(each.header))
              if expected != "" {
                return nil, invalid(itemField, expected)
              }
              values = append(values, toSlice(pairs)...)
              continue
            }
            if extraContext.annotationTypes[typeName].members {
              value, problem := readObject(typeName, itemField, each)
              if problem != "" {
                return nil, problem
              }
              values = append(values, value)
              continue
            }
            // A claim's name may contain the separators, so only the token tells whether an item is one name.
            if typeName == "claim-names" {
              values = append(values, tostring(each))
              continue
            }
            // Stored policies may have several values in one item, such as "GET, POST".
            parsed, expected := ParseValue(entry, tostring(entry.fieldPrefix) + tostring(each))
            if expected != "" {
              return nil, invalid(itemField, expected)
            }
            values = append(values, toSlice(parsed)...)
          }
          return values, ""
        }

        var readField = func(entry map[string]any, namespace string, given any) (any, string) {
          field, kind := tostring(entry.field), extraContext.annotationTypes[tostring(entry["type"])]
          switch {
          case not isNil(entry.fieldValue):
            return entry.fieldValue, ""
          case kind.separator and not toSlice(given):
            return nil, invalid(field, "a list with at least one item")
          case not isNil(kind.separator):
            value, problem := readList(entry, field, toSlice(given))
            return value, problem
          case not isNil(kind.members):
            value, problem := readObject(entry["type"], field, given)
            return value, problem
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
        var ReadSections = func(namespace string, spec any) (map[string]any, string) {
          sections, isGuard, given := map[string]any{}, map[string]bool{}, map[string]any{}
          for setting, entry := range extraContext.annotationSettings {
            if entry.guard and not entry.section {
              isGuard[tostring(entry.feature)] = true
            }
            if entry.field {
              given[setting] = dig(spec, split(entry.field, ".")...)
            }
          }
          for setting in keys(given) | reject(name => isNil(given[name])) {
            entry := extraContext.annotationSettings[setting]
            value, problem := readField(entry, namespace, given[setting])
            if problem != "" {
              return nil, problem
            }
            section := tostring(entry.section | fallback(regexp(`^(backend\.)?\w+`).Find(entry.field)))
            if isGuard[tostring(entry.feature)] {
              section = "guards"
            }
            sections[section] = entry.defaults | merge(sections[section]) | merge(map[string]any{setting: value})
          }
          return sections, ""
        }
      %%}

  util-route-policy-checks:
    template: |
      {%%
        // Why fields that are valid on their own cannot be combined, or "". Each route-policy-check-* snippet sees
        // `spec` and the settings `s` of its guards, and calls `report`.
        var CombinationError = func(spec any, s any) string {
          if not (keys(spec) | filter(name => name != "targetRefs")) {
            return "spec has no settings. Add one or delete the policy"
          }
          problems := []string{}
          report := func(problem string) {
            problems = append(problems, problem)
          }
          _ = render_glob "route-policy-check-*" inherit_context
          return append(problems, "")[0]
        }
      %%}

  # Inherits: report, s, spec
  route-policy-check-200-authentication:
    template: |
      {%- import "util-route-features" for HasGuardThat -%}
      {%%-
        authentication := spec.authentication
        if authentication and not HasGuardThat(s, "authenticates") {
          report("spec.authentication needs oidc, basic, apiKey or jwt, with providers, a secretRef or jwksURL")
        }
        // A header that carries an identity must not replace a credential or another identity.
        taken := []string{"host", "authorization", "proxy-authorization", "cookie"}
        names := toStringSlice(map_extract(toSlice(authentication.jwt.forwardClaims), "header"))
        if key := authentication.apiKey; key {
          taken = append(taken, toLower(fallback(key.header, "X-API-Key")))
          names = append(names, tostring(key.consumerHeader))
        }
        for name in names | filter(each => each != "") {
          normalized := replace(toLower(name), "_", "-")
          if taken contains normalized {
            report("spec.authentication cannot send an identity in the header " + name + ". Use a header of its own")
          }
          taken = append(taken, normalized)
        }
      -%%}
