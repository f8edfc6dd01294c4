# Closes routes, and tells their authors in Events which fields are not supported.
templateSnippets:
  util-traefik-fields:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-records" -%}
      {%%
        const AnnotationPrefix = "traefik.ingress.kubernetes.io/"

        // Reads a bool of a spec or the text of an annotation.
        var IsTrue = func(value any) bool {
          return []string{"true", "t", "1"} contains toLower(value)
        }

        // Makes the route answer 503.
        var CloseRoute = func(route RouteView) {
          route.backend, route.closed = "service_unavailable", true
          route.policy = RespondStep(Response{Status: 503})
        }

        // `problem` names the field, and ends with the fix.
        var ReportClosed = func(object KubeObject, reason string, problem string) {
          effect := ". Until then, its requests get 503."
          if object.kind == "IngressRouteTCP" {
            effect = ". Until then, its connections are closed."
          }
          recordEvent(object, reason, abbreviate(problem, 900) + effect, "error")
        }

        var ReportIgnored = func(object KubeObject, field string) {
          recordEvent(object, "FieldIgnored", abbreviate(field, 400) + " is ignored, because HAPTIC has no equivalent.")
        }

        // Reports the fields of `value` that are set and not among the `supported` names. Returns false if one is not
        // among the `tuning` names either, and so may be a guard.
        var CheckFields = func(object KubeObject, location string, value any, supported string, tuning string) bool {
          isUnderstood := true
          for name in keys(value) | reject(each => split(supported, " ") contains each or not value[each]) {
            if split(tuning, " ") contains name {
              ReportIgnored(object, location + "." + name)
            } else {
              const problem = " is not supported. Correct its name, or remove it"
              ReportClosed(object, "UnsupportedField", location + "." + name + problem)
              isUnderstood = false
            }
          }
          return isUnderstood
        }
      %%}
