templatingSettings:
  extraContext:
    traefik:
      # The namespace whose TLSStore and TLSOption named "default" apply to all routes.
      tlsNamespace: ""
      # Accepts any certificate from the HTTPS backends that have no ServersTransport.
      insecureSkipVerify: false
      # Matches the prefixes of Traefik's Ingresses by segments instead of characters.
      strictPrefixMatching: false

templateSnippets:
  util-traefik-sources:
    template: |
      {%%
        // The bindings of a component for "ingresses" and for plurals of Traefik's kinds, whose CRDs may be missing.
        var Sources = func(kinds ...string) string {
          bindings := map[string]any{}
          for kind in kinds {
            for alias in []string{kind, "traefik" + kind, "containous" + kind} {
              if alias == "ingresses" or templateSnippets contains "traefik-watch-" + alias {
                bindings[alias] = map[string]any{}
              }
            }
          }
          return toJSON(bindings)
        }
      %%}

  util-traefik-fields:
    template: |
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%%
        const AnnotationPrefix = "traefik.ingress.kubernetes.io/"

        var IsTrue = func(value any) bool {
          return []string{"true", "t", "1"} contains toLower(tostring(value))
        }

        var CloseRoute = func(route map[string]any) {
          route["backend"], route["closed"] = "service_unavailable", true
          route["policy"] = RespondStep(Response{Status: 503})
        }

        // `problem` names the field, and ends with the fix.
        var ReportClosed = func(object any, reason string, problem string) {
          effect := ". Until then, its requests get 503."
          if object.kind == "IngressRouteTCP" {
            effect = ". Until then, its connections are closed."
          }
          recordEvent(object, reason, abbreviate(problem, 900) + effect, "error")
        }

        var ReportIgnored = func(object any, field string) {
          recordEvent(object, "FieldIgnored", abbreviate(field, 400) + " is ignored, because HAPTIC has no equivalent.")
        }

        // Reports the fields of `value` that are set and not among the `supported` names. Returns false if one is not
        // among the `tuning` names either, and so may be a guard.
        var CheckFields = func(object any, location string, value any, supported string, tuning string) bool {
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

  util-traefik-lookup:
    template: |
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%
        const CrossNamespaceAdvice = "Move it, or set extraContext.traefik.allowCrossNamespace"

        // The objects that NAMESPACE-NAME can stand for. With Traefik's safeNaming, it is NAMESPACE_NAME.
        var findByJoinedName = func(kinds string, joined string) []any {
          if parts := split(joined, "_"); len(parts) == 2 {
            return []any{TraefikObject(kinds, parts[0], parts[1])}
          }
          words, found := split(joined, "-"), []any{}
          for i := 1; i < min(len(words), 33); i++ {
            found = append(found, TraefikObject(kinds, join(words[:i], "-"), join(words[i:], "-")))
          }
          return found
        }

        // Finds the object that `reference` names, with `name` and `namespace` or as NAMESPACE-NAME@kubernetescrd.
        // `kinds` is a plural, as for TraefikObject. Returns the object, or the problem and its fix.
        var LookUp = func(from any, kinds string, reference any) (any, string) {
          name, own := tostring(reference.name), tostring(from.metadata.namespace)
          subject := toJSON(abbreviate(name, 320))
          var found []any
          switch {
          case hasSuffix(name, "@kubernetescrd"):
            found = findByJoinedName(kinds, trimSuffix(name, "@kubernetescrd"))
          case name contains "@":
            return nil, subject + " belongs to another provider. Create a Kubernetes object for it"
          case not reference.namespace:
            found = []any{TraefikObject(kinds, own, name)}
          default:
            found = []any{TraefikObject(kinds, reference.namespace, name)}
          }
          found = found | reject(each => isNil(each))
          if len(found) == 0 {
            return nil, subject + " does not exist. Create it, or correct the name"
          } else if len(found) > 1 {
            return nil, subject + " fits objects in several namespaces. Rename one"
          }
          // Traefik lets an annotation name any namespace, but a ServersTransport can hold that one's client key.
          isOpen := extraContext.traefik.allowCrossNamespace or from.kind == "Ingress" and kinds == "TLSOptions"
          if found[0].metadata.namespace != own and not isOpen {
            return nil, subject + " is in another namespace. " + CrossNamespaceAdvice
          }
          return found[0], ""
        }
      %%}
