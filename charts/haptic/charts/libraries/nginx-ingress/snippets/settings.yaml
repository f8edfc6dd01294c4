# Turns the directives that have an equivalent annotation, such as client_max_body_size, into that setting.
templateSnippets:
  # Inherits: a, s
  annotation-dialect-690-nginx-snippets:
    template: |
      {%- import "util-nginx-snippet-settings" for DeriveSnippetSettings -%}
      {%%-
        if s["configuration-snippet"] or s["server-snippet"] {
          DeriveSnippetSettings(a)
        }
      -%%}

  # An Ingress without a send_timeout of its own inherits that of its host's server-snippet or the global snippets.
  # Inherits: options, s, serverOpts
  annotation-backend-110-nginx-send-timeout:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-snippet-settings" for InheritSendTimeout -%}
      {%%-
        if options.nginxServer and not s["timeout-client"] {
          InheritSendTimeout(serverOpts, options.nginxServer)
        }
      -%%}

  util-nginx-snippet-settings:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Derive -%}
      {%- import "util-ingress-records" for ServerSnippet -%}
      {%- import "util-nginx-directives" for Equivalent -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-snippet" for ParseSnippet -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        var DeriveSnippetSettings = func(annotations Annotations) {
          s := annotations.settings
          for snippet in []string{"configuration-snippet", "server-snippet"} {
            isLocation := snippet == "configuration-snippet"
            directives, _ := ParseSnippet(tostring(s[snippet]))
            for directive in directives {
              setting, value := Equivalent(directive.name, directive.args)
              // Every location of ingress-nginx has its own limits and proxy timeouts, which override the server's.
              isInherited := regex_search(setting, `^(proxy-ssl|satisfy|timeout-client)`)
              if setting != "" and (isLocation or isInherited) {
                Derive(annotations, snippet, setting, value)
              }
              if directive.name == "proxy_intercept_errors" and join(directive.args, " ") == "off" {
                if isLocation {
                  delete(s, "custom-errors")
                }
                Derive(annotations, snippet, "custom-errors", []any{})
              }
            }
          }
        }

        // The last directive wins.
        var InheritSendTimeout = func(backend BackendSpec, server ServerSnippet) {
          global := extraContext.nginxIngress
          texts := toStringSlice([]any{global.serverSnippet, server.text, global.locationSnippet})
          for text in texts | filter(each => each contains "send_timeout") {
            directives, _ := ParseSnippet(text)
            for directive in directives {
              if setting, time := Equivalent(directive.name, directive.args); setting == "timeout-client" {
                backend.settings["timeout client"] = tostring(time) + "ms"
              }
            }
          }
        }
      %%}
