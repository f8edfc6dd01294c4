# A route's policy is the fifth field of its map value, so the route and its access rules change in one operation.
templateSnippets:
  uses-route-filters-annotations:
    template: "{# Headers, CORS and mirrors use the shared route filters. #}"

  global-settings-600-annotations:
    template: |
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        register := func(name string) string {
          return RegisterMap(name, incremental_ranked_text_fragment("routes", name), false)
        }
        data, credentials := register("annotation-data.map"), register("annotation-credentials.map")
        planRegistry.SensitiveMap(credentials)
        if incremental_value_count("routes", "userlists") > 0 {
          planRegistry.SensitiveFile("haproxy.cfg")
        }
        show LoadLua("annotation-policy.lua", render "annotation-policy.lua", data)
        show LoadLua("annotation-variables.lua", render "annotation-variables.lua")
        show LoadLua("annotation-traffic.lua", render "annotation-traffic.lua")
        show LoadLua("annotation-access.lua", render "annotation-access.lua")
        show LoadLua("annotation-credentials.lua", render "annotation-credentials.lua", credentials)
        show LoadLua("annotation-subrequests.lua", render "annotation-subrequests.lua", InternalSocket("subrequest"))
        show incremental_ranked_fragments("routes", "annotation-rules/global")
      -%%}

  defaults-settings-800-annotations:
    template: '{{ incremental_ranked_fragments("routes", "annotation-rules/defaults") }}'

  frontend-matchers-advanced-100-annotations:
    template: '{{ incremental_ranked_fragments("routes", "annotation-rules/matchers") }}'

  forwarded-for-mode-500-annotations:
    template: '{{ incremental_ranked_fragments("routes", "annotation-rules/forwarded-for") }}'

  log-fields-500-annotations:
    template: '{{ incremental_ranked_fragments("routes", "annotation-rules/log") }}'

  frontend-routing-owner-500-annotations:
    template: |
      {# The first Lua call sets the variables that the native rules after it read. #}
          acl annotated var(txn.policy) -m found
          http-request set-var(txn.policy,ifnotempty) var(txn.path_match),field(5,:)
          http-request lua.annotations_prepare if annotated
      {{ incremental_ranked_fragments("routes", "annotation-rules/prepared") -}}

  frontend-filters-200-annotations:
    template: |
      {{ incremental_ranked_fragments("routes", "annotation-rules/frontend") }}
          http-request lua.annotations_request if annotated
      {{ incremental_ranked_fragments("routes", "annotation-rules/response") -}}

  frontend-switching-000-annotations:
    template: |
      {# HAProxy continues after a Lua error, so a request must be marked as passed. #}
          use_backend annotation_response if annotated !{ var(txn.policy_passed) -m bool }

  # The header names a backend, or a path prefix of the request's host. Without it, the request is routed like any other.
  frontends-500-annotation-subrequests:
    template: |
      {% import "util-internal-socket" for InternalSocket %}

      frontend annotation-subrequests from haptic-base
          bind {{ InternalSocket("subrequest") }}
          http-request set-var(txn.target,ifnotempty) req.fhdr(x-haptic-target)
          http-request del-header x-haptic-target
          http-request set-var(txn.host) req.fhdr(host),host_only
          http-request set-var(txn.path) path
          http-request set-var-fmt(txn.path_match) BACKEND:%[var(txn.target)] if { var(txn.target) -m found }
      {{ render "frontend-routing" }}
      {{ incremental_ranked_fragments("routes", "annotation-rules/subrequest") }}
          # A protected application must not answer its own auth request.
          http-request deny deny_status 500 if { var(txn.path_match),field(4,:) -m sub ,external-auth, }
          use_backend %[var(txn.path_match),field(2,:)]

  backends-200-annotations:
    template: |

      backend annotation_response from haptic-base
      {% for status := 200; status <= 504; status++ %}
          {% if status == 204 %}
          http-request return status 204 if { var(txn.policy_status) -m int 204 }
          {% else if regex_search(tostring(status), extraContext.annotationTypes.status.pattern) %}
              {% if []int{400, 401, 403, 404, 405, 413, 421, 429, 500, 503} contains status %}
          http-request return status {{ status }} default-errorfiles if { var(txn.policy_status) -m int {{ status }} } !{ var(txn.policy_body) -m found }
              {% end %}
          http-request return status {{ status }} content-type text/plain lf-string %[var(txn.policy_body)] if { var(txn.policy_status) -m int {{ status }} }
          {% end %}
      {% end %}
          http-request return status 500 default-errorfiles

      {{ incremental_ranked_text_fragment("routes", "annotation-rules/sections") }}
