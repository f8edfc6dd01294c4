# The other controllers ignore the options of an auth service that has been removed. These options demand no sign-in,
# so they close no route. The pod may still trust the service's headers, so clients cannot send them.
templateSnippets:
  # Inherits: a, s
  annotation-policy-009-leftovers:
    template: |
      {%%-
        const describing = `^auth-(headers-\w+|method|request-redirect|signin-redirect-param)$`
        if a.kind == "ingress" and not a.sources["auth-url"] and not s.oauth and not s["host-defaults"] {
          for name in keys(s) | filter(each => regex_search(each, describing)) {
            _ = render "annotation-leftover" inherit_context
          }
        }
      -%%}

  # Inherits: a, name, s
  annotation-leftover:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotations" for Derive -%}
      {%%-
        origin := a.sources[name]
        if a.closed or origin.layer or []string{"nginx-ingress", "haproxy-ingress"} not contains origin.library {
          return
        }
        // An annotation that is not read may be the missing guard.
        for key in keys(a.object.metadata.annotations) {
          entry := AnnotationEntry(key, nil)
          if entry.status == "unknown" and entry.security or regex_search(key, `(?i)(^|[./])auth.?ur[il]$`) {
            return
          }
        }
        message := tostring(origin.key) + ": no auth service is asked without auth-url. Add that, or remove this."
        if name == "auth-headers-succeed" {
          if join(s[name], "") contains "*" {
            return
          }
          Derive(a, name, "request-remove-header", []any{})
          s["request-remove-header"] = append(toSlice(s["request-remove-header"]), toSlice(s[name])...)
          message += " These headers are removed from requests."
        }
        delete(s, name)
        recordEvent(a.object, "AnnotationValueSkipped", message)
      -%%}
