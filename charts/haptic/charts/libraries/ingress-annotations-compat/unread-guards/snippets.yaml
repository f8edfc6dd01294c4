# Tells whether a snippet annotation keeps clients out, without the library that could translate it. Headers, rewrites,
# redirects and rate limits do not.
templateSnippets:
  util-refusing-snippets:
    template: |
      {%%
        const errorStatus = `[45]\d\d\b`

        // Each matches the start of a directive, whose words are unquoted and separated by one space.
        var refusingDirectives = []string{
          `(allow|deny|limit_except|include|modsecurity_rules\w*) `,
          `(auth_(request|basic|jwt|digest|ldap)|modsecurity|ssl_verify_client|ssl_reject_handshake) `,
          `(access|rewrite|server_rewrite|content)_by_lua`,
          `return ` + errorStatus,
          `internal$`,
        }
        const harmlessDirective = `^(allow all|\w+ off|ssl_verify_client optional\w*)$`

        // Each matches what follows http-request or a similar keyword.
        var refusingActions = []string{
          `(deny|reject|tarpit|silent-drop|auth|close)(\s|#|$)`,
          `return\s[^#\n]*\bstatus\s+["']?` + errorStatus,
          `lua\.`,
        }

        var nginxDirectives = func(text string) []string {
          const quoted, comment = `"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'`, `#[^\n]*`
          const punctuation, word = `[;{}]`, `(?:\\.|\$\{|[^\s;{])+`
          directives, words := []string{}, []string{}
          tokens := regexp("(?s)" + join([]string{quoted, comment, punctuation, word}, "|")).FindAll(text + "\n;", -1)
          for token in tokens | reject(each => hasPrefix(each, "#")) {
            if token == ";" or token == "{" or token == "}" {
              directives, words = append(directives, join(words, " ")), []string{}
            } else {
              words = append(words, trim(token, `"'`))
            }
          }
          return directives
        }

        // `syntax` is nginx or haproxy.
        var CanRefuse = func(syntax string, text string) bool {
          if syntax == "haproxy" {
            const ruleSet = `(?m)^\s*(http-(request|response)|tcp-(request|response)\s+\w+)\s+`
            return regex_search(text, ruleSet + "(" + join(refusingActions, "|") + ")")
          }
          refusing := "^(" + join(refusingDirectives, "|") + ")"
          found := nginxDirectives(text) | filter(each => regex_search(each, refusing))
          return len(found | reject(each => regex_search(each, harmlessDirective))) > 0
        }
      %%}
