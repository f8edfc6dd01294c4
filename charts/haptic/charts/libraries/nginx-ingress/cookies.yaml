# proxy-cookie-domain and proxy-cookie-path with an expression or variables. Literal text uses the common steps.
templatingSettings:
  extraContext:
    annotationTypes:
      nginx-pair:
        pattern: '[^\s;]\S* +.+|off'
        expected: "the old text or ~expression and the new text, separated by a space"

templateSnippets:
  # Inherits: a, s
  annotation-dialect-740-nginx-cookies:
    template: |
      {%%-
        for attribute in []string{"domain", "path"} {
          setting := "response-cookie-" + attribute
          if a.sources[setting].library == "nginx-ingress" and regex_search(tostring(s[setting]), `^["']?~|\$`) {
            _ = render "nginx-cookie-setting" inherit_context
          }
        }
      -%%}

  # Inherits: a, attribute, s, setting
  nginx-cookie-setting:
    template: |
      {%- import "util-annotation-values" for IsTemplate, Unquote -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-nginx-directives" for Expression -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%%-
        pair := regexp(` +`).Split(s[setting], 2)
        from, to, pattern := Unquote(pair[0]), Unquote(pair[1]), ""
        if parts := regexp(`^(~\*?)(.*)`).FindSubmatch(from); parts {
          operator := parts[1]
          if attribute == "domain" {
            operator = "~*"
          }
          // Lua knows groups only by number.
          _, numbers := NumberGroups(parts[2])
          from, to, pattern = "", NumberVariables(to, numbers), Expression(operator, parts[2])
        }
        if from + pattern == "" or not IsTemplate(from + " " + to) and not a.sources[setting].defersVariables {
          Invalid(a, setting, "the value is invalid. Use supported variables, and no lookbehind or backreferences")
          return
        }
        Derive(a, setting, "nginx-cookie-" + attribute, []string{pattern, from, to})
        delete(s, setting)
      -%%}

  # Inherits: s
  annotation-policy-155-nginx-cookies:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for attribute in []string{"domain", "path"} {
          if fields := s["nginx-cookie-" + attribute]; fields {
            show Filter("nginx_cookie", attribute, fields[0], fields[1], fields[2])
          }
        }
      -%%}

  global-settings-410-nginx-cookies:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-cookies.lua", render "nginx-cookies.lua") -}}
