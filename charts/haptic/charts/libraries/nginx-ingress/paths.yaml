# Matches and rewrites paths like the locations that ingress-nginx generates.
templateSnippets:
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

  # One rewrite-target or use-regex makes all paths of the host expressions that ignore case, except Exact ones.
  # Inherits: routeContext
  annotation-match-100-nginx:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-nginx-groups" for NumberGroups -%}
      {%%-
        s, route, options := routeContext.settings, routeContext.route, routeContext.options
        if route.match != "prefix" or route.path == "/" or not (options.usesExpressions or s["use-regex"]) {
          return
        }
        isLiteral := indexAny(route.path, `()[]{}*+?|^$\`) < 0
        if not isLiteral {
          pattern, _ := NumberGroups(trimPrefix(route.path, "^"))
          route.pattern = "(?i)" + pattern
          return
        }
        // A path that needs normalizing stays a prefix, and so does one whose path-type is set.
        if not regex_search(route.path, `^(/\.?[-\w~@:=,][-.\w~@:=,]*)+/?$`) or s["path-type"] {
          return
        }
        route.prefixClaim, route.pattern = route.path, "(?i)" + sanitize_regex(route.path)
        if routeContext.path.pathType == "Prefix" and not s["use-regex"] and not s["rewrite-target"] {
          route.pattern = trimSuffix(route.pattern, "/") + "(?:/|$)"
        }
      -%%}

  # An ImplementationSpecific path is a string prefix: /admin also matches /admin.php.
  # Inherits: options, path, route
  ingress-claim-600-nginx-string-prefix:
    template: |
      {%%-
        isDefault := route.match == "prefix" and not options.annotations.settings["path-type"]
        if options.isNginx and isDefault and path.pathType != "Prefix" and not hasSuffix(route.path, "/") {
          route["match"], route["prefixClaim"] = "string-prefix", route.path
        }
      -%%}

  # ingress-nginx sorts paths of one length in descending byte order.
  # Inherits: options, path, route
  ingress-claim-610-nginx-ties:
    template: |
      {%%-
        if options.isNginx {
          route["tieBreak"] = path.path
        }
      -%%}

  global-settings-420-nginx-paths:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-paths.lua", render "nginx-paths.lua") -}}

  frontend-matchers-advanced-890-nginx-decoded-path:
    template: |
      {# Only an encoded ASCII character can change the route. #}
          {% isEncoded := "{ var(txn.ambiguous_path) -m found } { var(txn.path) -m reg '%(?!20)[2-7]' }" %}
          http-request lua.nginx_route_decoded if {{ isEncoded }} !{ var(txn.matcher) -m found }

  # Inherits: a, path, route, s
  annotation-policy-710-nginx-rewrite:
    template: |
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%- import "util-route-paths" for GroupsStep, Redirect, RedirectStep, Rewrite, RewriteStep -%}
      {%%-
        target := tostring(s["rewrite-target"])
        if target == "" or target == tostring(path.path) or route.programRewritesTarget {
          return
        }
        _, numbers := NumberGroups(tostring(path.path))
        target = NumberVariables(target, numbers)
        isValid := IsTemplate(target)
        if not isValid and path.isImplicit {
          // The named groups are those of the Ingress's own paths, which report any problem.
          return
        } else if not isValid {
          problem := "the value is invalid. Use text with supported variables and the first nine groups of the path"
          Report(a, a.sources["rewrite-target"], "InvalidAnnotationValue", problem, false)
        } else if regex_search(target, `^(https?|\$scheme)://`) {
          if target not contains "?" {
            target += "$is_args$args"
          } else if not hasSuffix(target, "?") {
            target += "$appended_args"
          }
          if numbers {
            show GroupsStep(route.pattern)
          }
          show RedirectStep(Redirect{Status: 302, Location: trimSuffix(target, "?")})
        } else {
          show RewriteStep(Rewrite{Pattern: "^(?:" + tostring(route.pattern) + ")", Target: target})
        }
      -%%}
