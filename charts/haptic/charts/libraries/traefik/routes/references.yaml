# Finds the object that a route refers to. middlewares/references.yaml does that for HTTP Middlewares.
templateSnippets:
  util-traefik-lookup:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-traefik-records" -%}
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
        var LookUp = func(from KubeObject, kinds string, reference Reference) (any, string) {
          name, ownNamespace := reference.name, from.metadata.namespace
          subject := toJSON(abbreviate(name, 320))
          var found []any
          switch {
          case hasSuffix(name, "@kubernetescrd"):
            found = findByJoinedName(kinds, trimSuffix(name, "@kubernetescrd"))
          case name contains "@":
            return nil, subject + " belongs to another provider. Create a Kubernetes object for it"
          case not reference.namespace:
            found = []any{TraefikObject(kinds, ownNamespace, name)}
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
          mayLeave := extraContext.traefik.allowCrossNamespace or from.kind == "Ingress" and kinds == "TLSOptions"
          if found[0].metadata.namespace != ownNamespace and not mayLeave {
            return nil, subject + " is in another namespace. " + CrossNamespaceAdvice
          }
          return found[0], ""
        }
      %%}
