templateSnippets:
  util-traefik-middlewares:
    template: |
      {%%
        type MiddlewareUse struct {
          // The route's object, its kind as in a route id, and its AgeRank.
          Object any
          Kind, Rank string
          // Where the object names the Middlewares, for Events.
          Field string
          // Each has a `name` and may have a `namespace`.
          References []any
          // The entry points on which the route is served. Without any, it is served on all.
          EntryPoints []string
        }

        // Returns the steps of the entry points' and the route's Middlewares, and whether they can be enforced.
        var MiddlewareSteps = func(use MiddlewareUse) (string, bool) {
          if use.References {
            recordEvent(use.Object, "InvalidBackend", use.Field + ": Middlewares are not supported.")
          }
          return "", not use.References
        }
      %%}
