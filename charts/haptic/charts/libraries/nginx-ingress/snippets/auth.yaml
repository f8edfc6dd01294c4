# Applies an auth-snippet to the request that goes to the auth service. Its proxy_set_header directives become headers
# of that request. The others become a program for lua/nginx-auth.lua, which may exempt a request or set a timeout.
templateSnippets:
  util-nginx-auth-snippet:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-nginx-directives" for Instruction, UnknownVariable -%}
      {%- import "util-nginx-programs" for BindVariables, Programs -%}
      {%- import "util-route-filters" for IsHeaderValue -%}
      {%%
        type instruction struct { Name string; Args []string }

        // The inverse of Instruction, for a whole program.
        var readInstructions = func(words []string) []instruction {
          instructions := []instruction{}
          for start := 0; start < len(words); {
            stop := start + 2 + toint(words[start + 1])
            instructions = append(instructions, instruction{words[start], words[start + 2:stop]})
            start = stop
          }
          return instructions
        }

        // The headers of the auth-headers-configmap that read a variable of the snippets.
        var headersWithVariables = func(annotations Annotations, names []string) map[string]string {
          headers := map[string]string{}
          for name, value := range ConfigMapHeaders(annotations, "auth-headers-configmap") {
            if not IsTemplate(value) and UnknownVariable(value, names) == "" and toLower(name) != "host" {
              headers[toLower(name)] = value
            }
          }
          return headers
        }

        var setHeader = func(annotations Annotations, name string, value string) {
          annotations.authRequestHeaders = merge(annotations.authRequestHeaders, map[string]any{name: value})
        }

        // Checks the directives that change the access check: return and proxy_read_timeout.
        var checkProgram = func(annotations Annotations) {
          s, names := annotations.settings, []string{}
          for each in readInstructions(annotations.authProgram) {
            names = append(names, each.Name)
            if each.Name == "return" and hasPrefix(each.Args[0], "2") {
              annotations.exemptsFromAuth = true
            }
          }
          if names not contains "return" and names not contains "proxy_read_timeout" {
            return
          }
          // This header is never sent. It tells the check of auth-url from the route's others, and from that of a route
          // with the same auth-url and no exemption, whose guards an ambiguous path must still pass.
          setHeader(annotations, "x-haptic-auth-snippet", "")
          if not s["auth-url"] or hasPrefix(s["auth-url"], "grpc") {
            Invalid(annotations, "auth-snippet", "return and proxy_read_timeout need an http or https auth-url")
          }
          // Here these are the client's, so they could exempt a request that NGINX would not.
          const ofAuthRequest = `(?i)\$\{?((document_)?uri|(is_)?args|query_string|arg_\w+)\b`
          if names contains "return" and regex_search(join(annotations.authProgram, " "), ofAuthRequest) {
            const problem = "in NGINX, $uri and the arguments are not the client's here. Use $request_uri"
            Invalid(annotations, "auth-snippet", problem)
          }
        }

        // Divides the auth-snippet into the fields authRequestHeaders, authProgram and emptyVariables.
        var ApplyAuthSnippet = func(annotations Annotations, programs Programs) {
          s, auth := annotations.settings, programs.Auth
          hasAuth := s["auth-url"] or s.oauth
          headers := map[string]string{}
          if hasAuth {
            headers = headersWithVariables(annotations, auth.Names)
          }
          program, declared := []string{}, []string{}
          problems := append(append([]string{}, auth.Errors...), auth.Warnings...)
          for each in readInstructions(auth.Words) {
            switch {
            case []string{"set", "if", "end", "return", "proxy_read_timeout"} contains each.Name:
              program = append(program, Instruction(each.Name, each.Args...)...)
            // The auth request makes no auth request of its own, so this only declares the variable.
            case each.Name == "auth_request_set":
              declared = append(declared, each.Args[0])
            case each.Name != "proxy_set_header" or not IsHeaderValue(each.Args[1]):
              problems = append(problems, "a header has a control character, or a directive cannot be enforced")
            case toLower(each.Args[0]) == "host" and not IsTemplate(each.Args[1]):
              problems = append(problems, "Host can select the auth service, so it cannot have a snippet's variable")
            default:
              headers[toLower(each.Args[0])] = each.Args[1]
            }
          }
          if problems {
            Invalid(annotations, "auth-snippet", problems[0])
          }

          // Such a variable stays empty unless another program may set it.
          others := []any{
            programs.Server.Words, programs.GlobalServer.Words, programs.Location.Words, programs.GlobalLocation.Words,
            program,
          }
          annotations.emptyVariables = declared | reject(name => toJSON(others) contains toJSON(name))
          for name, value := range headers {
            value = BindVariables(value, "snippet", annotations.emptyVariables)
            if program contains "if" {
              // $1 to $9 are then the groups of its condition.
              value = regexp(`\$(?:(\d)|\{(\d)\})`).ReplaceAll(value, "$${snippet_$1$2}")
            }
            setHeader(annotations, name, value)
          }
          if hasAuth {
            annotations.authProgram = program
            checkProgram(annotations)
          }
        }
      %%}

  # Inherits: a, options
  annotation-policy-216-nginx-auth-snippet:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if a.authProgram and options.nginxServer {
          show Filter("nginx_auth", toSlice(a.authProgram)...)
        }
      -%%}

  # Nobody may loosen an auth service that was chosen above them. A default's exemptions were written for its own.
  # Inherits: a
  annotation-auth-410-nginx-exemptions:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-setting-authority" for AuthorityOf -%}
      {%%-
        if not a.exemptsFromAuth {
          return
        }
        if AuthorityOf(a, "auth-snippet") < AuthorityOf(a, "auth-url") {
          Invalid(a, "auth-snippet", "return cannot exempt requests from an inherited auth service. Remove it")
        } else if a.sources["auth-snippet"].layer != a.sources["auth-url"].layer {
          problem := "an inherited return cannot exempt requests from this auth-url"
          Invalid(a, "auth-snippet", problem + ". Give the Ingress its own auth-snippet, which may be only a comment")
        }
      -%%}

  global-settings-420-nginx-auth:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-auth.lua", render "nginx-auth.lua") -}}
