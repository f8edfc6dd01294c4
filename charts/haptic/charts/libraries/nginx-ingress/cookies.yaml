# Rewrites the domain or path of cookies by proxy-cookie-domain and proxy-cookie-path, if these have an expression or
# variables. Literal text uses the common steps.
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
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-nginx-cookies" for DeriveCookieRewrite -%}
      {%%-
        for attribute in []string{"domain", "path"} {
          setting := "response-cookie-" + attribute
          if a.sources[setting].library == "nginx-ingress" and regex_search(tostring(s[setting]), `^["']?~|\$`) {
            DeriveCookieRewrite(a, attribute)
          }
        }
      -%%}

  util-nginx-cookies:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-values" for IsTemplate, Unquote -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-nginx-directives" for Expression -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%%
        // Replaces the setting response-cookie-ATTRIBUTE with nginx-cookie-ATTRIBUTE. That is a list of an expression,
        // the old text and the new text, in which one of the first two is "".
        var DeriveCookieRewrite = func(annotations Annotations, attribute string) {
          s, setting := annotations.settings, "response-cookie-" + attribute
          pair := regexp(` +`).Split(s[setting], 2)
          pattern, from, to := "", Unquote(pair[0]), Unquote(pair[1])
          if parts := regexp(`^(~\*?)(.*)`).FindSubmatch(from); parts {
            operator, expression := parts[1], parts[2]
            if attribute == "domain" {
              operator = "~*"
            }
            pattern, from = Expression(operator, expression), ""
            // Lua knows groups only by number.
            _, namedGroups := NumberGroups(expression)
            to = NumberVariables(to, namedGroups)
          }
          hasValidVariables := IsTemplate(from + " " + to) or annotations.sources[setting].defersVariables
          if from + pattern == "" or not hasValidVariables {
            const problem = "the value is invalid. Use supported variables, and no lookbehind or backreferences"
            Invalid(annotations, setting, problem)
            return
          }
          Derive(annotations, setting, "nginx-cookie-" + attribute, []string{pattern, from, to})
          delete(s, setting)
        }
      %%}

  # Prints the step for each of those lists.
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
