# A route under construction. Hooks see it as a RouteView, whose keys are the fields' names in lower camel case, except
# that Steps is `policy`.
templateSnippets:
  util-route-draft:
    template: |
      {%- import "util-route-records" for RouteView -%}
      {%%
        type RouteDraft struct {
          // These become the fields of a Route.
          ID, Backend, Steps string
          Flags []string
          // A guard cannot be enforced, so the route answers 503.
          Closed bool

          // What an Ingress route matches. Match is exact, prefix, string-prefix, regex or default.
          Host, HostPattern, Path, Match string
          // An expression competes with prefixes as if it had this length. With 0, it wins over all.
          Length int
          // A path that matches more than its segments still competes for them by age.
          PrefixClaim string

          // A Gateway API rule runs FirstSteps, its CORS filter, Steps, FilterGuards, its other filters and LastSteps.
          // A hook whose Steps could answer a request moves FilterGuards before that point.
          FirstSteps, FilterGuards, LastSteps string
          // Further exact paths, which the steps answer themselves.
          Documents []string
          // For the gateway-rule-backend-* snippets.
          BackendSettings map[string]any
          // The HAProxyRoutePolicy that the rule names. The rule stays invalid until a hook has found it.
          PolicyName string
          // Why the rule is invalid, and the Problem of a reference that it needs.
          Invalid string
          Unresolved any
          // The rule serves ACME challenges.
          IsChallenge bool
        }

        // Reads the route as the hooks have left it.
        var ReadView = func(view RouteView) RouteDraft {
          return RouteDraft{
            ID: view.id, Backend: view.backend, Steps: view.policy, Flags: toStringSlice(view.flags),
            Closed: not not view.closed,
            Host: view.host, HostPattern: view.hostPattern, Path: view.path, Match: view.match,
            Length: toint(view.length), PrefixClaim: view.prefixClaim,
            FirstSteps: view.firstSteps, FilterGuards: view.filterGuards, LastSteps: view.lastSteps,
            Documents: toStringSlice(view.documents), BackendSettings: view.backendSettings,
            PolicyName: view.policyName, Invalid: view.invalid, Unresolved: view.unresolved,
            IsChallenge: view.isChallenge,
          }
        }

        // Writes the fields of a Gateway API rule.
        var WriteRuleView = func(view RouteView, draft RouteDraft) {
          view.id, view.policy = draft.ID, draft.Steps
          view.flags, view.closed = draft.Flags, draft.Closed
          view.firstSteps, view.filterGuards, view.lastSteps = draft.FirstSteps, draft.FilterGuards, draft.LastSteps
          view.documents, view.backendSettings = draft.Documents, draft.BackendSettings
          view.policyName, view.isChallenge = draft.PolicyName, draft.IsChallenge
          view.invalid, view.unresolved = draft.Invalid, draft.Unresolved
        }
      %%}
