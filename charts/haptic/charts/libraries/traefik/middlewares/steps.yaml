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
  util-traefik-middlewares:
    template: |
      {%- import "util-guard-origins" for FromRoute, NoteGuardOrigin -%}
      {%- import "util-object-records" -%}
      {%- import "util-route-filters" for Filter, ReadSteps, StepDefinition -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-access" for BasicAuthSteps, RateLimitSteps -%}
      {%- import "util-traefik-errors" for ErrorsSteps -%}
      {%- import "util-traefik-forward-auth" for ForwardAuthSteps -%}
      {%- import "util-traefik-middleware" for Middleware -%}
      {%- import "util-traefik-middleware-references" for ResolveMiddlewares -%}
      {%%
        const maxEncodedLength = 100000

        type MiddlewareUse struct {
          // The route's object, its kind as in a route id, and its AgeRank.
          Object KubeObject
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

        // Returns the steps, or else a problem. Some kinds depend on the route or on other objects.
        var requestSteps = func(middleware Middleware, use MiddlewareUse) (string, string) {
          switch middleware.kind {
          case "basicAuth":
            return BasicAuthSteps(middleware, use.Object, OwnerID(use.Kind, use.Object), use.Rank)
          case "forwardAuth":
            return ForwardAuthSteps(middleware)
          case "errors":
            return ErrorsSteps(middleware)
          case "rateLimit":
            return RateLimitSteps(middleware, use.Object.metadata.namespace), ""
          }
          return middleware.steps, ""
        }

        // Translates one list of Middlewares. A response passes them in reverse order, but steps in their own. So
        // `outerSteps` has the earlier steps by response header, to be repeated after a later one for that header.
        var translate = func(use MiddlewareUse, port string, outerSteps map[string]string) MiddlewareChain {
          middlewares, problem := ResolveMiddlewares(use.References, use.Object.metadata.namespace)
          chain := MiddlewareChain{Problem: problem}
          for middleware in middlewares {
            steps, problem := requestSteps(middleware, use)
            // A nested limit would share its stick counter with the route's first.
            if middleware.kind == "inFlightReq" and port != "" {
              problem = "spec.inFlightReq needs entry points with the same Middlewares. Name it on the routes instead"
            }
            if problem != "" {
              key := middleware.namespace + "/" + middleware.name
              return MiddlewareChain{Problem: "Middleware " + key + ": " + problem}
            }
            own := map[string]string{}
            for header in middleware.responseHeaders {
              own[header.name] += header.step
            }
            for name, step := range own {
              steps += step + outerSteps[name]
              outerSteps[name] = onPort(port, step) + outerSteps[name]
            }
            chain.Steps += steps
            if len(chain.Steps) > maxEncodedLength {
              return MiddlewareChain{Problem: "its Middlewares exceed 100 kB when encoded. Shorten them"}
            }
            if middleware.kind == "compress" {
              chain.CompressedTypes = middleware.settings.types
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
          result, outerSteps := MiddlewareChain{}, map[string]string{}
          add := func(port string, list MiddlewareUse) {
            if not list.References {
              return
            }
            chain := translate(list, port, outerSteps)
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
