# Warns of a route that no request can pass, because it needs both a password and a token in the Authorization header.
templateSnippets:
  util-authorization-conflict:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%- import "util-route-token-keys" for NeedsBearerHeader -%}
      {%%
        // The names of the checks that every request must pass. An authorize step requires all the checks since the
        // previous one, or with "any" one of them.
        var requiredChecks = func(steps string) []string {
          required, checks := []string{}, []string{}
          for step in ReadSteps(steps) {
            if NeedsBearerHeader(step) {
              checks = append(checks, "jwt")
            } else if StepDefinition(step.Name).check {
              checks = append(checks, step.Name)
            } else if step.Name == "authorize" {
              if step.Values not contains "any" or len(checks) == 1 {
                required = append(required, checks...)
              }
              checks = []string{}
            }
          }
          return required
        }

        var ReportAuthorizationConflict = func(object KubeObject, steps string) {
          if required := requiredChecks(steps); required contains "basic_auth" and required contains "jwt" {
            problem := "Basic authentication and JWT both read the Authorization header, so no request can pass both."
            advice := " Remove one, or set both in one place with satisfy: any."
            recordEvent(object, "AuthenticationConflict", problem + advice)
          }
        }
      %%}
