templateSnippets:
  util-traefik-paths:
    template: |
      {%- import "util-expressions" for ExpressionError, ToPCRE -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-traefik-middleware" -%}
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
        var readSubstitution = func(m Middleware, settings any) (string, string) {
          written := strip(tostring(settings.regex))
          if problem := regex_error(written); problem != "" {
            Invalid(m, "regex", "is invalid: " + abbreviate(problem, 200))
          } else if problem := ExpressionError(written); problem != "" {
            Unsupported(m, "regex", "is not supported: " + problem)
          } else if written == "" {
            Unsupported(m, "regex", "is required")
          }
          pattern, numbers := numberGroups(written)
          toNumber := func(token string) string {
            name := trim(token, "${}")
            if name == "" {
              return "${}"
            } else if numbers not contains name {
              return ""
            } else if numbers[name] > maxGroups {
              Unsupported(m, "replacement", "can use only the first eight groups. Write the others as (?:...)")
            }
            return "${" + numbers[name] + "}"
          }
          replacement := strip(tostring(settings.replacement))
          return ToPCRE(pattern), regexp(`\$(\$|\w+|\{\w+\})?`).ReplaceAllFunc(replacement, toNumber)
        }

        // A prefix is written decoded.
        var encodePrefix = func(prefix any) string {
          return strip(tostring(prefix)) | replace("%", "%25") | replace(" ", "%20") | replace("\t", "%09")
        }

        var ReadRewrite = func(m Middleware, settings any) {
          switch m.kind {
          case "addPrefix":
            if not settings.prefix {
              Invalid(m, "prefix", "is required")
            }
            m.steps = Filter("add_prefix", encodePrefix(settings.prefix))
          case "stripPrefix":
            prefixes := toSlice(settings.prefixes) | map(each => encodePrefix(each))
            m.steps = Filter("strip_prefix", join(prefixes, " "), settings.forceSlash)
          case "stripPrefixRegex":
            patterns := []any{}
            for regex in toSlice(settings.regex) {
              pattern, _ := readSubstitution(m, map[string]any{"regex": regex})
              patterns = append(patterns, pattern)
            }
            m.steps = Filter("strip_pattern", patterns...)
          case "replacePath":
            m.steps = Filter("replace_path", "", settings.path)
          case "replacePathRegex":
            pattern, replacement := readSubstitution(m, settings)
            m.steps = Filter("replace_path", pattern, replacement)
          }
        }

        var ReadRedirect = func(m Middleware, settings any) {
          if m.kind == "redirectRegex" {
            pattern, replacement := readSubstitution(m, settings)
            m.steps = Filter("pattern_redirect", pattern, replacement, settings.permanent)
            return
          }
          if not regex_search(tostring(settings.scheme), `^[a-zA-Z][-+.a-zA-Z\d]*$`) {
            Invalid(m, "scheme", "must be a scheme, such as https")
          } else if not regex_search(tostring(settings.port), `^\d{0,5}$`) {
            Invalid(m, "port", "must be a port number")
          }
          m.steps = Filter("scheme_redirect", toLower(tostring(settings.scheme)), settings.port, settings.permanent)
        }
      %%}
