# No annotation, host default or cluster default applies to the path of an ACME challenge. A guard would keep the
# certificate authority out, and a rewrite or an expression would open other paths without their guards.
templateSnippets:
  util-annotation-challenges:
    template: |
      {%- import "util-acme" for AcmeChallengePath -%}
      {%%
        // The context for a challenge. A solver keeps its own address lists, which can only be meant for the authority.
        var ChallengeContext = func(a any, isSolver bool) map[string]any {
          kept := map[string]any{}
          for setting in keys(a.settings) {
            isOwnList := hasSuffix(setting, "list-source-range") and not a.sources[setting].layer
            if isSolver and isOwnList or setting == "canary" {
              kept[setting] = a.settings[setting]
            }
          }
          isBroken := toStringSlice(a.reported) | filter(setting => hasSuffix(setting, "list-source-range"))
          ownLists := toSlice(a.unreadGuards) | filter(each => hasSuffix(each.kind, "list") and not each.source)
          unread := ownLists | filter(each => isSolver)
          isClosed := isSolver and a.closed and isBroken
          return merge(a, map[string]any{"settings": kept, "closed": isClosed, "unreadGuards": unread})
        }

        // An Ingress path for the whole folder of challenges keeps its annotations, but needs no credentials.
        var ServesOnlyChallenges = func(path any, s any) bool {
          text := tostring(path.path)
          isLiteral := hasPrefix(text, AcmeChallengePath) and regex_search(text, `^[-./\w]+$`)
          rewrites := keys(s) | filter(setting => s[setting] and regex_search(setting, `rewrite|snippet`))
          return isLiteral and not rewrites and not (s["path-type"] == "regex" and path.pathType != "Prefix")
        }
      %%}

  # Inherits: ingress, options
  ingress-challenge-500-annotations:
    template: |
      {%- import "util-acme" for IsSolverIngress -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%%-
        options["annotations"] = nil
        if options.ownAnnotations {
          a := ChallengeContext(options.ownAnnotations, IsSolverIngress(ingress))
          if a.settings or a.closed or a.unreadGuards {
            options["annotations"] = a
          }
        }
      -%%}
