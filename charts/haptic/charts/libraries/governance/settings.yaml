templatingSettings:
  extraContext:
    # docs/guides/governance.md describes the fields of a rule.
    governance:
      enabled: true
      exemptNamespaces: []
      rules: {}
    settingRules:
      governance.rules: {open: true}
      governance.rules.*: {open: true}

templateSnippets:
  features-005-check-governance:
    template: |
      {%%-
        fields := split("enabled resource path anyOf satisfiedBy required min max allowed pattern default " +
          "onViolation enforcement namespaces exemptNamespaces message", " ")
        // Fields of Go HAPTIC, with their alternatives.
        unsupported := map[string]string{
          "selector": "Limit the rule with namespaces or exemptNamespaces",
          "defaultFrom": "Use default, in one rule for each group of namespaces",
        }
        for name, rule := range extraContext.governance.rules {
          check := func(isValid bool, fix string) {
            if not isValid {
              fail("extraContext.governance.rules." + name + ": " + fix + ".")
            }
          }
          hasType := func(key string, pattern string) bool {
            return isNil(rule[key]) or regex_search(toJSON(rule[key]), pattern)
          }
          for key in keys(rule) {
            check(unsupported[key] == "", key + " is not supported. " + unsupported[key])
            check(fields contains key, key + " is not a field. Use one of " + join(fields, ", "))
          }
          check(not isNil(rule.enabled) and hasType("enabled", `^(true|false)$`), "set enabled to true or false")
          if not rule.enabled {
            continue
          }
          check(tostring(rule.resource) != "", "set resource to a key of watchedResources, such as ingresses")
          check(hasType("required", `^(true|false)$`), "set required to true or false")
          check(hasType("min", `^-?\d`) and hasType("max", `^-?\d`), "min and max must be numbers")
          for key in []string{"anyOf", "allowed", "namespaces", "exemptNamespaces"} {
            check(hasType(key, `^\[`), key + " must be a list")
          }
          check(hasType("enforcement", `^"(reject|audit)"$`), "set enforcement to reject or audit")
          check(hasType("onViolation", `^"(reject|clamp)"$`), "set onViolation to reject or clamp")
          check(hasType("satisfiedBy", `^"tls"$`), "satisfiedBy can only be tls")
          problem := regex_error(tostring(rule.pattern))
          check(problem == "", "correct the pattern: " + problem)

          path := tostring(rule.path)
          selectors := []string{"path", "anyOf", "satisfiedBy"} | filter(key => rule[key])
          check(len(selectors) == 1, "set exactly one of path, anyOf and satisfiedBy")
          for each in append(toStringSlice(rule.anyOf), path) {
            if each != "" {
              _ = jsonpathGet(map[string]any{}, each)
              // A default works without seeing the field, but a check would treat every object alike.
              isHidden := extraContext.governance.enabled and resource(tostring(rule.resource)).Ignores(each)
              check(not isHidden or not isNil(rule["default"]),
                "the watch ignores " + each + ". Remove it from ignoreFields of watchedResources." + rule.resource)
            }
          }
          limits := []string{"min", "max", "allowed", "pattern", "default"} | filter(key => not isNil(rule[key]))
          check(path != "" or not limits, join(limits, " and ") + " can only be used with path")
          check(path == "" or limits or rule.required, "add required, min, max, allowed, pattern or default")
          hasMin, hasMax := not isNil(rule.min), not isNil(rule.max)
          check(not hasMin or not hasMax or tofloat(rule.min) <= tofloat(rule.max), "min must not exceed max")
          clamps := rule.onViolation == "clamp"
          check(not clamps or hasMin or hasMax, "clamp needs min or max")
          check(not (path contains "[*]") or not clamps and isNil(rule["default"]),
            "default and clamp need a path without [*]")
          for namespace in toStringSlice(rule.namespaces) {
            check(not (toStringSlice(rule.exemptNamespaces) contains namespace),
              "remove " + namespace + " from namespaces or from exemptNamespaces")
          }
        }
      -%%}
