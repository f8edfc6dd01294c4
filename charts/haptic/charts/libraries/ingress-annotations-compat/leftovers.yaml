# Drops the options that are left over after an Ingress has lost its auth-url, as the other controllers do. They demand
# no sign-in, so they close no route. The pod may still trust the auth service's headers, so clients cannot send them.
templateSnippets:
  # Inherits: a, routeContext, s
  annotation-policy-009-leftovers:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-leftover-options" for DropLeftover -%}
      {%%-
        const authOptions = `^auth-(headers-\w+|method|request-redirect|signin-redirect-param)$`
        if a.kind == "ingress" and not a.sources["auth-url"] and not s.oauth and not s["host-defaults"] {
          for name in keys(s) | filter(each => regex_search(each, authOptions)) {
            DropLeftover(routeContext, name)
          }
        }
      -%%}

  util-leftover-options:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotations" for Derive -%}
      {%- import "util-object-records" for KubeObject -%}
      {%%
        // Whether an annotation that is not read may be the missing guard.
        var hasMisspelledGuard = func(object KubeObject) bool {
          for key in keys(object.metadata.annotations) {
            entry := AnnotationEntry(key, nil)
            if entry.status == "unknown" and entry.security or regex_search(key, `(?i)(^|[./])auth.?ur[il]$`) {
              return true
            }
          }
          return false
        }

        // Removes the option with a warning. One that stays closes the route (option-checks.yaml).
        var DropLeftover = func(context RouteContext, name string) {
          annotations, s := context.annotations, context.settings
          origin := annotations.sources[name]
          ignoresLeftovers := origin.library == "nginx-ingress" or origin.library == "haproxy-ingress"
          if annotations.closed or origin.layer or not ignoresLeftovers or hasMisspelledGuard(annotations.object) {
            return
          }
          message := origin.key + ": no auth service is asked without auth-url. Add that, or remove this."
          if name == "auth-headers-succeed" {
            // A pattern does not tell which headers to remove.
            if join(s[name], "") contains "*" {
              return
            }
            Derive(annotations, name, "request-remove-header", []any{})
            s["request-remove-header"] = append(toSlice(s["request-remove-header"]), toSlice(s[name])...)
            message += " These headers are removed from requests."
          }
          delete(s, name)
          recordEvent(annotations.object, "AnnotationValueSkipped", message)
        }
      %%}
