# Finds the Middlewares that a route or an entry point names, and expands their chains.
templateSnippets:
  util-traefik-middleware-references:
    template: |
      {%- import "util-traefik-middleware" for Middleware -%}
      {%%
        // Bounds the chains of one list, also those that repeat each other.
        const maxMiddlewares = 64
        const provider = "@kubernetescrd"

        // Returns the NAMESPACE/NAME that ID@kubernetescrd means, or else a problem.
        var findByID = func(name string, namespace string) (string, string) {
          quoted := toJSON(abbreviate(name, 200))
          if hasSuffix(name, "@file") {
            if key := extraContext.traefik.fileMiddlewares[trimSuffix(name, "@file")]; key {
              return key, ""
            }
            return "", quoted + " names no Middleware object. Map it to one in extraContext.traefik.fileMiddlewares"
          } else if not hasSuffix(name, provider) {
            return "", quoted + " names no Middleware object. Create one, and write NAMESPACE-NAME" + provider
          }
          id := trimSuffix(name, provider)
          // With Traefik's safeNaming, it is NAMESPACE_NAME.
          if id contains "_" {
            return replace(id, "_", "/"), ""
          }
          found := shared.SelectValues("route-inputs", "traefik-middleware-ids/" + id)
          if len(found) == 0 {
            isOwnName := len(shared.SelectValues("route-inputs", "traefik-middleware-ids/" + namespace + "-" + id)) > 0
            if isOwnName or id not contains "-" {
              example := toJSON(namespace + "-" + abbreviate(name, 200))
              return "", quoted + " lacks the Middleware's namespace. Put it first, as in " + example
            }
            return "", "Middleware " + quoted + " does not exist. Create it, or correct the name"
          } else if len(found) > 1 {
            return "", quoted + " can mean " + join(sort_strings(found), " or ") + ". Rename one of them"
          }
          return found[0], ""
        }

        // A reference is a text from an annotation or an entry point, which may name any namespace, or else an object
        // with a `name` and perhaps a `namespace`.
        var findKey = func(reference any, namespace string) (string, string) {
          if _, isObject := reference.(map[string]any); not isObject {
            return findByID(reference, namespace)
          }
          name := tostring(reference.name)
          namesOther := reference.namespace and reference.namespace != namespace and not hasSuffix(name, "@file")
          mayLeave := hasSuffix(name, provider) or namesOther
          if mayLeave and extraContext.traefik.allowCrossNamespace != true {
            subject := "the reference to " + toJSON(abbreviate(name, 200))
            return "", subject + " needs extraContext.traefik.allowCrossNamespace"
          } else if name contains "@" {
            return findByID(name, namespace)
          } else if reference.namespace {
            namespace = tostring(reference.namespace)
          }
          return namespace + "/" + name, ""
        }

        // A reference that is still to be resolved. `Chains` has the keys of the chains that lead to it.
        type pending struct { Reference any; Namespace string; Chains []string }

        // Returns the Middlewares in order, with each chain replaced by its members, or else a problem.
        var ResolveMiddlewares = func(references []any, namespace string) ([]Middleware, string) {
          queue, resolved := references | map(each => pending{each, namespace, nil}), []Middleware{}
          for count := 0; len(queue) > 0; count++ {
            if count + len(queue) > maxMiddlewares {
              return nil, sprintf("it leads to more than %d Middlewares. Use fewer", maxMiddlewares)
            }
            next, location := queue[0], ""
            queue = queue[1:]
            if next.Chains {
              location = "Middleware " + next.Chains[len(next.Chains) - 1] + ": spec.chain.middlewares: "
            }
            key, problem := findKey(next.Reference, next.Namespace)
            if problem != "" {
              return nil, location + problem
            }
            value, exists := shared.Select("route-inputs", "traefik-middlewares", key)
            var middleware Middleware = value
            switch {
            case not exists:
              subject := "Middleware " + toJSON(abbreviate(key, 200))
              return nil, location + subject + " does not exist. Create it, or correct the name"
            case middleware.problem != "":
              return nil, "Middleware " + key + ": " + middleware.problem
            case next.Chains contains key:
              return nil, location + "the reference to " + key + " forms a cycle. Remove it"
            case middleware.kind == "chain":
              chains := append(next.Chains, key)
              members := toSlice(middleware.settings.middlewares) |
                map(each => pending{each, middleware.namespace, chains})
              queue = append(members, queue...)
            default:
              resolved = append(resolved, middleware)
            }
          }
          return resolved, ""
        }
      %%}
