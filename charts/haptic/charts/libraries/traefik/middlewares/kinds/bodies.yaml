# Translates the Middleware buffering to a limit on the size of request bodies.
templateSnippets:
  util-traefik-bodies:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-traefik-middleware" for Middleware, Unenforced -%}
      {%%
        type bufferingSpec record { maxRequestBodyBytes, maxResponseBodyBytes int }

        var ReadBuffering = func(middleware Middleware, settings bufferingSpec) {
          if limit := settings.maxRequestBodyBytes; limit > 0 {
            middleware.steps = Filter("body_size", limit) + Filter("count_body", limit)
          }
          if settings.maxResponseBodyBytes > 0 {
            Unenforced(middleware, "maxResponseBodyBytes",
              "cannot be enforced, because responses are streamed. Remove it")
          }
        }
      %%}
