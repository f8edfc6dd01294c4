# Checks and converts regular expressions. Users write them for RE2, and route-regex.lua runs them with PCRE2.
templateSnippets:
  util-expressions:
    template: |
      {%%
        // Why a pattern cannot be run, or "".
        var ExpressionError = func(pattern string) string {
          if problem := regex_error(pattern); problem != "" {
            return problem
          }
          if len(pattern) > 4096 {
            return "the expression is longer than 4096 bytes"
          }
          // These are valid RE2, but PCRE2 rejects them or reads them differently.
          const literalsAndClasses = `\\Q.*?(\\E|$)|\\[^x]|\[\^?\]?(\[:\^?\w+:\]|\\.|[^\]])*\]`
          const oddRepetition = `[$^][*+?{]|\{,\d+\}|\)\{(\d+,)?\d{3,}`
          const wideCharacterOrBareClass = `\\x\{\w{3,}\}|^\[:\w+:\]|[^\[\]\w^]\[:\w+:\]`
          structure := regexp(literalsAndClasses).ReplaceAll(pattern, "x")
          unsupported := regexp(oddRepetition).Find(structure)
          if unsupported == "" {
            unsupported = regexp(wideCharacterOrBareClass).Find(pattern)
          }
          if unsupported != "" {
            return "the expression contains the unsupported form " + toJSON(unsupported)
          }
          return ""
        }

        // RE2 reads a hyphen after a class, as in [\w-.], literally. PCRE2 needs it escaped.
        var ToPCRE = func(pattern string) string {
          tokens := regexp(`\\Q.*?\\E|\\(?:[wdsWDS]|[pP]\w|[pP]\{\^?\w+\})-|:\]-|\\.`)
          return tokens.ReplaceAllFunc(pattern, func(token string) string {
            if len(token) > 2 and hasSuffix(token, "-") {
              return trimSuffix(token, "-") + `\-`
            }
            return token
          })
        }

        // Whether the pattern has a | outside all groups and classes.
        var hasAlternatives = func(pattern string) bool {
          depth := 0
          for token in regexp(`\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]|[(|)]`).FindAll(pattern, -1) {
            switch {
            case token == "(":
              depth++
            case token == ")":
              depth--
            case token == "|" and depth <= 0:
              return true
            }
          }
          return false
        }

        var findStart = func(pattern string) string {
          parts := regexp(`^(?:\(\?i\))?\^?((?:[-~\w/]|\\[-./~])*)([?*{]?)`).FindSubmatch(pattern)
          text := replace(parts[1], `\`, "")
          if isLastOptional := parts[2] != ""; isLastOptional and text != "" {
            text = text[:len(text) - 1]
          }
          if not hasPrefix(text, "/") or hasAlternatives(pattern) or pattern contains `\Q` {
            return "/"
          }
          return text
        }

        // Each path needs its start several times, which would limit how many an Ingress can have.
        var starts = map[string]string{}

        // The text that every matching path starts with, apart from case.
        var LiteralStart = func(pattern string) string {
          if starts not contains pattern {
            starts[pattern] = findStart(pattern)
          }
          return starts[pattern]
        }
      %%}
