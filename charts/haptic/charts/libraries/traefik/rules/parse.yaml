# Parses Traefik's rule language into alternatives: lists of matchers that must all hold.
# `Host(a) && (Path(b) || Path(c))` has the alternatives [Host(a), Path(b)] and [Host(a), Path(c)].
templateSnippets:
  util-traefik-parser:
    template: |
      {%%
        // Name is in lower case.
        type Matcher struct { Name string; Arguments []string; IsNegated bool }

        const MaxRuleBytes, MaxAlternatives = 16384, 256
        const maxDepth, maxMatchers = 20, 64
        const quotedText = "`[^`]*`" + `|"(?:[^"\\]|\\["\\])*"`

        // The first Problem ends the parsing.
        type parserState struct { Tokens []string; Position, Depth int; IsVersion2 bool; Problem string }

        // The next token, or "" at the end.
        var peek = func(parser *parserState) string {
          if parser.Problem != "" or parser.Position == len(parser.Tokens) {
            return ""
          }
          return parser.Tokens[parser.Position]
        }

        // Consumes the next token if it is this one.
        var accept = func(parser *parserState, token string) bool {
          if peek(parser) != token {
            return false
          }
          parser.Position++
          return true
        }

        var reportExpected = func(parser *parserState, expected string) {
          if found := peek(parser); found != "" {
            parser.Problem = sprintf("expected %s as token %d, but found %q", expected, parser.Position + 1, found[:1])
          } else if parser.Problem == "" {
            parser.Problem = "expected " + expected + " at the end"
          }
        }

        // The alternatives of `left && right`, or else of `left || right`.
        var combine = func(parser *parserState, left [][]Matcher, right [][]Matcher, needsBoth bool) [][]Matcher {
          count := len(left) + len(right)
          if needsBoth {
            count = len(left) * len(right)
          }
          if count > MaxAlternatives {
            parser.Problem = sprintf("it expands to more than %d alternatives", MaxAlternatives)
            return nil
          } else if not needsBoth {
            return append(left, right...)
          }
          product := [][]Matcher{}
          for first in left {
            for second in right {
              if len(first) + len(second) > maxMatchers {
                parser.Problem = sprintf("it joins more than %d matchers with &&", maxMatchers)
                return nil
              }
              product = append(product, append(append([]Matcher{}, first...), second...))
            }
          }
          return product
        }

        // Reads quoted texts up to the closing parenthesis.
        var parseArguments = func(parser *parserState) []string {
          values := []string{}
          for parser.Problem == "" and not accept(parser, ")") {
            token := peek(parser)
            if len(token) < 2 or token[:1] != "`" and token[:1] != `"` {
              reportExpected(parser, "text in backticks")
              break
            }
            parser.Position++
            text := token[1:len(token) - 1]
            if token[:1] == `"` {
              text = regexp(`\\(.)`).ReplaceAll(text, "${1}")
            }
            values = append(values, text)
            if not accept(parser, ",") and peek(parser) != ")" {
              reportExpected(parser, ")")
            }
          }
          return values
        }

        // Version 2 writes a pattern as literal text with placeholders: {NAME} or {NAME:PATTERN}.
        var expandPlaceholders = func(text string, segment string) string {
          return regexp(`\{(?:[^{}]|\{[^{}]*\})*\}|[^{]+`).ReplaceAllFunc(text, func(part string) string {
            if part[:1] != "{" {
              return sanitize_regex(part)
            } else if colon := index(part, ":"); colon > 0 {
              return "(?:" + part[colon + 1:len(part) - 1] + ")"
            }
            return segment
          })
        }

        // Returns the name and the arguments of the same matcher in version 3.
        var fromVersion2 = func(name string, value string) (string, []string) {
          switch {
          case name == "hostheader":
            return "host", []string{value}
          case name == "query":
            return name, splitN(value, "=", 2)
          case name == "hostregexp":
            return name, []string{"(?i)^" + expandPlaceholders(value, "[^.]+") + "$"}
          case name == "path" and value contains "{":
            return "pathregexp", []string{"^" + expandPlaceholders(value, "[^/]+") + "$"}
          case name == "pathprefix" and value contains "{":
            return "pathregexp", []string{"^" + expandPlaceholders(value, "[^/]+")}
          }
          return name, []string{value}
        }

        var parseMatcher = func(parser *parserState, isNegated bool) [][]Matcher {
          name := toLower(peek(parser))
          if name < "a" or name[:1] > "z" {
            reportExpected(parser, "a matcher such as Host")
            return nil
          }
          parser.Position++
          if not accept(parser, "(") {
            reportExpected(parser, "(")
          }
          values := parseArguments(parser)
          // Since Traefik 3.7.7, this stands for any host.
          if not parser.IsVersion2 and name == "host" and join(values, ",") == "*" {
            return [][]Matcher{{{"pathprefix", []string{"/"}, isNegated}}}
          } else if not parser.IsVersion2 or not values {
            return [][]Matcher{{{name, values, isNegated}}}
          } else if hasPrefix(name, "headers") {
            return [][]Matcher{{{replace(name, "headers", "header"), values, isNegated}}}
          }
          // In version 2, one of several values suffices. Only Query needs them all.
          var alternatives [][]Matcher
          for i, value := range values {
            translated, arguments := fromVersion2(name, value)
            needsBoth := i > 0 and isNegated != (name == "query")
            matcher := Matcher{translated, arguments, isNegated}
            alternatives = combine(parser, alternatives, [][]Matcher{{matcher}}, needsBoth)
          }
          return alternatives
        }

        // Returns the alternatives, or why the rule cannot be read.
        var ParseRule = func(rule string, isVersion2 bool) ([][]Matcher, string) {
          if len(rule) > MaxRuleBytes {
            return nil, sprintf("it is longer than %d bytes", MaxRuleBytes)
          }
          tokens := regexp(quotedText + `|\w+|&&|\|\||\S`).FindAll(rule, -1)
          parser := &parserState{Tokens: tokens, IsVersion2: isVersion2}

          // A negation is passed down to the matchers, and swaps && and || on its way.
          var parseOr func(bool) [][]Matcher
          parseOperand := func(isNegated bool) [][]Matcher {
            for accept(parser, "!") {
              isNegated = not isNegated
            }
            if not accept(parser, "(") {
              return parseMatcher(parser, isNegated)
            } else if parser.Depth == maxDepth {
              parser.Problem = sprintf("it has more than %d levels of parentheses", maxDepth)
              return nil
            }
            parser.Depth++
            inner := parseOr(isNegated)
            parser.Depth--
            if not accept(parser, ")") {
              reportExpected(parser, ")")
            }
            return inner
          }
          parseAnd := func(isNegated bool) [][]Matcher {
            result := parseOperand(isNegated)
            for accept(parser, "&&") {
              result = combine(parser, result, parseOperand(isNegated), not isNegated)
            }
            return result
          }
          parseOr = func(isNegated bool) [][]Matcher {
            result := parseAnd(isNegated)
            for accept(parser, "||") {
              result = combine(parser, result, parseAnd(isNegated), isNegated)
            }
            return result
          }

          alternatives := parseOr(false)
          if peek(parser) != "" {
            reportExpected(parser, "&& or ||")
          }
          return alternatives, parser.Problem
        }

        var IsHostName = func(name string) bool {
          domain := trimPrefix(name, "*.")
          return domain != "" and len(name) <= 253 and trimLeft(domain, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == ""
        }

        // The distinct arguments of the Host and HostSNI matchers of rules that are not parsed, or false if there are
        // more than `limit`. The text may have megabytes, for which a regular expression or a callback would exceed the
        // work budget.
        var HostArguments = func(rules string, limit int) ([]string, bool) {
          text := toLower(rules) | replace(" ", "") | replace("\t", "") | replace("\r", "") | replace("\n", "")
          calls := split(text | replace("hostsni(", "host(") | replace("hostheader(", "host("), "host(")[1:]
          if len(calls) > limit {
            return nil, false
          }
          arguments := ""
          for call in calls {
            arguments += call[:indexAny(call + ")", "()&|")] + ","
          }
          for separator in []string{"`,`", "`", `"`, "'", ":", "/", ".,"} {
            arguments = replace(arguments, separator, ",")
          }
          names, isKnown := []string{}, map[string]bool{"": true}
          for name in split(arguments, ",") {
            if isKnown[name] {
              continue
            } else if len(names) == limit {
              return nil, false
            }
            names = append(names, name)
            isKnown[name] = true
          }
          return names, true
        }

        // The host names in rules that cannot be parsed.
        var GuessHosts = func(rules string) []string {
          names, _ := HostArguments(rules, len(rules))
          return names | filter(name => IsHostName(name))
        }
      %%}
