# Rejects a configuration whose extraContext.routeDefaults, the cluster's default annotations, cannot be read.
templateSnippets:
  features-030-check-route-defaults:
    template: |
      {%- import "util-annotation-entries" for DefaultEntry -%}
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-route-features" for IsInherited -%}
      {%%-
        for name, value := range extraContext.routeDefaults {
          entry, subject := DefaultEntry(name), "extraContext.routeDefaults." + name
          if entry.status == "unknown" or entry.status == "unsupported" {
            fail(subject + " is not a supported annotation. Use a name from haproxy-haptic.org/, without the prefix.")
          }
          if not IsInherited(entry) or hasPrefix(name, "auth-tls-") {
            fail(subject + " cannot be a default. Set it on the Ingress.")
          }
          _, isList := value.([]any)
          _, isMap := value.(map[string]any)
          if isNil(value) or isList or isMap {
            fail(subject + " must be text, as in an annotation. Separate the items of a list with commas.")
          }
          if _, expected := ParseValue(entry, strip(tostring(value))); expected != "" {
            fail(subject + " is " + toJSON(value) + ". Use " + expected + ".")
          }
        }
      -%%}
