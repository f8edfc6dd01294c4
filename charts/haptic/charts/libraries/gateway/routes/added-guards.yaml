# While an edit waits for policies, the earlier rule stays in use. Guards that the edit adds apply to it at once.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-added-guards:
    template: |
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-filters" for ReadSteps, Step, StepDefinition -%}
      {%%
        // The steps that are guards, or that guards depend on.
        var GuardSteps = func(draft RouteDraft) []Step {
          return ReadSteps(draft.FirstSteps + draft.Steps + draft.FilterGuards) | filter(func(step Step) bool {
            return StepDefinition(step.Name).guard == true or StepDefinition(step.Name).affectsGuards == true
          })
        }

        // The route flags that configure the WAF.
        var WAFFlags = func(draft RouteDraft) []string {
          return draft.Flags | filter(flag => hasPrefix(flag, "waf"))
        }

        // The `earlier` draft, with the guards and the WAF of the `current` one too.
        var WithAddedGuards = func(earlier RouteDraft, current RouteDraft) RouteDraft {
          known := GuardSteps(earlier) | map(step => step.Text)
          if guards := GuardSteps(current); guards | reject(step => known contains step.Text) {
            // Checks can be alternatives, so all are repeated. A repeated limit would count twice.
            guards = guards | reject(step => known contains step.Text and StepDefinition(step.Name).limit == true)
            earlier.Steps = join(guards | map(step => step.Text), "") + earlier.Steps
          }
          if added := WAFFlags(current); added and not WAFFlags(earlier) {
            earlier.Flags = append(append([]string{}, earlier.Flags...), added...)
          } else if added and join(added, ",") != join(WAFFlags(earlier), ",") {
            // A route has one WAF.
            earlier.Closed = true
          }
          return earlier
        }
      %%}
