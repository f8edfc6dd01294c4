# Compiles a snippet to a program for lua/nginx-program.lua. A directive that cannot be translated becomes the
# instruction "closed": requests that reach its block get 503.
templateSnippets:
  util-nginx-snippet:
    template: |
      {%- import "util-annotation-urls" for ParseURL -%}
      {%- import "util-nginx-advice" for Advice -%}
      {%- import "util-nginx-defaults" for DefaultDirectives -%}
      {%- import "util-nginx-directives" -%}
      {%- import "util-nginx-gzip" for IsGzipDirective -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-services" for ProxiedService -%}
      {%- import "util-nginx-table" for WithUpstreamName -%}
      {%%
        const MaxSnippetLength = 6000

        // An auth request already behaves like this. Its one timeout includes connecting and sending.
        const authDefaults = `^(internal |proxy_(pass_request_body|intercept_errors) off|proxy_method GET|` +
          `proxy_(pass_request_headers|ssl_server_name) on|proxy_set_header (?i:content-length) 0?|` +
          `client_max_body_size 0|proxy_(connect|send)_timeout \w+)$`

        // backend-tls.yaml applies these. The files are the system's bundle in the image of ingress-nginx.
        const systemBundle = `/etc/ssl/(certs/ca-certificates\.crt|cert\.pem)`
        const verification = `^proxy_ssl_(verify on|trusted_certificate ` + systemBundle + `)$`

        type Program struct {
          Words []string
          // The positions of the words that are SERVICE:PORT:NAMESPACE, which each route replaces with a backend.
          Services []int
          // The variables that it sets.
          Names []string
          // Problems with their lines. The first kind closes paths.
          Errors, Warnings []string
        }

        // The directives, or else the problem.
        var ParseSnippet = func(text string) ([]NginxDirective, string) {
          if len(text) > MaxSnippetLength {
            return nil, "line 1: the snippet is longer than " + MaxSnippetLength + " bytes"
          }
          directives, err := parse_nginx(text)
          if err != nil {
            // Lua is not NGINX syntax, so the parser's complaint would mislead.
            if before := regexp(`(?m)^[^#\n]*\w_by_lua_block\b`).Split(text, 2); len(before) == 2 {
              return nil, "line " + len(split(before[0], "\n")) + ": Lua is not supported"
            }
            return nil, trimPrefix(tostring(err), "parse_nginx: ")
          }
          return directives, ""
        }

        // The instruction that opens a location block, or nil.
        var location = func(args []string) []string {
          parts := regexp(`^(=|\^~|~\*|~|) ?(.+)$`).FindSubmatch(join(args, " "))
          if not parts or len(args) > 2 or (len(args) == 2 and parts[1] != args[0]) {
            return nil
          }
          modifier, path := parts[1], parts[2]
          if not hasPrefix(modifier, "~") {
            return Instruction("location", modifier, path)
          }
          if pattern := Expression(modifier, path); pattern != "" {
            return Instruction("location", "~", pattern)
          }
          return nil
        }

        // Whether NGINX accepts one location inside another. Both are instructions.
        var canNest = func(outer []string, inner []string) bool {
          const modifier, path = 2, 3
          if not outer or not inner or outer[modifier] == "=" {
            return false
          }
          return inner[modifier] == "~" or (outer[modifier] != "~" and hasPrefix(inner[path], outer[path]))
        }

        var proxyPass = func(text string, namespace string) []string {
          url, service := ParseURL(text), ProxiedService(text, namespace)
          if not service.IsAllowed {
            return nil
          }
          target := join([]string{service.Name, url.Port, service.Namespace}, ":")
          return Instruction("proxy_pass", target, url.Authority, url.Path)
        }

        // The variables in a directive's arguments, apart from those in expressions and the one that it sets.
        var templateOf = func(name string, args []string) string {
          switch {
          case name == "if" and args | filter(arg => regex_search(arg, `^!?~\*?$`)):
            return join(args, " ")[:index(join(args, " "), "~")]
          case name == "auth_request_set" and args:
            return regexp(`\$upstream_(http_\w+|status\b)`).ReplaceAll(join(args[1:], " "), "")
          case name == "add_header" or name == "more_set_headers":
            const ofResponse = `(?:(?:upstream|sent)_http_\w+|upstream_status\b)`
            return regexp(`\$` + ofResponse + `|\$\{` + ofResponse + `\}`).ReplaceAll(join(args, " "), "")
          case (name == "rewrite" or name == "set") and args:
            return join(args[1:], " ")
          case name == "location":
            return ""
          }
          return join(args, " ")
        }

        // Where a directive stands.
        type place struct {
          // Of the whole snippet: server, location or auth.
          Context string
          // Of the directive's block: one of those, with "-if" inside an if.
          Scope string
          // The instruction that has opened the block, or nil at the top of the snippet.
          Parent []string
        }

        // The variables that these directives and their blocks set.
        var declaredNames = func(directives []NginxDirective) []string {
          names := []string{}
          var collect func(block []NginxDirective)
          collect = func(block []NginxDirective) {
            for directive in block {
              if (directive.name == "set" or directive.name == "auth_request_set") and directive.args {
                names = append(names, toLower(trimPrefix(directive.args[0], "$")))
              }
              collect(directive.block)
            }
          }
          collect(directives)
          return names
        }

        // Written like add_header, more_set_headers takes the value for a second header, which NGINX sends malformed or
        // drops. Returns the arguments without such values.
        var usableArguments = func(name string, args []string) []string {
          if name == "more_set_headers" and len(args) > 1 and regex_search(args[0], `^\w[-\w]*:?$`) {
            return args | filter(arg => regex_search(arg, `^\s*[-.\w]+\*?([\s:]|$)`))
          }
          return args
        }

        // Returns the instruction for a directive with a block, or nil. The scope is "" if it stands for the block too.
        var openBlock = func(directive NginxDirective, at place) ([]string, string) {
          name, args, children := directive.name, directive.args, directive.block
          switch {
          case name == "if" and not hasSuffix(at.Scope, "-if"):
            return Condition(args), at.Scope + "-if"
          case name == "location" and at.Scope == "server",
            name == "location" and at.Scope == "location" and canNest(at.Parent, location(args)):
            return location(args), "location"
          case name == "limit_except" and at.Scope == "location" and args and len(children) == 1:
            if children[0].name == "deny" and join(children[0].args, " ") == "all" {
              return Instruction(name, toUpper(join(args, " "))), ""
            }
          }
          return nil, ""
        }

        // Whether the directive changes nothing here, or another file applies it. `setting` is its Equivalent.
        var needsNoInstruction = func(name string, args []string, setting string, at place) bool {
          text := name + " " + join(args, " ")
          isTop, isAuth := not at.Parent, at.Context == "auth"
          switch {
          case at.Scope == "auth" and regex_search(text, authDefaults), isTop and IsGzipDirective(name, args):
            return true
          case regex_search(name, TuningDirectives):
            return true
          case isTop and not isAuth and (setting != "" or regex_search(text, verification)):
            return true
          case isAuth and regex_search(text, `^proxy_set_header (?i)(connection|upgrade) `):
            return true
          // An auth request has no body by default.
          case regex_search(text, DefaultDirectives) and not (isAuth and name == "proxy_pass_request_body"):
            return true
          // The usual location of an auth service has these. A client's own request to it keeps its body.
          case at.Scope == "location" and not isTop and
            regex_search(text, `^(proxy_pass_request_body off|proxy_set_header (?i:content-length) )$`):
            return true
          }
          // The usual answer to a CORS preflight sets this, and HAProxy frames responses itself.
          return regex_search(text, `^(add_header|more_set_headers) (?i)content-length:? 0( always)?$`)
        }

        // What a directive becomes. Without Words, it cannot be translated, unless it IsSkipped.
        type translation struct {
          Words []string
          // The scope in which its block must be compiled, or "".
          InnerScope string
          IsSkipped bool
          // Continues the sentence "the directive NAME".
          Warning string
        }

        var translate = func(directive NginxDirective, args []string, at place, namespace string) translation {
          name, isTop := directive.name, not at.Parent
          setting, value := Equivalent(name, args)
          switch {
          // Only error_page could lead to a named location, and auth-request.yaml translates that.
          case name == "location" and isTop and at.Scope == "server" and regex_search(join(args, " "), `^@\S+$`):
            return translation{IsSkipped: true}
          case not isNil(directive.block):
            words, innerScope := openBlock(directive, at)
            return translation{Words: words, InnerScope: innerScope}
          case at.Scope == "auth" and name == "proxy_read_timeout" and toint(value) > 0:
            return translation{Words: Instruction(name, tostring(value))}
          case needsNoInstruction(name, args, setting, at):
            return translation{IsSkipped: true}
          case regex_search(name, `^gzip(_types|_min_length)?$`):
            return translation{IsSkipped: true, Warning: "is not supported in this form or place"}
          case regex_search(name, OptionalDirectives), hasSuffix(setting, "timeout"), setting == "timeout-connect":
            return translation{IsSkipped: true, Warning: "is not supported"}
          case name == "proxy_pass" and len(args) == 1 and at.Scope == "location" and not isTop:
            return translation{Words: proxyPass(args[0], namespace)}
          }
          return translation{Words: Translate(name, args, at.Scope)}
        }

        var describe = func(directive NginxDirective, problem string) string {
          return "line " + directive.line + ": the directive " + toJSON(abbreviate(directive.name, 60)) + " " + problem
        }

        // The context is server, location or auth. `inherited` names the variables that other snippets set.
        var CompileSnippet = func(text string, context string, namespace string, inherited []string) Program {
          directives, problem := ParseSnippet(text)
          if problem != "" {
            return Program{Words: Instruction("closed"), Errors: []string{problem}}
          }
          names := append(append([]string{}, inherited...), declaredNames(directives)...)
          words, services := []string{}, []int{}
          errors, warnings := []string{}, []string{}
          closeBlock := func(directive NginxDirective, problem string) {
            errors = append(errors, describe(directive, problem))
            words = append(words, Instruction("closed")...)
          }
          warn := func(directive NginxDirective, problem string) {
            warnings = append(warnings, describe(directive, problem))
          }

          var compile func(block []NginxDirective, at place)
          compile = func(block []NginxDirective, at place) {
            for directive in block {
              name, args := directive.name, usableArguments(directive.name, directive.args)
              if len(args) < len(directive.args) {
                warn(directive, `has a value that is not written as "Name: value"`)
              }
              result := translate(directive, args, at, namespace)
              if result.Warning != "" {
                warn(directive, result.Warning)
              }
              if result.IsSkipped {
                continue
              }
              if not result.Words {
                closeBlock(directive, Advice(name, args, at.Scope))
                continue
              }
              if variable := UnknownVariable(templateOf(name, args), names); variable != "" {
                closeBlock(directive, "has the unsupported variable " + toJSON(abbreviate(variable, 60)))
                continue
              }
              if name == "internal" {
                warn(directive, "admits rewrites, but X-Accel-Redirect is not supported")
              }
              if name == "proxy_pass" {
                // Its first argument follows the name and the count.
                services = append(services, len(words) + 2)
              }
              for word in result.Words {
                words = append(words, WithUpstreamName(word))
              }
              if result.InnerScope != "" {
                compile(directive.block, place{Context: context, Scope: result.InnerScope, Parent: result.Words})
                words = append(words, Instruction("end")...)
              }
            }
          }
          compile(directives, place{Context: context, Scope: context})
          return Program{Words: words, Services: services, Names: names, Errors: errors, Warnings: warnings}
        }
      %%}
