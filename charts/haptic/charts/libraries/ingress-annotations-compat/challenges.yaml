# No annotation, host default or cluster default applies to the path of an ACME challenge. A guard would keep the
# certificate authority out, and a rewrite or an expression would open other paths without their guards.
templateSnippets:
  util-annotation-challenges:
    template: |
      {%- import "util-acme" for AcmeChallengePath -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-ingress-records" for IngressPath -%}
      {%%
        // Returns a copy for a challenge. A solver keeps its own address lists, which can only be meant for the CA.
        var ChallengeContext = func(annotations Annotations, isSolver bool) Annotations {
          kept := map[string]any{}
          for setting, value := range annotations.settings {
            isOwnList := hasSuffix(setting, "list-source-range") and not annotations.sources[setting].layer
            if isSolver and isOwnList or setting == "canary" {
              kept[setting] = value
            }
          }
          hasInvalidList := annotations.reported | filter(setting => hasSuffix(setting, "list-source-range"))
          isClosed := isSolver and annotations.closed and hasInvalidList
          unread := toSlice(annotations.unreadGuards)
          unread = unread | filter(guard => isSolver and hasSuffix(guard.kind, "list") and not guard.source)
          return merge(annotations, Annotations{settings: kept, closed: isClosed, unreadGuards: unread})
        }

        // An Ingress path for the whole folder of challenges keeps its annotations, but needs no credentials.
        var ServesOnlyChallenges = func(path IngressPath, s any) bool {
          text := tostring(path.path)
          isLiteral := hasPrefix(text, AcmeChallengePath) and regex_search(text, `^[-./\w]+$`)
          rewrites := keys(s) | filter(setting => s[setting] and regex_search(setting, `rewrite|snippet`))
          isExpression := s["path-type"] == "regex" and path.pathType != "Prefix"
          return isLiteral and not rewrites and not isExpression
        }
      %%}

  # Reduces options.annotations to those that apply to a challenge.
  # Inherits: ingress, options
  ingress-challenge-500-annotations:
    template: |
      {%- import "util-acme" for IsSolverIngress -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%%-
        options.annotations = nil
        if options.ownAnnotations {
          annotations := ChallengeContext(options.ownAnnotations, IsSolverIngress(ingress))
          if annotations.settings or annotations.closed or annotations.unreadGuards {
            options.annotations = annotations
          }
        }
      -%%}
