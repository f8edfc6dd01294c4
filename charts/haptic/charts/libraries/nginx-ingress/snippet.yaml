templateSnippets:
  util-nginx-snippet:
    template: |
      {%- import "util-annotation-values" for IsTemplate, Unquote -%}
      {%- import "util-names" for IsHeaderName -%}
      {%- import "util-route-filters" for IsHeaderValue, IsModifiableHeader -%}
      {%- import "util-route-headers" for Header, HeaderStep -%}
      {%%
        // The steps for one directive, and whether it could be translated.
        var translate = func(directive string, words []string) (string, bool) {
          steps, valid := "", true
          header := func(operation string, side string, name string, value string) {
            isName := IsHeaderName(name) and not hasPrefix(name, "-") and IsModifiableHeader(name)
            valid = valid and isName and IsHeaderValue(value) and IsTemplate(value)
            steps += HeaderStep(Header{Operation: operation, Side: side, Name: name, Value: value, IsTemplate: true})
          }
          switch {
          case directive == "proxy_set_header" and len(words) == 2:
            // HAProxy handles WebSocket upgrades itself.
            if not regex_search(words[0], `^(?i)(upgrade|connection)$`) {
              header("set", "request", words[0], words[1])
            }
          case directive == "add_header" and (len(words) == 2 or len(words) == 3 and words[2] == "always"):
            header("add", "response", words[0], words[1])
          case directive == "more_set_headers" or directive == "more_clear_headers":
            for word in words {
              parts := append(splitN(word, ":", 2), "")
              header("set", "response", strip(parts[0]), strip(parts[1]))
            }
          default:
            valid = directive == "proxy_http_version" and join(words, " ") == "1.1"
          }
          return steps, valid
        }

        // The steps for NGINX header directives, or else the first directive that cannot be translated.
        var TranslateSnippet = func(text string) (string, string) {
          steps, words := "", []string{}
          for token in regexp(`#.*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|;|[^\s;]+`).FindAll(text, -1) {
            if token == ";" and words {
              more, valid := translate(words[0], words[1:])
              if not valid {
                break
              }
              steps, words = steps + more, []string{}
            } else if token != ";" and not hasPrefix(token, "#") {
              word := Unquote(regexp(`\s*\n\s*`).ReplaceAll(token, " "))
              words = append(words, regexp(`\\(["'\\])`).ReplaceAll(word, "$1"))
            }
          }
          if words {
            return "", toJSON(abbreviate(words[0], 60))
          }
          return steps, ""
        }
      %%}

  annotation-policy-155-nginx-snippet:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-nginx-snippet" for TranslateSnippet -%}
      {%%-
        if s["configuration-snippet"] {
          steps, directive := TranslateSnippet(s["configuration-snippet"])
          if directive != "" {
            advice := "Use only plain header directives and supported variables"
            Invalid(a, "configuration-snippet", "the directive " + directive + " cannot be translated. " + advice)
          }
          show steps
        }
      -%%}
