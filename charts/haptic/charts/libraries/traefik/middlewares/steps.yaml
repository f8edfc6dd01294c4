# Turns the Middlewares of a route and of its entry points into one chain of steps.
#
# Traefik's Middlewares run in the order written, and each sees the result of the one before. The settings behind
# annotations have a fixed order and one value each, so they cannot express that. Many routes share one Middleware, and
# an installation without the library must render what it did before.
#
# - A component checks and translates each Middleware one stage before the routes. A route joins the results, so it
#   reruns only when one of them changes.
# - Existing steps are used where they behave as Traefik does, which keeps headers, allow lists and passwords in native
#   rules. The others are in `base/lua/middleware/`. The library `traefik` declares and loads them, because every
#   declared step appears in the rendered files.
# - A response passes Middlewares in reverse order. Where two change one header, the earlier step is repeated after the
#   later one.
# - A route serves both ports with one map entry. If their entry points differ, each port's steps are nested in one
#   step. Unlike a marker that skips the following steps, it keeps its meaning when a path's other reading borrows the
#   route's guards.
#
# Routes with nested steps run in Lua.
#
# HAProxy cannot choose compression for each request, so `compress` selects a profile, and the frontends have the
# filter. An uncommon profile reloads at its first use. An internal hop could avoid that, but would proxy every request
# of the route twice.
#
# Rules resolve an auth host outside the cluster, because a server that is added at run time takes no resolver. A
# request now and then waits for DNS.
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
            return findByID(tostring(reference), namespace)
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

        // `chains` has the keys of the chains that lead to the reference.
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
            var m Middleware = value
            switch {
            case not exists:
              subject := "Middleware " + toJSON(abbreviate(key, 200))
              return nil, location + subject + " does not exist. Create it, or correct the name"
            case m.problem != "":
              return nil, "Middleware " + key + ": " + m.problem
            case next.Chains contains key:
              return nil, location + "the reference to " + key + " forms a cycle. Remove it"
            case m.kind == "chain":
              chains := append(next.Chains, key)
              members := toSlice(m.settings.middlewares) | map(each => pending{each, m.namespace, chains})
              queue = append(members, queue...)
            default:
              resolved = append(resolved, m)
            }
          }
          return resolved, ""
        }
      %%}

  util-traefik-middlewares:
    template: |
      {%- import "util-guard-origins" for FromRoute, NoteGuardOrigin -%}
      {%- import "util-route-filters" for Filter, ReadSteps, StepDefinition -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-access" for BasicAuthSteps, RateLimitSteps -%}
      {%- import "util-traefik-errors" for ErrorsSteps -%}
      {%- import "util-traefik-forward-auth" for ForwardAuthSteps -%}
      {%- import "util-traefik-middleware" for Middleware, ResponseHeader -%}
      {%- import "util-traefik-middleware-references" for ResolveMiddlewares -%}
      {%%
        const maxEncodedLength = 100000

        type MiddlewareUse struct {
          // The route's object, its kind as in a route id, and its AgeRank.
          Object any
          Kind, Rank string
          // Where the object names the Middlewares, for Events.
          Field string
          // Each is NAMESPACE-NAME@kubernetescrd, or has a `name` and perhaps a `namespace`.
          References []any
          // The entry points on which the route is served. Without any, it is served on all.
          EntryPoints []string
        }

        type MiddlewareChain struct {
          Steps string
          // For Compress of util-traefik-compression.
          CompressedTypes string
          // Why the route must answer 503, or "".
          Problem string
        }

        // Limits steps to the requests of one port. "" stands for all.
        var onPort = func(port string, steps string) string {
          if port == "" or steps == "" {
            return steps
          }
          // A redirect alone does not make every route count as guarded.
          if ReadSteps(steps) | filter(step => StepDefinition(step.Name).guard and step.Name != "scheme_redirect") {
            return Filter("port_guards", port, steps)
          }
          return Filter("port_filters", port, steps)
        }

        var requestSteps = func(m Middleware, use MiddlewareUse) (string, string) {
          switch m.kind {
          case "basicAuth":
            return BasicAuthSteps(m, use.Object, OwnerID(use.Kind, use.Object), use.Rank)
          case "forwardAuth":
            return ForwardAuthSteps(m)
          case "errors":
            return ErrorsSteps(m)
          case "rateLimit":
            return RateLimitSteps(m, use.Object.metadata.namespace), ""
          }
          return m.steps, ""
        }

        // A response passes Middlewares in reverse order, but steps in their own. So `outer` has the steps of earlier
        // Middlewares by response header, to be repeated after a later one that changes the same header.
        var translate = func(use MiddlewareUse, port string, outer map[string]string) MiddlewareChain {
          middlewares, problem := ResolveMiddlewares(use.References, use.Object.metadata.namespace)
          chain := MiddlewareChain{Problem: problem}
          for m in middlewares {
            steps, problem := requestSteps(m, use)
            // A nested limit would share its stick counter with the route's first.
            if m.kind == "inFlightReq" and port != "" {
              problem = "spec.inFlightReq needs entry points with the same Middlewares. Name it on the routes instead"
            }
            if problem != "" {
              return MiddlewareChain{Problem: "Middleware " + m.namespace + "/" + m.name + ": " + problem}
            }
            own := map[string]string{}
            for header in m.responseHeaders {
              own[header.name] += header.step
            }
            for name, step := range own {
              steps += step + outer[name]
              outer[name] = onPort(port, step) + outer[name]
            }
            chain.Steps += steps
            if len(chain.Steps) > maxEncodedLength {
              return MiddlewareChain{Problem: "its Middlewares exceed 100 kB when encoded. Shorten them"}
            }
            if m.kind == "compress" {
              chain.CompressedTypes = m.settings.types
            }
          }
          return chain
        }

        // The references of these entry points by port. If all ports have the same, they are under "".
        var entryPointReferences = func(names []string) map[string][]any {
          byPort := map[string][]any{}
          for name, entryPoint := range extraContext.traefik.entryPoints {
            if entryPoint and entryPoint.protocol != "tcp" and (not names or names contains name) {
              earlier := toSlice(byPort[tostring(entryPoint.port)])
              added := toSlice(entryPoint.middlewares) | reject(each => earlier contains each)
              byPort[tostring(entryPoint.port)] = append(earlier, added...)
            }
          }
          ports := keys(byPort)
          if len(unique(ports | map(port => toJSON(byPort[port])))) == 1 {
            return map[string][]any{"": byPort[ports[0]]}
          }
          return byPort
        }

        // Translates the Middlewares of the entry points and then the route's own, and records any problem.
        var UseMiddlewares = func(use MiddlewareUse) MiddlewareChain {
          result, outer := MiddlewareChain{}, map[string]string{}
          add := func(port string, list MiddlewareUse) {
            if not list.References {
              return
            }
            chain := translate(list, port, outer)
            if chain.Problem != "" {
              problem := list.Field + ": " + chain.Problem
              recordEvent(use.Object, "MiddlewareUnavailable", problem + ". Until then, its requests get 503.")
              chain.Steps = Filter("respond", 503)
              if port == "" {
                result.Problem = problem
              }
            }
            result.Steps += onPort(port, chain.Steps)
            if chain.CompressedTypes != "" {
              result.CompressedTypes = chain.CompressedTypes
            }
          }
          for port, references := range entryPointReferences(use.EntryPoints) {
            list := use
            list.Field, list.References = "extraContext.traefik.entryPoints", references
            add(port, list)
          }
          inherited := result.Steps
          add("", use)
          NoteGuardOrigin(trimPrefix(result.Steps, inherited), FromRoute)
          return result
        }
      %%}
