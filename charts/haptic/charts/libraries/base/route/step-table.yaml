# Checks the step catalog (step-catalog.yaml), and prints it for Lua.
templateSnippets:
  # For route-catalog.lua and `haptic explain`. A line is NAME TRAITS FIELDS |CHOICE|CREDENTIAL|FEATURE.
  route-step-table:
    template: |
      {%%-
        letters := map[string]string{
          "c": "condition", "d": "dataOnly", "e": "enforcedByRules", "g": "guard", "k": "check", "p": "prepares",
          "r": "editsResponse", "s": "callsService",
        }
        for name, step := range extraContext.routeSteps {
          traits := keys(letters) | filter(letter => step[letters[letter]]) | join("")
          if traits == "" {
            traits = "-"
          }
          details := []string{tostring(step.choice), tostring(step.credential), tostring(step.feature)}
          show sprintf("\n%s %s %s |%s", name, traits, tostring(step.fields), join(details, "|"))
        }
      -%%}

  # A misspelled `guard` or `backend` would silently weaken a step.
  route-verify-catalog:
    template: |
      {%%-
        const field = `^\w+(:(int|bool|token|line|addresses|credentials|backend|steps|rest))?$`
        const direction = `^[^:]+:(higher|lower|more|fewer|wider|narrower|empty|never)$`
        const advice = " See docs/reference/route-steps.md."
        properties := keys(extraContext.settingRules["routeSteps.*"].fields)
        for name, step := range extraContext.routeSteps {
          for property in keys(step) | reject(each => properties contains each) {
            fail(sprintf("extraContext.routeSteps.%s has the unknown property %s.", name, property) + advice)
          }
          declared := regexp(`\S+`).FindAll(tostring(step.fields) + " " + tostring(step.choice), -1)
          for invalid in declared | reject(each => regex_search(each, field)) {
            fail(sprintf("extraContext.routeSteps.%s has the invalid field %s.", name, invalid) + advice)
          }
          names := append(declared | map(each => split(each, ":")[0]), "*")
          for each in regexp(`\S+`).FindAll(tostring(step.looser), -1) {
            if not regex_search(each, direction) or names not contains split(each, ":")[0] {
              fail(sprintf("extraContext.routeSteps.%s has the invalid entry %s in looser.", name, each) + advice)
            }
          }
        }
      -%%}
