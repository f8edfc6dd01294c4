# buffering and compress.
templatingSettings:
  extraContext:
    routeSteps:
      # Its script is always loaded with this library.
      count_body: {fields: "limit:int", feature: ""}

templateSnippets:
  util-traefik-bodies:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-traefik-middleware" -%}
      {%%
        // HAProxy can list the types to compress, but not exceptions.
        var textTypes = []string{
          "text/html", "text/plain", "text/css", "text/csv", "text/javascript", "text/xml", "application/javascript",
          "application/json", "application/wasm", "application/xml", "image/svg+xml",
        }
        // A line of haproxy.cfg has at most 64 words.
        const maxTypes = 60

        var ReadBuffering = func(m Middleware, settings any) {
          if limit := toint(settings.maxRequestBodyBytes); limit > 0 {
            m.steps = Filter("body_size", limit) + Filter("count_body", limit)
          }
          if toint(settings.maxResponseBodyBytes) > 0 {
            Unenforced(m, "maxResponseBodyBytes", "cannot be enforced, because responses are streamed. Remove it")
          }
        }

        var readTypes = func(list any) []string {
          return toStringSlice(list) | map(each => toLower(strip(split(each, ";")[0])))
        }

        var ReadCompress = func(m Middleware, settings any) {
          excluded, included := readTypes(settings.excludedContentTypes), readTypes(settings.includedContentTypes)
          if not included {
            included = textTypes | reject(each => excluded contains each)
          }
          types := included | filter(each => regex_search(each, `^[-+.\w]{1,30}/[-+.\w]{1,90}$`))
          types = types[:min(len(types), maxTypes)]
          if len(types) < len(included) {
            Ignore(m, "includedContentTypes in part")
          }
          if settings.encodings and settings.encodings not contains "gzip" {
            Ignore(m, "encodings")
          }
          m.settings = map[string]any{"types": join(types, " ")}
        }
      %%}

  util-traefik-compression:
    template: |
      {%%
        // Makes the backend with these options compress the media types, unless it has settings of its own for that.
        var Compress = func(serverOpts map[string]any, types string) {
          lines := toStringSlice(serverOpts.body)
          if types == "" or serverOpts.mode == "tcp" or lines | filter(line => hasPrefix(line, "compression ")) {
            return
          }
          // HAProxy adds this filter by itself only if there is no other.
          if lines | filter(line => hasPrefix(line, "filter ")) {
            lines = append([]string{"filter compression # haptic:no-guard"}, lines...)
          }
          // Not in the profile: a backend that HAProxy adds at run time does not compress.
          serverOpts["body"] = append(lines, "compression algo gzip", "compression type " + types)
        }
      %%}

  # The hop of base/route/body-hop.yaml counts bodies of unknown length. The library nginx-ingress may have added it.
  util-traefik-body-hop:
    template: |
      {%%
        var LacksBodyHop = func() bool {
          return templateSnippets not contains "frontends-510-nginx-body-limit"
        }
      %%}

  global-settings-410-traefik-body-limit:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ LoadLua("body-limit.lua", render "body-limit.lua") }}{% end -%}

  internal-hops-400-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}1{% end -%}

  route-native-access-500-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ render "body-hop-native-rules" }}{% end -%}

  frontend-filters-900-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ render "body-hop-wait" }}{% end -%}

  frontend-switching-900-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ render "body-hop-switch" }}{% end -%}

  error-hop-backend-500-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ render "body-hop-error-backend" }}{% end -%}

  error-hop-frontend-500-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ render "body-hop-error-frontend" }}{% end -%}

  frontends-510-traefik-body-limit:
    template: |
      {%- import "util-traefik-body-hop" for LacksBodyHop -%}
      {%- if LacksBodyHop() %}{{ render "body-hop-proxies" }}{% end -%}
