# proxy-redirect-from with an expression. Literal text uses the common step.
templateSnippets:
  # A $ in an expression starts no variable.
  # Inherits: entry
  annotation-expand-610-nginx-redirect:
    template: |
      {%%-
        isRedirect := entry.expands == "nginx" and entry.setting == "response-location-rewrite-from"
        if isRedirect and regex_search(entry.text, `^["']?~`) {
          entry["type"], entry["defersVariables"], entry["isExpression"] = "text", false, true
        }
      -%%}

  # Inherits: a, s
  annotation-dialect-745-nginx-redirect:
    template: |
      {%%-
        if s["response-location-rewrite-to"] == "off" and a.sources["response-location-rewrite-to"].expands == "nginx" {
          delete(s, "response-location-rewrite-from")
        }
        if s["response-location-rewrite-from"] and a.sources["response-location-rewrite-from"].isExpression {
          _ = render "nginx-redirect-setting" inherit_context
        }
      -%%}

  # Inherits: a, s
  nginx-redirect-setting:
    template: |
      {%- import "util-annotation-values" for Unquote -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-nginx-directives" for Expression -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%%-
        const from, to = "response-location-rewrite-from", "response-location-rewrite-to"
        parts := regexp(`^(~\*?)(.+)`).FindSubmatch(Unquote(s[from]))
        if not parts or Expression(parts[1], parts[2]) == "" {
          Invalid(a, from, "the value is invalid. Use an expression without lookbehind or backreferences")
        } else if not s[to] {
          Invalid(a, from, "it needs proxy-redirect-to")
        } else {
          // Lua knows groups only by number.
          _, numbers := NumberGroups(parts[2])
          s[to] = NumberVariables(Unquote(s[to]), numbers)
          Derive(a, from, "nginx-redirect", Expression(parts[1], parts[2]))
        }
        delete(s, from)
      -%%}

  # Inherits: s
  annotation-policy-156-nginx-redirect:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        // Only nginx-redirect-setting writes it, so no catalog declares it.
        if pattern := dig(s, "nginx-redirect"); pattern {
          show Filter("nginx_redirect", pattern, s["response-location-rewrite-to"])
        }
      -%%}

  global-settings-420-nginx-redirects:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-redirects.lua", render "nginx-redirects.lua") -}}
