# Checks the rules themselves, so that a mistyped rule stops the render instead of being ignored.
templateSnippets:
  features-005-check-governance:
    template: |
      {%- import "util-governance-settings" for FindRuleError -%}
      {%- import "util-governance-values" for TypeOf -%}
      {%%-
        fields := split("enabled resource path anyOf satisfiedBy setting hosts kinds required forbid min max allowed " +
          "pattern default onViolation enforcement namespaces exemptNamespaces message", " ")
        kinds := split("Ingress HTTPRoute GRPCRoute TLSRoute TCPRoute Gateway ListenerSet IngressRoute " +
          "IngressRouteTCP", " ")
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
          hasType := func(key string, types ...string) bool {
            return isNil(rule[key]) or types contains TypeOf(rule[key])
          }
          isOneOf := func(key string, choices ...string) bool {
            return isNil(rule[key]) or hasType(key, "text") and choices contains rule[key]
          }
          allowOnly := func(isAllowed bool, names string, partner string) {
            given := split(names, " ") | filter(key => not isNil(rule[key]))
            check(isAllowed or not given, join(given, " and ") + " can only be used with " + partner)
          }

          // The names and types of the fields.
          for key in keys(rule) {
            check(unsupported[key] == "", key + " is not supported. " + unsupported[key])
            check(fields contains key, key + " is not a field. Use one of " + join(fields, ", "))
          }
          check(not isNil(rule.enabled) and hasType("enabled", "bool"), "set enabled to true or false")
          if not rule.enabled {
            continue
          }
          for key in []string{"required", "forbid"} {
            check(hasType(key, "bool"), "set " + key + " to true or false")
          }
          for key in []string{"resource", "path", "setting", "min", "max", "pattern", "message"} {
            check(hasType(key, "text", "number", "bool"), key + " must be a single value, not a list or a map")
          }
          for key in []string{"anyOf", "allowed", "hosts", "kinds", "namespaces", "exemptNamespaces"} {
            check(hasType(key, "list"), key + " must be a list")
            nested := toSlice(rule[key]) | filter(each => TypeOf(each) == "list" or TypeOf(each) == "map")
            check(not nested, key + " has a list or a map as an item. Put text such as {namespace} in quotes")
          }
          check(isOneOf("enforcement", "reject", "audit"), "set enforcement to reject or audit")
          check(isOneOf("onViolation", "reject", "clamp"), "set onViolation to reject or clamp")
          check(isOneOf("satisfiedBy", "tls"), "satisfiedBy can only be tls")
          problem := regex_error(tostring(rule.pattern))
          check(problem == "", "correct the pattern: " + problem)
          for namespace in toStringSlice(rule.namespaces) {
            check(not (toStringSlice(rule.exemptNamespaces) contains namespace),
              "remove " + namespace + " from namespaces or from exemptNamespaces")
          }

          // What the rule applies to, and the fields that fit that.
          selectors := []string{"path", "anyOf", "satisfiedBy", "setting", "hosts"} | filter(key => rule[key])
          check(len(selectors) == 1, "set exactly one of path, anyOf, satisfiedBy, setting and hosts")
          path, hasResource := tostring(rule.path), tostring(rule.resource) != ""
          check(hasResource or path == "" and not rule.anyOf,
            "set resource to a key of watchedResources, such as ingresses")
          check(not hasResource or not (rule.setting or rule.hosts or rule.kinds),
            "remove resource. A rule with setting, hosts or kinds checks routes")
          allowOnly(path != "" or rule.setting, "min max allowed pattern", "path or setting")
          allowOnly(path != "", "default", "path")
          allowOnly(not isNil(rule.setting), "forbid", "setting")
          for kind in toStringSlice(rule.kinds) {
            check(kinds contains kind, "kinds has " + kind + ". Use some of " + join(kinds, ", "))
          }
          for host in toStringSlice(rule.hosts) {
            isName := regex_search(replace(host, "{namespace}", "a"), `^(\*\.)?[-a-z\d]+(\.[-a-z\d]+)*$`)
            check(isName, "hosts has " + toJSON(host) + ". Use lower-case names such as *.{namespace}.example.com")
          }

          // What the rule demands.
          limits := []string{"min", "max", "allowed", "pattern", "default"} | filter(key => not isNil(rule[key]))
          clamps := rule.onViolation == "clamp"
          if rule.setting {
            check(not clamps, "clamp can only be used with path")
            check(limits or rule.required or rule.forbid, "add required, forbid, min, max, allowed or pattern")
            check(not rule.forbid or not (limits or rule.required), "forbid cannot be combined with another check")
            problem = FindRuleError(rule)
            check(problem == "", problem)
            continue
          }
          check(hasType("min", "number") and hasType("max", "number"), "min and max must be numbers")
          for each in append(toStringSlice(rule.anyOf), path) | filter(each => each != "") {
            _ = jsonpathGet(map[string]any{}, each)
            // A default works without seeing the field, but a check would treat every object alike.
            isHidden := extraContext.governance.enabled and resource(tostring(rule.resource)).Ignores(each)
            check(not isHidden or not isNil(rule["default"]),
              "the watch ignores " + each + ". Remove it from ignoreFields of watchedResources." + rule.resource)
          }
          check(path == "" or limits or rule.required, "add required, min, max, allowed, pattern or default")
          hasMin, hasMax := not isNil(rule.min), not isNil(rule.max)
          check(not hasMin or not hasMax or tofloat(rule.min) <= tofloat(rule.max), "min must not exceed max")
          check(not clamps or hasMin or hasMax, "clamp needs min or max")
          check(not (path contains "[*]") or not clamps and isNil(rule["default"]),
            "default and clamp need a path without [*]")
        }
      -%%}

  util-governance-settings:
    template: |
      {%- import "util-governance-rules" for GovernedObject, Rule -%}
      {%- import "util-governance-values" for TypeOf -%}
      {%%
        // Reads a rule's text as an annotation's. Returns the value, or else what was expected.
        var ParseSetting = func(setting string, text string) (any, string) {
          // That snippet reads `entry` and `text`. It exists only while an annotation library is on.
          entry, parsed := extraContext.annotationSettings[setting], map[string]any{}
          _ = render_glob "annotation-parse-value" inherit_context
          return parsed.value, tostring(parsed.expected)
        }

        // The rule's "min" or "max" as a number. It may be written with a unit.
        var BoundOf = func(rule Rule, name string) float64 {
          if text, hasUnit := rule[name].(string); hasUnit {
            value, _ := ParseSetting(rule.setting, text)
            return tofloat(toint(value))
          }
          return tofloat(rule[name])
        }

        // The fix for a rule that does not fit its setting, or "".
        var FindRuleError = func(rule Rule) string {
          entry := extraContext.annotationSettings[rule.setting]
          if isNil(entry) {
            return "there is no setting " + rule.setting + ". Use an annotation's name without haproxy-haptic.org/"
          }
          bounds := []any{rule.min, rule.max} | reject(each => isNil(each))
          isNumeric := regex_search(tostring(entry["type"]), `^(number|positive|port|weight|duration|seconds|size)$`)
          if bounds and not isNumeric {
            return rule.setting + " is not a number. Use allowed or pattern"
          }
          toParse := bounds | reject(each => TypeOf(each) == "number" and tofloat(each) >= 0)
          for value in append(toParse, rule.allowed...) {
            if _, expected := ParseSetting(rule.setting, replace(tostring(value), "{namespace}", "a")); expected != "" {
              return toJSON(value) + " is no value of " + rule.setting + ". Use " + expected
            }
          }
          if len(bounds) == 2 and BoundOf(rule, "min") > BoundOf(rule, "max") {
            return "min must not exceed max"
          }
          return ""
        }
      %%}
