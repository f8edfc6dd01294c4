# Turns each alternative of a rule into a host, a path and further conditions. lua/traefik-match.lua evaluates those.
templateSnippets:
  util-traefik-matches:
    template: |
      {%- import "util-expressions" for ExpressionError, LiteralStart, ToPCRE -%}
      {%- import "util-names" for IsCIDR, IsPath, NormalizePath -%}
      {%- import "util-route-filters" for Filter, IsHeaderValue -%}
      {%- import "util-traefik-parser" for IsHostName, Matcher, ParseRule -%}
      {%%
        type RuleMatch struct {
          // A name, *.DOMAIN, or "" for any host.
          Host string
          // PathType is exact, prefix or regex. A prefix compares characters, and an expression is from PathExpression.
          PathType, Path string
          // Encoded steps.
          Conditions string
          // An expression among the conditions that the host must match.
          HostPattern string
        }

        // Traefik finds an expression anywhere in the path, and HAPTIC at its start.
        var PathExpression = func(pattern string) string {
          if hasPrefix(pattern, "^") and (pattern not contains "|" or LiteralStart(pattern) != "/") {
            return pattern
          } else if lastIndex(pattern, `\Q`) > lastIndex(pattern, `\E`) {
            pattern += `\E`
          }
          return ".*?(?:" + pattern + ")"
        }

        // The PCRE expression for a path of any type.
        var PathPattern = func(pathType string, path string) string {
          switch pathType {
          case "exact":
            return sanitize_regex(path) + "$"
          case "prefix":
            return sanitize_regex(path)
          }
          return ToPCRE(path)
        }

        // **.DOMAIN stands for its names at any depth. No map has a key for those, so it is a condition.
        var isDeepWildcard = func(host string) bool {
          return hasPrefix(host, "**.") and IsHostName(host[1:])
        }

        // Returns the condition for a name or a wildcard, and its expression.
        var HostCondition = func(host string) (string, string) {
          pattern := "^" + sanitize_regex(host) + "$"
          if hasPrefix(host, "*.") {
            pattern = "^[^.]+" + sanitize_regex(host[1:]) + "$"
          } else if isDeepWildcard(host) {
            pattern = "^.+" + sanitize_regex(host[2:]) + "$"
          }
          return Filter("if_host", pattern), pattern
        }

        // Why the matcher is invalid, or "".
        var matcherProblem = func(matcher Matcher) string {
          name, count := matcher.Name, len(matcher.Arguments)
          const ofVersion2 = ". That is Traefik 2's form, which needs syntax: v2"
          expected := 1
          switch name {
          case "host", "hostregexp", "path", "pathprefix", "pathregexp", "method", "clientip":
          case "header", "headerregexp":
            expected = 2
          case "query", "queryregexp":
            expected = max(1, min(count, 2))
          case "headers", "headersregexp", "hostheader":
            return "the matcher " + toJSON(name) + " does not exist" + ofVersion2
          default:
            return "the matcher " + toJSON(abbreviate(name, 40)) + " does not exist"
          }
          if expected == 1 and count > 1 and name != "pathregexp" {
            return sprintf("the matcher %s has %d arguments instead of 1", name, count) + ofVersion2
          } else if count != expected {
            return sprintf("the matcher %s has %d arguments instead of %d", name, count, expected)
          }
          last := matcher.Arguments[count - 1]
          switch {
          case matcher.Arguments contains "" or not IsHeaderValue(join(matcher.Arguments, "")):
            return "an argument of " + name + " is empty or has a control character"
          case hasSuffix(name, "regexp"):
            return ExpressionError(last)
          case hasPrefix(name, "path") and not IsPath(NormalizePath(last)):
            return "a path must start with / and have at most 1024 bytes"
          case name == "clientip" and not IsCIDR(last):
            return "ClientIP needs an address or a CIDR"
          }
          return ""
        }

        // Returns the PathType and Path of a matcher for paths.
        var pathOf = func(matcher Matcher) (string, string) {
          switch matcher.Name {
          case "path":
            return "exact", NormalizePath(matcher.Arguments[0])
          case "pathprefix":
            return "prefix", NormalizePath(matcher.Arguments[0])
          }
          return "regex", PathExpression(matcher.Arguments[0])
        }

        var hostOf = func(matcher Matcher) string {
          return trimSuffix(toLower(matcher.Arguments[0]), ".")
        }

        // The matcher as an encoded step, without its negation.
        var conditionOf = func(matcher Matcher) string {
          first := matcher.Arguments[0]
          switch matcher.Name {
          case "host":
            condition, _ := HostCondition(hostOf(matcher))
            return condition
          case "hostregexp":
            return Filter("if_host", ToPCRE(first))
          case "path", "pathprefix", "pathregexp":
            pathType, path := pathOf(matcher)
            return Filter("if_other_path", PathPattern(pathType, path))
          case "method":
            return Filter("if_method", toUpper(first))
          case "clientip":
            return Filter("if_client", first)
          }
          value := join(matcher.Arguments[1:], "")
          isPattern := hasSuffix(matcher.Name, "regexp") and value != ""
          if isPattern {
            value = ToPCRE(value)
          }
          return Filter("if_any_" + trimSuffix(matcher.Name, "regexp"), first, value, isPattern)
        }

        // The first host and the first path become the keys of the lookup, and all other matchers conditions.
        var matchOf = func(matchers []Matcher) RuleMatch {
          match := RuleMatch{PathType: "prefix", Path: "/"}
          for matcher in matchers {
            hasPath := match.PathType != "prefix" or match.Path != "/"
            switch {
            case matcher.IsNegated:
              description := matcher.Name + " " + abbreviate(matcher.Arguments[0], 60)
              match.Conditions += Filter("if_not", description, trimSuffix(conditionOf(matcher), "!"))
            // Every request has this prefix.
            case matcher.Name == "pathprefix" and matcher.Arguments[0] == "/":
            case matcher.Name == "host" and isDeepWildcard(hostOf(matcher)):
              condition, pattern := HostCondition(hostOf(matcher))
              match.Conditions, match.HostPattern = match.Conditions + condition, pattern
            case matcher.Name == "host" and match.Host == "":
              match.Host = hostOf(matcher)
            case hasPrefix(matcher.Name, "path") and not hasPath:
              match.PathType, match.Path = pathOf(matcher)
            default:
              match.Conditions += conditionOf(matcher)
              if matcher.Name == "hostregexp" {
                match.HostPattern = matcher.Arguments[0]
              }
            }
          }
          return match
        }

        // Returns the rule's matches and its number of matchers, or why it cannot be read.
        // It may have `limit` matchers once it is expanded.
        var ReadMatches = func(rule string, isVersion2 bool, limit int) ([]RuleMatch, int, string) {
          alternatives, problem := ParseRule(rule, isVersion2)
          matchers := alternatives | flat_map(each => each)
          if problem == "" and len(matchers) > limit {
            problem = "the object's rules have too many matchers, so some must move to another object"
          }
          for i := 0; i < len(matchers) and problem == ""; i++ {
            problem = matcherProblem(matchers[i])
          }
          if problem != "" {
            return nil, len(matchers), problem
          }
          return alternatives | map(each => matchOf(each)), len(matchers), ""
        }
      %%}

  global-settings-440-traefik-match:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("traefik-match.lua", render "traefik-match.lua") -}}
