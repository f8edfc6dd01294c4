templateSnippets:
  annotation-dialect-500-haproxytech:
    template: |
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%%-
        if origin := s | dig_string("*", "cors-origin-pattern"); origin != "*" {
          if IsRegex(origin) {
            Derive(a, "cors-origin-pattern", "cors-allow-origin-regex", origin)
          } else {
            Invalid(a, "cors-origin-pattern", "the value is invalid. Use * or a regular expression")
          }
        }
        if time := s["cors-max-duration"]; time {
          Derive(a, "cors-max-duration", "cors-max-age", toint(time) / 1000)
        }
        if target := tostring(s["request-redirect"]); regex_search(target, `^(https?://)?[-.\w]+(:\d+)?$`) {
          if target not contains "://" {
            target = "$scheme://" + target
          }
          Derive(a, "request-redirect", "temporary-redirect", target + "$request_uri")
          Derive(a, "request-redirect", "temporary-redirect-code", 302)
        } else if target != "" {
          Invalid(a, "request-redirect", "the value is invalid. Use a host, optionally with a scheme and port")
        }
      -%%}
