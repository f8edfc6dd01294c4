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
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-urls" for ParseURL -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-ingress-records" for ServerSnippet -%}
      {%- import "util-nginx-directives" for Translate, UnknownVariable -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%- import "util-nginx-snippet" for CompileSnippet, Program -%}
      {%- import "util-nginx-table" for WithUpstreamName -%}
      {%%
        // The compiled snippets of one route. The Global ones are the operator's. Auth.Names has the variables of all.
        type Programs struct { Server, GlobalServer, Location, GlobalLocation, Auth Program }

        // All paths share the programs. Compiling them for each can exceed the work budget of an Ingress.
        var CompilePrograms = func(annotations Annotations, server ServerSnippet) Programs {
          s, global, cache := annotations.settings, extraContext.nginxIngress, annotations.cache
          key := "nginx-scope " + toJSON([]any{server.text, s["configuration-snippet"], s["auth-snippet"]})
          if not isNil(cache[key]) {
            return cache[key]
          }
          compile := func(text string, context string, names []string) Program {
            return CompileSnippet(text, context, annotations.object.metadata.namespace, names)
          }
          programs := Programs{Server: compile(server.text, "server", nil)}
          programs.GlobalServer = compile(tostring(global.serverSnippet), "server", programs.Server.Names)
          // The location and the auth-snippet may read each other's variables, so the latter is compiled twice.
          authSnippet := tostring(s["auth-snippet"])
          names := compile(authSnippet, "auth", programs.GlobalServer.Names).Names
          programs.Location = compile(tostring(s["configuration-snippet"]), "location", names)
          programs.GlobalLocation = compile(tostring(global.locationSnippet), "location", programs.Location.Names)
          programs.Auth = compile(authSnippet, "auth", programs.GlobalLocation.Names)
          cache[key] = programs
          return programs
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

        // BindVariables for auth-url. Returns "" if such a variable could choose the service. With $host, the path
        // chooses it.
        var BindAuthURL = func(text string, empty []string) string {
          url := ParseURL(text)
          path := split(url.Path, "?")[0]
          if url.Host == "" or (url.Host == "$host" and not IsTemplate(path)) {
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
        var TargetRewrite = func(annotations Annotations, target string, path string, names []string) []string {
          if target == path or not annotations.hasSnippetTarget {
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

  # Puts off the check of an annotation whose variables a snippet may set.
  # Inherits: a, entry
  annotation-expand-600-nginx-variables:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%%-
        if entry.expands == "nginx" and a.object.kind == "Ingress" and not IsTemplate(entry.text) {
          entry.defersVariables, a.defersVariables = true, true
        }
      -%%}

  # Makes up for that check, now that the host's server-snippet is known.
  # Inherits: options
  ingress-host-630-nginx-variables:
    template: |
      {%- import "util-ingress-records" for IngressOptions, ServerSnippet -%}
      {%- import "util-nginx-bind-annotations" for BindAnnotations -%}
      {%%-
        if not options.isNginx {
          options.nginxServer = nil
        }
        own := options.annotations
        hasHeaders := own.settings["auth-snippet"] or own.sources["auth-headers-configmap"].library == "nginx-ingress"
        if not (own.defersVariables or hasHeaders) or renderSubject.rejected {
          return
        }
        options.annotations = BindAnnotations(own, options.nginxServer)
        // A route that reads the scope needs the snippets' steps.
        if options.annotations.readsScope and not options.nginxServer {
          options.nginxServer = ServerSnippet{owner: "", text: ""}
        }
      -%%}

  util-nginx-bind-annotations:
    template: |
      {%- import "util-annotation-entries" for DefaultEntry -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-values" for IsTemplate, ParseValue -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-ingress-records" for ServerSnippet -%}
      {%- import "util-nginx-auth-snippet" for ApplyAuthSnippet -%}
      {%- import "util-nginx-copy-annotations" for CopyAnnotations -%}
      {%- import "util-nginx-directives" for UnknownVariable -%}
      {%- import "util-nginx-programs" for BindAuthURL, BindVariables, CompilePrograms -%}
      {%%
        // Removes the setting and what it implies. As for any invalid value, the operator's default takes its place.
        var ignore = func(annotations Annotations, setting string) {
          s, sources := annotations.settings, annotations.sources
          inherited := strip(dig_string(extraContext.routeDefaults, "", setting))
          for name in keys(s) {
            if sources[name].setting == setting or (sources[name].needs == setting and inherited == "") {
              delete(s, name)
            }
          }
          if inherited != "" {
            sources[setting] = merge(DefaultEntry(setting), map[string]any{"layer": "extraContext.routeDefaults"})
            s[setting], _ = ParseValue(sources[setting], inherited)
          }
        }

        // Checks the variables in one setting against the `names` that snippets set, and rewrites them for Lua.
        var bindSetting = func(annotations Annotations, setting string, names []string) {
          s, sources := annotations.settings, annotations.sources
          // A cookie's setting is an expression, and the old and the new text.
          isCookie, text := hasPrefix(setting, "nginx-cookie-"), ""
          if isCookie {
            text = s[setting][1] + " " + s[setting][2]
          } else {
            text = s[setting]
          }
          if setting == "rewrite-target" {
            // Each path checks it, because a variable may be a named group.
            variables := regexp(`\$(\w+|\{\w+\})`).FindAll(text, -1) | reject(each => IsTemplate(each))
            annotations.hasSnippetTarget = len(variables | filter(each => UnknownVariable(each, names) == "")) > 0
            return
          }
          if unknown := UnknownVariable(text, names); unknown != "" {
            problem := "the variable " + toJSON(abbreviate(unknown, 60)) + " is unknown. Set it in a snippet"
            Invalid(annotations, setting, problem)
            ignore(annotations, setting)
            return
          }
          bound := BindVariables(text, "snippet", annotations.emptyVariables)
          if setting == "auth-url" {
            bound = BindAuthURL(text, annotations.emptyVariables)
          }
          switch {
          case setting == "auth-url" and bound == "":
            Invalid(annotations, setting, "move its variables to the path or query, and with $host to the query")
          case isCookie:
            s[setting] = append([]string{s[setting][0]}, regexp(` `).Split(bound, 2)...)
          default:
            s[setting] = bound
            sources[setting] = merge(sources[setting], map[string]any{"text": bound})
          }
        }

        // Returns a copy of the annotations for the hosts with this server-snippet.
        var BindAnnotations = func(own Annotations, server ServerSnippet) Annotations {
          cacheKey := "nginx-bound " + server.text
          if not isNil(own.cache[cacheKey]) {
            return own.cache[cacheKey]
          }
          annotations := CopyAnnotations(own)
          s, sources := annotations.settings, annotations.sources
          programs := CompilePrograms(annotations, server)
          ApplyAuthSnippet(annotations, programs)
          for setting in keys(s) | filter(name => sources[name].defersVariables and toJSON(s[name]) contains "$") {
            bindSetting(annotations, setting, programs.Auth.Names)
          }
          isBound := toJSON([]any{s, annotations.authRequestHeaders}) contains "${snippet"
          annotations.readsScope = isBound or annotations.authProgram or annotations.hasSnippetTarget
          own.cache[cacheKey] = annotations
          return annotations
        }
      %%}

  global-settings-415-nginx-scope:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-scope.lua", render "nginx-scope.lua") -}}
