# Rewrites the Location of a pod's response if proxy-redirect-from is an expression. Literal text uses the common step.
templateSnippets:
  # A $ in an expression starts no variable.
  # Inherits: entry
  annotation-expand-610-nginx-redirect:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%%-
        isRedirect := entry.expands == "nginx" and entry.setting == "response-location-rewrite-from"
        if isRedirect and regex_search(entry.text, `^["']?~`) {
          entry["type"] = "text"
          entry.defersVariables, entry.isExpression = false, true
        }
      -%%}

  # Inherits: a, s
  annotation-dialect-745-nginx-redirect:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-nginx-redirects" for DeriveLocationRewrite -%}
      {%%-
        if s["response-location-rewrite-to"] == "off" and a.sources["response-location-rewrite-to"].expands == "nginx" {
          delete(s, "response-location-rewrite-from")
        }
        if s["response-location-rewrite-from"] and a.sources["response-location-rewrite-from"].isExpression {
          DeriveLocationRewrite(a)
        }
      -%%}

  util-nginx-redirects:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-values" for Unquote -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-nginx-directives" for Expression -%}
      {%- import "util-nginx-groups" for NumberGroups, NumberVariables -%}
      {%%
        // Replaces the setting for the old text with nginx-redirect, which has the expression.
        var DeriveLocationRewrite = func(annotations Annotations) {
          const from, to = "response-location-rewrite-from", "response-location-rewrite-to"
          s := annotations.settings
          // The operator and the expression.
          parts := regexp(`^(~\*?)(.+)`).FindSubmatch(Unquote(s[from]))
          if not parts or Expression(parts[1], parts[2]) == "" {
            Invalid(annotations, from, "the value is invalid. Use an expression without lookbehind or backreferences")
          } else if not s[to] {
            Invalid(annotations, from, "it needs proxy-redirect-to")
          } else {
            // Lua knows groups only by number.
            _, namedGroups := NumberGroups(parts[2])
            s[to] = NumberVariables(Unquote(s[to]), namedGroups)
            Derive(annotations, from, "nginx-redirect", Expression(parts[1], parts[2]))
          }
          delete(s, from)
        }
      %%}

  # Inherits: s
  annotation-policy-156-nginx-redirect:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        // Only DeriveLocationRewrite writes it, so no catalog declares it.
        if pattern := dig(s, "nginx-redirect"); pattern {
          show Filter("nginx_redirect", pattern, s["response-location-rewrite-to"])
        }
      -%%}

  global-settings-420-nginx-redirects:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-redirects.lua", render "nginx-redirects.lua") -}}
