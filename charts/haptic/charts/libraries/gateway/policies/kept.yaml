# The controller keeps a policy on the targets that it has left, until it knows that no deleted route still needs it.
# It lists them in spec.targetRefs, after the policy's own.
templateSnippets:
  util-kept-policies:
    template: |
      {%- import "util-names" for AgeRank -%}
      {%- import "util-object-records" for KubeObject -%}
      {%%
        const marker = "haproxy-haptic.org/kept"

        // Whether the policy exists only because the controller keeps it.
        var IsDeletedPolicy = func(policy KubeObject) bool {
          return policy[marker].deleted == true
        }

        // The targets that the policy itself names.
        var OwnTargets = func(policy KubeObject) []any {
          refs := toSlice(dig(policy, "spec", "targetRefs"))
          return refs[:toint(fallback(policy[marker].ownTargets, len(refs)))]
        }

        // On a target that it has left, a policy ranks after all others.
        var KeptRank = func(policy KubeObject) string {
          return "kept " + AgeRank(policy)
        }
      %%}
