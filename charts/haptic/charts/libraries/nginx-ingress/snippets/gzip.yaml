# Translates gzip and its options at the top of a snippet to the settings for compression.
templateSnippets:
  util-nginx-gzip:
    template: |
      {%%
        // Whether the directive is translated, or only tunes NGINX's compressor.
        var IsGzipDirective = func(name string, args []string) bool {
          const translated = `gzip (on|off)|gzip_types( ([-.+\w]+/[-.+\w*]+|\*))+|gzip_min_length \d{1,6}[kK]?`
          const tuning = `gzip_(comp_level|buffers|vary|proxied|http_version|static) .+|gzip_disable (?i:msie).*`
          return regex_search(name + " " + join(args, " "), "^(" + translated + "|" + tuning + ")$")
        }
      %%}

  # Hosts differ in their server-snippet, so each gets its own copy of the settings.
  # Inherits: options
  ingress-host-640-nginx-gzip:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-gzip-settings" for WithGzipSettings -%}
      {%%-
        own, global := options.annotations.settings["configuration-snippet"], extraContext.nginxIngress
        if not (own or options.nginxServer) or renderSubject.rejected {
          return
        }
        // A later one overrides an earlier one.
        texts := toStringSlice([]any{global.serverSnippet, options.nginxServer.text, global.locationSnippet, own})
        if texts | filter(text => text contains "gzip") {
          options.annotations = WithGzipSettings(options.annotations, texts)
        }
      -%%}

  util-nginx-gzip-settings:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-nginx-copy-annotations" for CopyAnnotations -%}
      {%- import "util-nginx-gzip" for IsGzipDirective -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-snippet" for ParseSnippet -%}
      {%%
        // The arguments of each gzip directive, by its name.
        var readGzipDirectives = func(snippets []string) map[string][]string {
          given := map[string][]string{"gzip": {}, "gzip_types": {}, "gzip_min_length": {}}
          for text in snippets {
            directives, _ := ParseSnippet(text)
            for directive in directives | filter(each => IsGzipDirective(each.name, each.args)) {
              given[directive.name] = directive.args
            }
          }
          return given
        }

        // Returns a copy with the snippets' settings. They override the cluster's defaults, but no annotation.
        var WithGzipSettings = func(own Annotations, snippets []string) Annotations {
          given, annotations := readGzipDirectives(snippets), CopyAnnotations(own)
          s, sources := annotations.settings, annotations.sources
          set := func(setting string, value any) {
            if isNil(s[setting]) or sources[setting].layer == "extraContext.routeDefaults" {
              s[setting], sources[setting] = value, Origin{key: "gzip in an NGINX snippet"}
            }
          }

          wasEnabled := s["compress-enable"]
          if given["gzip"] {
            set("compress-enable", given["gzip"][0] == "on")
          }
          types := append([]string{"text/html"}, given["gzip_types"]...)
          hasOwnTypes := given["gzip_types"] or not wasEnabled
          if s["compress-enable"] and hasOwnTypes and types not contains "*" {
            // NGINX takes text/* literally, so it matches nothing.
            set("compress-types", toSlice(unique(types | reject(each => each contains "*"))))
          }
          if length := given["gzip_min_length"]; length {
            annotations.gzipMinLength, _ = ParseValue(map[string]any{"type": "size"}, length[0])
          }
          return annotations
        }
      %%}

  # Applies gzip_min_length.
  # Inherits: add, options, s, serverOpts
  annotation-backend-610-nginx-gzip:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%-
        length := toint(options.annotations.gzipMinLength)
        compresses := s["compress-enable"] and serverOpts.mode != "tcp"
        if length > 0 and compresses and capabilities.supports_compression_min_size {
          add("body", sprintf("compression minsize-res %d", length))
        }
      -%%}
