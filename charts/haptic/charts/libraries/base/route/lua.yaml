# Loads the Lua scripts that run the steps of routes (../lua/), and writes their settings and maps.
templatingSettings:
  extraContext:
    # Makes HAProxy reject the configuration if a step has no handler. A bundled validation test sets it.
    verifyStepHandlers: false

templateSnippets:
  util-lua:
    template: |
      {%%
        // Registers a script and returns the global lines that load it. Before 3.4, per-thread loading ignores
        // default-path, and during an upgrade only some pods may have 3.4.
        var LoadLua = func(name string, script string, arguments ...string) string {
          path := fileRegistry.Register("file", name, script)
          words := strip(path + " " + join(arguments, " "))
          if capabilities.supports_dynamic_backends {
            return "    lua-load-per-thread " + words + "\n"
          }
          loads := "    lua-load-per-thread " + words + "\n    .else\n    lua-load " + words
          return "    .if version_atleast(3.4)\n" + loads + "\n    .endif\n"
        }
      %%}

  # A map whose entries others refer to has a name that sorts before theirs, because maps are updated in that order.
  route-settings.lua:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% import "util-register-map" for RegisterMap %}
      {% import "util-acme" for AcmeChallengePath %}
      {% import "util-buffers" for BufferReserve, BufferSize %}
      {% import "util-route-sessions" for PodCookie %}
      {%%
        register := func(group string, name string) string {
          return RegisterMap(name, incremental_ranked_text_fragment(group, name), false)
        }
        registerLists := func(name string) string {
          text := incremental_ranked_text_fragment("routes", name)
          return RegisterMap(name, text + incremental_ranked_text_fragment("route-data", name), false)
        }
        credentials := registerLists("annotation-credentials.map")
        planRegistry.SensitiveMap(credentials)
        data := incremental_ranked_text_fragment("routes", "annotation-data.map")
        data += incremental_ranked_text_fragment("route-lists", "annotation-data.map")
      %%}
      -- The settings of the route-*.lua files.
      local subrequest, check, mirror = ...

      Routes = {
        sockets = { subrequest = subrequest, check = check, mirror = mirror },
        maps = {
          addresses = "{{ registerLists("address-lists.map") }}",
          credentials = "{{ credentials }}",
          data = "{{ RegisterMap("annotation-data.map", data, false) }}",
          candidate_entries = "{{ register("routes", "candidate-entries.map") }}",
          candidate_lists = "{{ register("route-lists", "candidate-lists.map") }}",
          hosts = "{{ MapPath("host") }}",
          exact = "{{ MapPath("path-exact") }}",
          expressions = "{{ MapPath("path-regex") }}",
          prefixes = "{{ MapPath("path-prefix") }}",
          {% if HasSnippets("map-pfxexact-*") %}
          prefix_exact = "{{ MapPath("path-prefix-exact") }}",
          {% end %}
        },
        buffer_size = {{ BufferSize() }},
        buffer_reserve = {{ BufferReserve() }},
        budgets = {
          cache_bytes = {{ toint(extraContext.budgets.cacheBytes) }},
          expressions = {{ toint(extraContext.budgets.expressions) }},
          hashing = {{ toint(extraContext.budgets.hashing) }},
        },
        acme_path = "{{ AcmeChallengePath }}",
        {% if capabilities.supports_runtime_jwt_keys %}
        key_file = "{{ replace(pathResolver.GetPath("KEY_ID", "jwt-key"), "KEY_ID", "%s") }}",
        {% end %}
        pod_cookie = "{{ PodCookie }}",
        step_table = [[{{ render "route-step-table" }}]],
      }

  global-settings-110-lua:
    template: |
      {# This must come before the first script. #}
          .if version_atleast(3.1)
          tune.lua.bool-sample-conversion normal
          .endif

  # Lists that Lua shares with the rules. Users' copies of route-settings.lua would lack them.
  route-lists.lua:
    template: |
      RouteLists = { cors_headers = "{{ extraContext.routeSteps.cors.corsHeaders }}" }

  global-settings-399-route-lists:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("route-lists.lua", render "route-lists.lua") -}}

  # A file may use the ones before it while it loads. HAProxy allows 64 words in the loader's line.
  global-settings-400-route-filters:
    template: |
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-lua" for LoadLua -%}
      {%%-
        sockets := []string{InternalSocket("subrequest"), InternalSocket("check"), InternalSocket("mirror")}
        show LoadLua("route-settings.lua", render "route-settings.lua", sockets...)
        script := func(name string, text string) string {
          fileRegistry.Register("file", name, text)
          return name
        }
        names := []string{
          script("route-core.lua", render "route-core.lua"),
          script("route-memo.lua", render "route-memo.lua"),
          script("route-catalog.lua", render "route-catalog.lua"),
          script("route-codec.lua", render "route-codec.lua"),
          script("route-policy.lua", render "route-policy.lua"),
          script("route-regex.lua", render "route-regex.lua"),
          script("route-variables.lua", render "route-variables.lua"),
          script("route-subrequests.lua", render "route-subrequests.lua"),
          script("route-candidate-index.lua", render "route-candidate-index.lua"),
          script("route-candidates.lua", render "route-candidates.lua"),
          script("route-match.lua", render "route-match.lua"),
          script("route-readings.lua", render "route-readings.lua"),
          script("route-ambiguity.lua", render "route-ambiguity.lua"),
          script("route-headers.lua", render "route-headers.lua"),
          script("route-identity.lua", render "route-identity.lua"),
          script("route-session-cookies.lua", render "route-session-cookies.lua"),
          script("route-paths.lua", render "route-paths.lua"),
          script("route-redirects.lua", render "route-redirects.lua"),
          script("route-cors.lua", render "route-cors.lua"),
          script("route-backends.lua", render "route-backends.lua"),
          script("route-sessions.lua", render "route-sessions.lua"),
          script("route-mirror.lua", render "route-mirror.lua"),
          script("route-error-filter.lua", render "route-error-filter.lua"),
          script("route-errors.lua", render "route-errors.lua"),
          script("route-client-cas.lua", render "route-client-cas.lua"),
          script("route-access.lua", render "route-access.lua"),
          script("route-limits.lua", render "route-limits.lua"),
          script("route-verdicts.lua", render "route-verdicts.lua"),
          script("route-passwords.lua", render "route-passwords.lua"),
          script("route-json.lua", render "route-json.lua"),
          script("route-claims.lua", render "route-claims.lua"),
          script("route-tokens.lua", render "route-tokens.lua"),
          script("route-request-body.lua", render "route-request-body.lua"),
          script("route-auth-services.lua", render "route-auth-services.lua"),
          script("route-external-auth.lua", render "route-external-auth.lua"),
          script("route-grpc.lua", render "route-grpc.lua"),
          script("route-grpc-auth.lua", render "route-grpc-auth.lua"),
        }
        show LoadLua("haptic-loader.lua", render "haptic-loader.lua", names...)
      -%%}

  # After the scripts of all libraries and users.
  global-settings-zzz-verify-steps:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%%-
        if extraContext.verifyStepHandlers {
          _ = render "route-verify-catalog"
          show LoadLua("verify-steps.lua", render "verify-steps.lua")
        }
      -%%}
