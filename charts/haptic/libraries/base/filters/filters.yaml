# Header, redirect, rewrite, CORS, mirror and split filters for any routing library. route-filters.lua lists them.
# They are loaded only if a snippet named uses-route-filters-* exists, and only requests with txn.filters enter Lua.
templateSnippets:
  util-route-filters:
    template: |
      {%%
        // HAProxy's runtime API takes map entries below 12 KiB. The rest is left for the key.
        const MaxChainLength = 10000

        // One step of a filter chain. A chain is the concatenation of its steps.
        var Filter = func(name string, arguments ...any) string {
          for _, argument := range arguments {
            name += "," + queryEscape(tostring(argument))
          }
          // Not ";": the runtime API could change such a value only by replacing the whole map.
          return name + "!"
        }

        // Changing the headers that frame a message would allow request smuggling.
        var IsModifiableHeader = func(name string) bool {
          return regex_search(name, "^[-!#$%&'*+.^`|~\\w]+$") and not regex_search(name, `^(?i)(content-length|transfer-encoding)$`)
        }

        // Every filter argument must pass this check.
        var IsHeaderValue = func(value string) bool {
          return not regex_search(value, `[\x00-\x08\x0a-\x1f\x7f]`)
        }
      %%}

  util-lua:
    template: |
      {%%
        // Registers a script and returns the global lines that load it. Before 3.4, per-thread loading ignores default-path.
        var LoadLua = func(name string, script string, arguments ...string) string {
          path := fileRegistry.Register("file", name, script)
          words := strip(path + " " + join(arguments, " "))
          return "    .if version_atleast(3.4)\n    lua-load-per-thread " + words + "\n    .else\n    lua-load " + words + "\n    .endif\n"
        }
      %%}

  # An address that only processes in the HAProxy pod can reach.
  util-internal-socket:
    template: |
      {% macro InternalSocket(name string) %}"abns@haptic-{{ name }}-${HAPTIC_BIND_ADDRESS-any}"{% end %}

  global-settings-400-route-filters:
    template: |
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-lua" for LoadLua %}
      {% if glob_match(templateSnippets, "uses-route-filters-*") %}
          .if version_atleast(3.1)
          tune.lua.bool-sample-conversion normal
          .endif
      {{ LoadLua("route-filters.lua", render "route-filters.lua") -}}
      {{ LoadLua("route-mirror.lua", render "route-mirror.lua", InternalSocket("mirror")) -}}
      {% end %}

  frontend-filters-400-route-filters:
    template: |
      {% if glob_match(templateSnippets, "uses-route-filters-*") %}
          http-request lua.route_filters if { var(txn.filters) -m found }
          {% for status in []int{204, 301, 302, 303, 307, 308, 500} %}
          http-request return status {{ status }} if { var(txn.filters_status) -m int {{ status }} }
          {% end %}
          http-request set-header Host %[var(txn.filters_host)] if { var(txn.filters_host) -m found }
          http-request wait-for-body time {{ extraContext.timeouts.client }} if { var(txn.filters_mirrors) -m found } { req.hdr_val(content-length) gt 0 }
          http-request lua.route_mirror if { var(txn.filters_mirrors) -m found }
          http-after-response lua.route_response_filters if { var(txn.filters_response) -m found }
      {% end %}

  frontends-400-route-mirror:
    template: |
      {% import "util-internal-socket" for InternalSocket %}
      {% if glob_match(templateSnippets, "uses-route-filters-*") %}

      frontend route-mirror from haptic-base
          bind {{ InternalSocket("mirror") }}
          # Bounds the copies that wait for a slow mirror.
          maxconn 256
          http-request set-var(txn.backend_name) req.fhdr(x-haptic-mirror)
          http-request del-header x-haptic-mirror
          use_backend %[var(txn.backend_name)]
      {% end %}
