# The controller keeps a policy on the targets that it has left, until it knows that no deleted route still needs it.
# It lists them in spec.targetRefs, after the policy's own.
templateSnippets:
  util-kept-policies:
    template: |
      {%- import "util-names" for AgeRank -%}
      {%%
        const marker = "haproxy-haptic.org/kept"

        var IsDeletedPolicy = func(policy any) bool {
          return policy[marker].deleted == true
        }

        var OwnTargets = func(policy any) []any {
          refs := toSlice(policy.spec.targetRefs)
          return refs[:toint(fallback(policy[marker].ownTargets, len(refs)))]
        }

        // On a target that it has left, a policy ranks after all others.
        var KeptRank = func(policy any) string {
          return "kept " + AgeRank(policy)
        }
      %%}
