# The snippets of an Ingress and its annotations share one scope of variables. It includes the host's server-snippet, so
# the variables of an annotation are checked for each host, and not when it is read.
#
# ingress-nginx writes annotations and snippets into one `location`, so manifests set a variable in one and read it in
# another. The scope includes the host's `server-snippet`, which may belong to another Ingress. A snippet's variable can
# hold any text of the client, also decoded.
#
# One compiler reads all snippets, and one table says where a directive may stand. An Ingress's annotation with a
# variable that `base` lacks is checked for each host. The variable is then written as `${snippet_NAME}`, which Lua
# expands from the snippets' state. The other variables keep their meaning, so a route that uses only those runs no
# snippet steps.
#
# In `auth-url`, the name also records the variable's place, and `set` records which text came from a header, cookie or
# argument. That text cannot leave its path segment or query parameter. Some requests that NGINX would pass to the auth
# service get 400. A snippet's variable cannot name the auth service, or choose its route on the request's own host.
#
# Rejected alternatives:
# - Expand all variables as NGINX does. `$uri` and `$http_NAME` would change their values on existing routes.
# - Encode every slash in the path of `auth-url`. A service that decides by the request's path would get another one,
#   and might allow it.
templateSnippets:
  util-nginx-programs:
    template: |
      {%- import "util-annotation-urls" for ParseURL -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-nginx-directives" for Translate, UnknownVariable -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%- import "util-nginx-snippet" for CompileSnippet, Program -%}
      {%- import "util-nginx-table" for WithUpstreamName -%}
      {%%
        // The Names of Auth are those of all.
        type Programs struct { Server, GlobalServer, Location, GlobalLocation, Auth Program }

        // All paths share the programs. Compiling them for each can exceed the work budget of an Ingress.
        var CompilePrograms = func(a map[string]any, server any) Programs {
          s, global := a.settings, extraContext.nginxIngress
          key := "nginx-scope " + toJSON([]any{server.text, s["configuration-snippet"], s["auth-snippet"]})
          compile := func(text any, context string, names []string) Program {
            return CompileSnippet(tostring(text), context, tostring(a.object.metadata.namespace), names)
          }
          if isNil(a.cache[key]) {
            all := Programs{Server: compile(server.text, "server", nil)}
            all.GlobalServer = compile(global.serverSnippet, "server", all.Server.Names)
            names := compile(s["auth-snippet"], "auth", all.GlobalServer.Names).Names
            all.Location = compile(s["configuration-snippet"], "location", names)
            all.GlobalLocation = compile(global.locationSnippet, "location", all.Location.Names)
            all.Auth = compile(s["auth-snippet"], "auth", all.GlobalLocation.Names)
            a.cache[key] = all
          }
          return a.cache[key]
        }

        // Writes each variable that base lacks as ${KIND_NAME}, for nginx-scope.lua. Those in `empty` are left out.
        var BindVariables = func(text string, kind string, empty []string) string {
          return regexp(`\$(\w+|\{\w+\})`).ReplaceAllFunc(WithUpstreamName(text), func(variable string) string {
            if IsTemplate(variable) {
              return variable
            } else if IsTemplate(toLower(variable)) {
              return toLower(variable)
            } else if empty contains toLower(variable[1:]) {
              return ""
            }
            return "${" + kind + "_" + toLower(regexp(`\w+`).Find(variable)) + "}"
          })
        }

        // Returns "" if such a variable could choose the service. With $host, the path chooses it.
        var BindAuthURL = func(text string, empty []string) string {
          url := ParseURL(text)
          path := split(url.Path, "?")[0]
          if url.Host == "" or url.Host == "$host" and not IsTemplate(path) {
            return ""
          }
          query := regexp(`=[^&]*|[^=]+`).ReplaceAllFunc(url.Path[len(path):], func(part string) string {
            if hasPrefix(part, "=") {
              return BindVariables(part, "snippetvalue", empty)
            }
            return BindVariables(part, "snippet", empty)
          })
          return trimSuffix(text, url.Path) + BindVariables(path, "snippetpath", empty) + query
        }

        // A rewrite-target with such a variable becomes the location's last directive, as in ingress-nginx. Else nil.
        var TargetRewrite = func(a map[string]any, target string, path string, names []string) []string {
          if target == path or not a.hasSnippetTarget {
            return nil
          }
          pattern, numbers := NumberGroups(path)
          target = NumberVariables(target, numbers)
          if IsTemplate(target) or UnknownVariable(target, names) != "" {
            return nil
          }
          return Translate("rewrite", []string{"(?i)" + pattern, WithUpstreamName(target), "break"}, "location")
        }
      %%}

  # Inherits: a, entry
  annotation-expand-600-nginx-variables:
    template: |
      {%- import "util-annotation-values" for IsTemplate -%}
      {%%-
        if entry.expands == "nginx" and a.object.kind == "Ingress" and not IsTemplate(entry.text) {
          entry["defersVariables"], a["defersVariables"] = true, true
        }
      -%%}

  # Inherits: options
  ingress-host-630-nginx-variables:
    template: |
      {%%-
        if not options.isNginx {
          options["nginxServer"] = nil
        }
        own := options.annotations
        hasHeaders := own.settings["auth-snippet"] or own.sources["auth-headers-configmap"].library == "nginx-ingress"
        if not own.defersVariables and not hasHeaders or renderSubject.rejected {
          return
        }
        cacheKey := "nginx-bound " + tostring(options.nginxServer.text)
        if isNil(own.cache[cacheKey]) {
          _ = render "nginx-bind-variables" inherit_context
        }
        options["annotations"] = own.cache[cacheKey]
        // A route that reads the scope needs the snippets' steps.
        if options.annotations.readsScope and not options.nginxServer {
          options["nginxServer"] = map[string]any{"owner": "", "text": ""}
        }
      -%%}

  # Stores a copy of `own` for the hosts with this server-snippet. It has its own cache, because computing a cached
  # value can close only one copy.
  # Inherits: cacheKey, options, own
  nginx-bind-variables:
    template: |
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-nginx-directives" for UnknownVariable -%}
      {%- import "util-nginx-programs" for BindAuthURL, BindVariables, CompilePrograms -%}
      {%%-
        s, sources := merge(own.settings, nil), merge(own.sources, nil)
        a := merge(own, map[string]any{"settings": s, "sources": sources, "cache": map[string]any{}})
        all := CompilePrograms(a, options.nginxServer)
        _ = render "nginx-auth-request" inherit_context
        names, empty := all.Auth.Names, toStringSlice(a.emptyVariables)

        for setting in keys(s) | filter(name => sources[name].defersVariables and toJSON(s[name]) contains "$") {
          // A cookie's setting is an expression, and the old and the new text.
          isCookie, text := hasPrefix(setting, "nginx-cookie-"), ""
          if isCookie {
            text = s[setting][1] + " " + s[setting][2]
          } else {
            text = s[setting]
          }
          bound, unknown := BindVariables(text, "snippet", empty), UnknownVariable(text, names)
          if setting == "auth-url" {
            bound = BindAuthURL(text, empty)
          }
          switch {
          case setting == "rewrite-target":
            // Each path checks it, because a variable may be a named group.
            variables := regexp(`\$(\w+|\{\w+\})`).FindAll(text, -1) | reject(each => IsTemplate(each))
            a["hasSnippetTarget"] = len(variables | filter(each => UnknownVariable(each, names) == "")) > 0
          case unknown != "":
            Invalid(a, setting, "the variable " + toJSON(abbreviate(unknown, 60)) + " is unknown. Set it in a snippet")
            _ = render "nginx-ignore-annotation" inherit_context
          case setting == "auth-url" and bound == "":
            Invalid(a, setting, "move its variables to the path or query, and with $host to the query")
          case isCookie:
            s[setting] = append([]string{s[setting][0]}, regexp(` `).Split(bound, 2)...)
          default:
            s[setting], sources[setting] = bound, merge(sources[setting], map[string]any{"text": bound})
          }
        }
        isBound := toJSON([]any{s, a.authRequestHeaders}) contains "${snippet"
        a["readsScope"] = isBound or a.authProgram or a.hasSnippetTarget
        own.cache[cacheKey] = a
      -%%}

  # Removes `setting` and what it implies. As for any invalid value, the operator's default takes its place.
  # Inherits: s, setting, sources
  nginx-ignore-annotation:
    template: |
      {%- import "util-annotation-entries" for DefaultEntry -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%%-
        inherited := strip(dig_string(extraContext.routeDefaults, "", setting))
        for name in keys(s) {
          if sources[name].setting == setting or sources[name].needs == setting and inherited == "" {
            delete(s, name)
          }
        }
        if inherited != "" {
          sources[setting] = merge(DefaultEntry(setting), map[string]any{"layer": "extraContext.routeDefaults"})
          s[setting], _ = ParseValue(sources[setting], inherited)
        }
      -%%}

  # Divides the auth-snippet into a.authRequestHeaders, a.authProgram and a.emptyVariables.
  # Inherits: a, all, s
  nginx-auth-request:
    template: |
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-nginx-directives" for UnknownVariable -%}
      {%- import "util-nginx-programs" for BindVariables -%}
      {%- import "util-route-filters" for IsHeaderValue -%}
      {%%-
        words, program, empty, headers := all.Auth.Words, []string{}, []string{}, map[string]string{}
        problems := append(append([]string{}, all.Auth.Errors...), all.Auth.Warnings...)
        hasAuth := s["auth-url"] or s.oauth
        if hasAuth {
          for name, value := range ConfigMapHeaders(a, "auth-headers-configmap") {
            if not IsTemplate(value) and UnknownVariable(value, all.Auth.Names) == "" and toLower(name) != "host" {
              headers[toLower(name)] = value
            }
          }
        }
        for i := 0; i < len(words); i += 2 + toint(words[i + 1]) {
          args := words[i + 2:i + 2 + toint(words[i + 1])]
          switch {
          case []string{"set", "if", "end", "return", "proxy_read_timeout"} contains words[i]:
            program = append(program, words[i:i + 2 + len(args)]...)
          // The auth request makes no auth request of its own, so this only declares the variable.
          case words[i] == "auth_request_set":
            empty = append(empty, args[0])
          case words[i] != "proxy_set_header" or not IsHeaderValue(args[1]):
            problems = append(problems, "a header has a control character, or a directive cannot be enforced")
          case toLower(args[0]) == "host" and not IsTemplate(args[1]):
            problems = append(problems, "Host can select the auth service, so it cannot have a snippet's variable")
          default:
            headers[toLower(args[0])] = args[1]
          }
        }
        if problems {
          Invalid(a, "auth-snippet", problems[0])
        }
        others := []any{all.Server.Words, all.GlobalServer.Words, all.Location.Words, all.GlobalLocation.Words, program}
        empty = empty | reject(name => toJSON(others) contains toJSON(name))
        a["emptyVariables"] = empty
        for name, value := range headers {
          value = BindVariables(value, "snippet", empty)
          if program contains "if" {
            value = regexp(`\$(?:(\d)|\{(\d)\})`).ReplaceAll(value, "$${snippet_$1$2}")
          }
          a["authRequestHeaders"] = merge(a.authRequestHeaders, map[string]any{name: value})
        }
        if hasAuth {
          a["authProgram"] = program
          _ = render "nginx-auth-check" inherit_context
        }
      -%%}

  # Inherits: a, options
  annotation-policy-216-nginx-auth-snippet:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if a.authProgram and options.nginxServer {
          show Filter("nginx_auth", toSlice(a.authProgram)...)
        }
      -%%}

  global-settings-415-nginx-scope:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-scope.lua", render "nginx-scope.lua") -}}
