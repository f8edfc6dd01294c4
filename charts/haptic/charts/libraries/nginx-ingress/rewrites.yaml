# Translates rewrite-target, which may use the groups of the path by number or by name.
templateSnippets:
  # Inherits: routeContext, s
  annotation-policy-710-nginx-rewrite:
    template: |
      {%- import "util-nginx-rewrite" for BuildRewrite -%}
      {%%-
        if s["rewrite-target"] {
          show BuildRewrite(routeContext)
        }
      -%%}

  util-nginx-rewrite:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%- import "util-route-paths" for GroupsStep, Redirect, RedirectStep, Rewrite, RewriteStep -%}
      {%%
        // As in NGINX, the request's query follows unless the target ends with "?".
        var withQuery = func(target string) string {
          if target not contains "?" {
            return target + "$is_args$args"
          }
          if hasSuffix(target, "?") {
            return trimSuffix(target, "?")
          }
          return target + "$appended_args"
        }

        // Returns the steps that rewrite the path, or that redirect if the target is a URL.
        var BuildRewrite = func(context RouteContext) string {
          annotations, route, path := context.annotations, context.route, context.path
          target := tostring(context.settings["rewrite-target"])
          if target == path.path or route.programRewritesTarget {
            return ""
          }
          _, namedGroups := NumberGroups(path.path)
          target = NumberVariables(target, namedGroups)
          if not IsTemplate(target) {
            // The named groups are those of the Ingress's own paths, which report any problem.
            if not path.isImplicit {
              problem := "the value is invalid. Use text with supported variables and the first nine groups of the path"
              Report(annotations, annotations.sources["rewrite-target"], "InvalidAnnotationValue", problem, false)
            }
            return ""
          }
          if not regex_search(target, `^(https?|\$scheme)://`) {
            return RewriteStep(Rewrite{Pattern: "^(?:" + route.pattern + ")", Target: target})
          }
          redirect := RedirectStep(Redirect{Status: 302, Location: withQuery(target)})
          if namedGroups {
            return GroupsStep(route.pattern) + redirect
          }
          return redirect
        }
      %%}

  util-nginx-groups:
    template: |
      {%%
        // Returns the pattern with plain groups in place of named ones, and the numbers of those by name.
        var NumberGroups = func(pattern string) (string, map[string]int) {
          numbers, count := map[string]int{}, 0
          tokens := regexp(`\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]|\((?:\?P?<\w+>|\?)?`)
          plain := tokens.ReplaceAllFunc(pattern, func(token string) string {
            if not hasPrefix(token, "(") or token == "(?" {
              return token
            }
            count++
            if token != "(" {
              numbers[token[index(token, "<") + 1:len(token) - 1]] = count
            }
            return "("
          })
          return plain, numbers
        }

        // Replaces $name and ${name} with the number of the group. Only the first nine groups are captured.
        var NumberVariables = func(text string, numbers map[string]int) string {
          return regexp(`\$(\w+|\{\w+\})`).ReplaceAllFunc(text, func(variable string) string {
            if number := numbers[regexp(`\w+`).Find(variable)]; number > 0 and number < 10 {
              return "${" + number + "}"
            }
            return variable
          })
        }
      %%}
