# The setting auth-path-as-sent. If the path that a client sent differs from the one that is routed, the auth service is
# asked about both. This setting skips the second call, so only the owner of the auth service may set it.
templateSnippets:
  util-setting-authority:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%%
        // Whoever has the higher number may overrule the others.
        const routeOwner, hostOwner, operator = 0, 1, 2

        // Who has chosen a setting. A value that a hook has set or changed counts as the operator's.
        var AuthorityOf = func(annotations Annotations, setting string) int {
          origin := annotations.sources[setting]
          if origin.setting != setting or origin.layer == "extraContext.routeDefaults" {
            return operator
          }
          text := origin.text
          for from, to := range origin.replace {
            text = replace(text, from, to)
          }
          if written, _ := ParseValue(origin, text); written != annotations.settings[setting] {
            return operator
          }
          if origin.layer {
            return hostOwner
          }
          return routeOwner
        }
      %%}

  util-auth-paths:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-route-filters" for Filter, ReadSteps, StepDefinition -%}
      {%- import "util-setting-authority" for AuthorityOf -%}
      {%%
        // Makes the auth services of a chain skip the call about the routed path.
        var WithPathAsSent = func(chain string) string {
          steps := ""
          for step in ReadSteps(chain) {
            if StepDefinition(step.Name).callsService {
              steps += Filter("path_as_sent")
            }
            steps += step.Text
          }
          return steps
        }

        // Nobody may loosen an auth service that was chosen above them.
        var MaySkipRoutedPath = func(annotations Annotations) bool {
          guard := "auth-url"
          if annotations.settings["oauth"] {
            guard = "oauth"
          }
          return AuthorityOf(annotations, "auth-path-as-sent") >= AuthorityOf(annotations, guard)
        }
      %%}
