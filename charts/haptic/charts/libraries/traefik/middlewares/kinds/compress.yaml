# Translates the Middleware compress to settings of the route's backends.
#
# A backend that HAProxy adds at run time inherits the compression settings of its profile, but gets no filter. So the
# frontends have the filter, which does nothing for a backend without such settings.
templateSnippets:
  util-traefik-compress:
    template: |
      {%- import "util-traefik-middleware" for Ignore, Middleware -%}
      {%%
        type compressSpec record { excludedContentTypes, includedContentTypes, encodings []any }

        // HAProxy can list the types to compress, but not exceptions.
        var TextTypes = []string{
          "text/html", "text/plain", "text/css", "text/csv", "text/javascript", "text/xml", "application/javascript",
          "application/json", "application/wasm", "application/xml", "image/svg+xml",
        }
        // A line of haproxy.cfg has at most 64 words.
        const maxTypes = 60

        // Media types without their parameters.
        var readTypes = func(list []string) []string {
          return list | map(each => toLower(strip(split(each, ";")[0])))
        }

        var ReadCompress = func(middleware Middleware, settings compressSpec) {
          excluded := readTypes(toStringSlice(settings.excludedContentTypes))
          included := readTypes(toStringSlice(settings.includedContentTypes))
          if not included {
            included = TextTypes | reject(each => excluded contains each)
          }
          types := included | filter(each => regex_search(each, `^[-+.\w]{1,30}/[-+.\w]{1,90}$`))
          types = types[:min(len(types), maxTypes)]
          if len(types) < len(included) {
            Ignore(middleware, "includedContentTypes in part")
          }
          if settings.encodings and settings.encodings not contains "gzip" {
            Ignore(middleware, "encodings")
          }
          middleware.settings = map[string]any{"types": join(types, " ")}
        }
      %%}

  util-traefik-compression:
    template: |
      {%- import "util-compression" for CompressionLines -%}
      {%- import "util-route-records" -%}
      {%%
        // Makes the backend with these options compress the media types, unless it has settings of its own for that.
        var Compress = func(serverOpts BackendSpec, types string) {
          lines := toStringSlice(serverOpts.body)
          if types == "" or serverOpts.mode == "tcp" or lines | filter(line => hasPrefix(line, "compression ")) {
            return
          }
          // HAProxy demands this line in a backend with other filters.
          if lines | filter(line => hasPrefix(line, "filter ")) {
            serverOpts.body = append([]string{"filter compression # haptic:no-guard"}, lines...)
          }
          serverOpts.profile = append(toStringSlice(serverOpts.profile), CompressionLines("gzip", types)...)
        }
      %%}

  frontend-filters-900-traefik-compression:
    template: &filter |
      {% if capabilities.supports_dynamic_backends %}
          filter comp-res # haptic:no-guard
      {% end %}

  hop-filters-700-traefik-compression:
    template: *filter

  # Declares the usual profiles in advance, so that their first use needs no reload.
  features-130-traefik-compression-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- import "util-backend-protocols" for HTTP2Rules -%}
      {%- import "util-traefik-compress" for TextTypes -%}
      {%- import "util-traefik-compression" for Compress -%}
      {%%-
        if not capabilities.supports_dynamic_backends {
          return
        }
        options := map[string]any{"purpose": "Compression"}
        Compress(options, join(TextTypes, " "))
        Profile("", options)
        Profile("", merge(options, map[string]any{"settings": map[string]any{"timeout tunnel": ""}}))
        for isTLS in []bool{false, true} {
          lines := append(toStringSlice(options.profile), HTTP2Rules(isTLS)...)
          Profile("", map[string]any{"profile": lines, "purpose": "Compression, HTTP/2"})
        }
      -%%}
