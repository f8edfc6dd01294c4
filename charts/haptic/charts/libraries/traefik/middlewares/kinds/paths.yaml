# Translates the Middlewares that rewrite the path or redirect the request.
templateSnippets:
  util-traefik-paths:
    template: |
      {%- import "util-expressions" for ExpressionError, ToPCRE -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-traefik-middleware" for Invalid, Middleware, Unsupported -%}
      {%%
        // HAProxy reports nine groups, and middleware-paths.lua needs one for itself.
        const maxGroups = 8

        // Returns the pattern without the names of its groups, and each group's number by its name and as text.
        var numberGroups = func(pattern string) (string, map[string]int) {
          const literal = `\\Q.*?(?:\\E|$)|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]`
          numbers, count := map[string]int{"0": 0}, 0
          plain := regexp(literal + `|\(\?P?<\w+>|\(\??`).ReplaceAllFunc(pattern, func(token string) string {
            if not hasPrefix(token, "(") or token == "(?" {
              return token
            }
            count++
            numbers[tostring(count)] = count
            if token != "(" {
              numbers[token[index(token, "<") + 1:len(token) - 1]] = count
            }
            if count > maxGroups {
              return "(?:"
            }
            return "("
          })
          return plain, numbers
        }

        // Returns the pattern and the replacement for a step. As in Go, an unknown group such as $1x is empty.
        var readSubstitution = func(middleware Middleware, regex string, replacement string) (string, string) {
          written := strip(regex)
          if problem := regex_error(written); problem != "" {
            Invalid(middleware, "regex", "is invalid: " + abbreviate(problem, 200))
          } else if problem := ExpressionError(written); problem != "" {
            Unsupported(middleware, "regex", "is not supported: " + problem)
          } else if written == "" {
            Unsupported(middleware, "regex", "is required")
          }
          pattern, numbers := numberGroups(written)
          toNumber := func(token string) string {
            name := trim(token, "${}")
            if name == "" {
              return "${}"
            } else if numbers not contains name {
              return ""
            } else if numbers[name] > maxGroups {
              Unsupported(middleware, "replacement", "can use only the first eight groups. Write the others as (?:...)")
            }
            return "${" + numbers[name] + "}"
          }
          return ToPCRE(pattern), regexp(`\$(\$|\w+|\{\w+\})?`).ReplaceAllFunc(strip(replacement), toNumber)
        }

        // A prefix is written decoded.
        var encodePrefix = func(prefix string) string {
          return strip(prefix) | replace("%", "%25") | replace(" ", "%20") | replace("\t", "%09")
        }

        var ReadRewrite = func(middleware Middleware, settings any) {
          switch middleware.kind {
          case "addPrefix":
            if not settings.prefix {
              Invalid(middleware, "prefix", "is required")
            }
            middleware.steps = Filter("add_prefix", encodePrefix(settings.prefix))
          case "stripPrefix":
            prefixes := toSlice(settings.prefixes) | map(each => encodePrefix(each))
            middleware.steps = Filter("strip_prefix", join(prefixes, " "), settings.forceSlash)
          case "stripPrefixRegex":
            patterns := []any{}
            for regex in toSlice(settings.regex) {
              pattern, _ := readSubstitution(middleware, regex, "")
              patterns = append(patterns, pattern)
            }
            middleware.steps = Filter("strip_pattern", patterns...)
          case "replacePath":
            middleware.steps = Filter("replace_path", "", settings.path)
          case "replacePathRegex":
            pattern, replacement := readSubstitution(middleware, settings.regex, settings.replacement)
            middleware.steps = Filter("replace_path", pattern, replacement)
          }
        }

        var ReadRedirect = func(middleware Middleware, settings any) {
          if middleware.kind == "redirectRegex" {
            pattern, replacement := readSubstitution(middleware, settings.regex, settings.replacement)
            middleware.steps = Filter("pattern_redirect", pattern, replacement, settings.permanent)
            return
          }
          if not regex_search(settings.scheme, `^[a-zA-Z][-+.a-zA-Z\d]*$`) {
            Invalid(middleware, "scheme", "must be a scheme, such as https")
          } else if not regex_search(settings.port, `^\d{0,5}$`) {
            Invalid(middleware, "port", "must be a port number")
          }
          middleware.steps = Filter("scheme_redirect", toLower(settings.scheme), settings.port, settings.permanent)
        }
      %%}
