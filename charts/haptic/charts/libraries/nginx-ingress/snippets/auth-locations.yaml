# For auth-request.yaml: finds the auth service and the sign-in page among the locations of a server-snippet.
templateSnippets:
  util-nginx-auth-request:
    template: |
      {%- import "util-annotation-urls" for ParseURL -%}
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-services" for ProxiedService -%}
      {%%
        var ArgumentsOf = func(directive NginxDirective) string {
          return join(directive.args, " ")
        }

        // The directives of this name.
        var Named = func(directives []NginxDirective, name string) []NginxDirective {
          return directives | filter(each => each.name == name)
        }

        // The inverse of parse_nginx. Directives keep their lines, because Events name those.
        var FormatSnippet = func(directives []NginxDirective) string {
          text, line := "", 1
          var write func(block []NginxDirective)
          write = func(block []NginxDirective) {
            for directive in block {
              for ; line < directive.line; line++ {
                text += "\n"
              }
              text += directive.name
              for arg in directive.args {
                text += ` "` + (arg | replace(`\`, `\\`) | replace(`"`, `\"`) | replace("\n", `\n`)) + `"`
              }
              if isNil(directive.block) {
                text += ";"
                continue
              }
              text += "{"
              write(directive.block)
              text += "}"
            }
          }
          write(directives)
          return text
        }

        // Returns the location of the server-snippet for a path and the prefix that it matches, or nil. As in NGINX, an
        // exact match (=) wins, then the longest prefix if it has ^~, then an expression (~), which is not translated.
        var findLocation = func(server []NginxDirective, path string) (NginxDirective, string) {
          var longest NginxDirective
          prefix := ""
          beatsExpressions, mayMatchExpression := false, false
          for location in Named(server, "location") {
            parts := regexp(`^(=|\^~|~\*?|) ?(.*)$`).FindSubmatch(ArgumentsOf(location))
            if not parts {
              continue
            }
            modifier, pattern := parts[1], parts[2]
            if modifier == "=" and pattern == path {
              return location, pattern
            } else if hasPrefix(modifier, "~") {
              isTestable := IsRegex(pattern) and not regex_search(pattern, `\(\?[=!]`)
              mayMatchExpression = mayMatchExpression or not isTestable or regex_search(path, "(?i)" + pattern)
            } else if modifier != "=" and hasPrefix(path, pattern) and len(pattern) > len(prefix) {
              longest, prefix = location, pattern
              beatsExpressions = modifier == "^~"
            }
          }
          if mayMatchExpression and not beatsExpressions {
            return nil, ""
          }
          return longest, prefix
        }

        // `Location` is the one that gets the auth request, and `Snippet` has its other directives.
        type AuthService struct { URL, Snippet string; Location NginxDirective }

        // The URL is "" if the path does not lead to a Service that the namespace may use.
        var FindAuthService = func(server []NginxDirective, path string, namespace string) AuthService {
          location, prefix := findLocation(server, path)
          block := location.block
          passes := Named(block, "proxy_pass")
          if len(passes) != 1 or not regex_search(path, `^/[-.~\w/]*$`) {
            return AuthService{}
          }
          target := ArgumentsOf(passes[0])
          service := ProxiedService(target, namespace)
          if not service.IsAllowed {
            return AuthService{}
          }
          url := ParseURL(target)
          if url.Path != "" {
            path = url.Path + path[len(prefix):]
          }
          // These concern the responses to clients, or a further auth request.
          unrelated := []string{"proxy_pass", "add_header", "auth_request", "auth_request_set"}
          directives := block | reject(each => unrelated contains each.name)
          if not Named(block, "proxy_set_header") {
            directives = append(Named(server, "proxy_set_header"), directives...)
          }
          headers := Named(directives, "proxy_set_header") | map(each => toLower(ArgumentsOf(each)))
          if not (headers | filter(header => hasPrefix(header, "host "))) {
            host := NginxDirective{name: "proxy_set_header", args: []string{"Host", url.Authority}}
            directives = append(directives, host)
          }
          authority := join([]string{service.Name, service.Namespace, "svc:" + url.Port}, ".")
          return AuthService{"http://" + authority + path, FormatSnippet(directives), location}
        }

        // Whether it is an add_header for the auth service's Set-Cookie, which external auth passes on by itself.
        // `declarations` are the auth_request_set directives.
        var CopiesAuthCookie = func(directive NginxDirective, declarations []NginxDirective) bool {
          parts := regexp(`^(?i)set-cookie (\$\w+)( always)?$`).FindSubmatch(ArgumentsOf(directive))
          if directive.name != "add_header" or not parts {
            return false
          }
          return (declarations | map(each => ArgumentsOf(each))) contains (parts[1] + " $upstream_http_set_cookie")
        }

        // The URL to which an error_page redirects a 401, or "".
        var SignInURL = func(errorPage NginxDirective, server, declarations []NginxDirective) string {
          arguments := ArgumentsOf(errorPage)
          if parts := regexp(`^401 (?:=302 )?([h$]\S+)$`).FindSubmatch(arguments); parts {
            return parts[1]
          } else if not hasPrefix(arguments, "401 = @") {
            return ""
          }
          // The named location must do nothing but redirect.
          target := ""
          name := trimPrefix(arguments, "401 = ")
          for location in Named(server, "location") | filter(each => ArgumentsOf(each) == name) {
            rest := location.block | reject(each => each.name == "internal" or CopiesAuthCookie(each, declarations))
            if len(rest) == 1 and rest[0].name == "return" and regex_search(ArgumentsOf(rest[0]), `^302 \S+$`) {
              target = trimPrefix(ArgumentsOf(rest[0]), "302 ")
            }
          }
          if hasPrefix(target, "/") {
            return "$scheme://$host" + target
          }
          return target
        }
      %%}
