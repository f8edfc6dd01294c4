# Recognizes the snippets that only edit headers. They do not change who gets access, so a takeover ignores them.
templateSnippets:
  util-nginx-header-snippets:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-ingress-records" for ServerSnippet -%}
      {%- import "util-nginx-directives" for Equivalent, OptionalDirectives, TuningDirectives -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-snippet" for ParseSnippet -%}
      {%%
        // These act on the response, or on the request after its guards have run.
        const headerDirectives = `^(add_header|more_(set|clear)_headers|expires|default_type|proxy_hide_header|` +
          `(proxy|grpc)_set_header|if|set)$`

        // It does not look into the directive's block.
        var isHarmless = func(directive NginxDirective) bool {
          name, args := directive.name, directive.args
          if setsQuery := name == "set" and args and toLower(args[0]) == "$args"; setsQuery {
            return false
          }
          // A directive that becomes a setting is compared as that setting.
          setting, _ := Equivalent(name, args)
          known := join([]string{headerDirectives, TuningDirectives, OptionalDirectives}, "|")
          return setting != "" or regex_search(name, known)
        }

        // False if a snippet could answer a request, rewrite it or change who gets access.
        var OnlyEditsHeaders = func(text string) bool {
          var areHarmless func(block []NginxDirective) bool
          areHarmless = func(block []NginxDirective) bool {
            for directive in block {
              if not isHarmless(directive) or not areHarmless(directive.block) {
                return false
              }
            }
            return true
          }
          directives, problem := ParseSnippet(text)
          return problem == "" and areHarmless(directives)
        }

        // The same for all snippets of a route and its host. All paths share the result.
        var HasOnlyHeaderSnippets = func(annotations Annotations, server ServerSnippet) bool {
          global, cache := extraContext.nginxIngress, annotations.cache
          own := annotations.settings["configuration-snippet"]
          key := "nginx-only-headers " + toJSON([]any{server.text, own})
          if isNil(cache[key]) {
            texts := []any{server.text, global.serverSnippet, own, global.locationSnippet}
            cache[key] = not (texts | filter(text => text and not OnlyEditsHeaders(tostring(text))))
          }
          return cache[key]
        }
      %%}
