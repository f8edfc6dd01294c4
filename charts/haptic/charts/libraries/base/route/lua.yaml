templatingSettings:
  extraContext:
    # Makes HAProxy reject the configuration if a step has no handler. A bundled validation test sets it.
    verifyStepHandlers: false

templateSnippets:
  util-lua:
    template: |
      {%%
        // Registers a script and returns the global lines that load it. Before 3.4, per-thread loading ignores
        // default-path.
        var LoadLua = func(name string, script string, arguments ...string) string {
          path := fileRegistry.Register("file", name, script)
          words := strip(path + " " + join(arguments, " "))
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
        cors_headers = "{{ extraContext.routeSteps.cors.corsHeaders }}",
        step_table = [[{{ render "route-step-table" }}]],
      }

  global-settings-110-lua:
    template: |
      {# This must come before the first script. #}
          .if version_atleast(3.1)
          tune.lua.bool-sample-conversion normal
          .endif

  # A file may use the ones before it while it loads.
  global-settings-400-route-filters:
    template: |
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-lua" for LoadLua -%}
      {%%-
        // The steps are always loaded. A snippet with such a name has no effect, and is not reported as unused.
        _ = render_glob "uses-route-filters-*"
        sockets := []string{InternalSocket("subrequest"), InternalSocket("check"), InternalSocket("mirror")}
        show LoadLua("route-settings.lua", render "route-settings.lua", sockets...)
        show LoadLua("route-core.lua", render "route-core.lua")
        show LoadLua("route-memo.lua", render "route-memo.lua")
        show LoadLua("route-catalog.lua", render "route-catalog.lua")
        show LoadLua("route-codec.lua", render "route-codec.lua")
        show LoadLua("route-policy.lua", render "route-policy.lua")
        show LoadLua("route-regex.lua", render "route-regex.lua")
        show LoadLua("route-variables.lua", render "route-variables.lua")
        show LoadLua("route-subrequests.lua", render "route-subrequests.lua")
        show LoadLua("route-candidate-index.lua", render "route-candidate-index.lua")
        show LoadLua("route-candidates.lua", render "route-candidates.lua")
        show LoadLua("route-match.lua", render "route-match.lua")
        show LoadLua("route-readings.lua", render "route-readings.lua")
        show LoadLua("route-ambiguity.lua", render "route-ambiguity.lua")
        show LoadLua("route-headers.lua", render "route-headers.lua")
        show LoadLua("route-identity.lua", render "route-identity.lua")
        show LoadLua("route-session-cookies.lua", render "route-session-cookies.lua")
        show LoadLua("route-paths.lua", render "route-paths.lua")
        show LoadLua("route-redirects.lua", render "route-redirects.lua")
        show LoadLua("route-cors.lua", render "route-cors.lua")
        show LoadLua("route-backends.lua", render "route-backends.lua")
        show LoadLua("route-sessions.lua", render "route-sessions.lua")
        show LoadLua("route-mirror.lua", render "route-mirror.lua")
        show LoadLua("route-error-filter.lua", render "route-error-filter.lua")
        show LoadLua("route-errors.lua", render "route-errors.lua")
        show LoadLua("route-client-cas.lua", render "route-client-cas.lua")
        show LoadLua("route-access.lua", render "route-access.lua")
        show LoadLua("route-limits.lua", render "route-limits.lua")
        show LoadLua("route-verdicts.lua", render "route-verdicts.lua")
        show LoadLua("route-passwords.lua", render "route-passwords.lua")
        show LoadLua("route-json.lua", render "route-json.lua")
        show LoadLua("route-claims.lua", render "route-claims.lua")
        show LoadLua("route-tokens.lua", render "route-tokens.lua")
        show LoadLua("route-request-body.lua", render "route-request-body.lua")
        show LoadLua("route-auth-services.lua", render "route-auth-services.lua")
        show LoadLua("route-external-auth.lua", render "route-external-auth.lua")
        show LoadLua("route-grpc.lua", render "route-grpc.lua")
        show LoadLua("route-grpc-auth.lua", render "route-grpc-auth.lua")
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
