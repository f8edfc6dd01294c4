# buffering.
templateSnippets:
  util-traefik-bodies:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-traefik-middleware" -%}
      {%%
        var ReadBuffering = func(m Middleware, settings any) {
          if limit := toint(settings.maxRequestBodyBytes); limit > 0 {
            m.steps = Filter("body_size", limit) + Filter("count_body", limit)
          }
          if toint(settings.maxResponseBodyBytes) > 0 {
            Unenforced(m, "maxResponseBodyBytes", "cannot be enforced, because responses are streamed. Remove it")
          }
        }
      %%}
