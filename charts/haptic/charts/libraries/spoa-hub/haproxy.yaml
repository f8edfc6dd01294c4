files:
  spoe.conf:
    template: |
      [spoa-hub]
      spoe-agent spoa-hub
          groups request
          option var-prefix spoa
          option set-on-error error
          timeout processing {{ extraContext.spoaHub.timeout }}
          # Only HAProxy 3.0 reads these two.
          timeout hello 2s
          timeout idle 30s
          use-backend spoa_hub

      spoe-message {{ extraContext.spoaHub.message }}
          args {{ extraContext.spoaHub.args | replace("\n", " ") }}

      spoe-group request
          messages {{ extraContext.spoaHub.message }}

      {{ render_glob "spoe-agents-*" }}

templateSnippets:
  global-settings-950-spoa-hub:
    template: |
      {# With "config", HAProxy stays in the folder of spoe.conf after reading it, which breaks later relative paths. #}
          default-path current

  frontend-extra-180-spoa-routes:
    template: |
      {# A path with several readings must not move a request to a route with another policy. #}
      {% if keys(extraContext.spoaHub.routes) | filter(key => key != "*") %}
          http-request set-var(txn.all_routes_guarded) int(1)
      {% end %}

  # A policy from spoaHub.routes is the operator's, so annotations can neither replace nor weaken it.
  frontend-filters-180-spoa-select:
    template: |
      {# Keys are sorted, so a longer key overrides its prefixes. #}
          acl waf_selected var(txn.waf_policy) -m found
          acl waf_requested var(txn.route_flags) -m sub ,waf=
      {% for key, policy := range extraContext.spoaHub.routes %}
          {%%
            action, condition := "unset-var(txn.waf_policy)", ""
            if policy {
              action = sprintf("set-var(txn.waf_policy) str(%s)", policy)
            }
            if key != "*" {
              condition = sprintf(" if { var(txn.route_id) -m beg %s/ }", key)
            }
          %%}
          http-request {{ action }}{{ condition }}
      {% end %}
          http-request set-var(txn.waf_detect) bool(true) if { var(txn.route_flags) -m sub ,waf-detect, } !waf_selected
          acl waf_streams var(txn.route_flags) -m sub ,waf-no-body,
          http-request set-var(txn.waf_no_body) bool(true) if waf_streams !waf_selected
          http-request set-var(txn.waf_policy,ifnotset) var(txn.route_flags),field(2,=) if waf_requested

  # This runs before rewrites and authentication, so the agent sees what the client sent.
  frontend-filters-190-spoa-inspect:
    template: |
      {% hub := extraContext.spoaHub %}
          filter spoe engine spoa-hub config {{ pathResolver.GetPath("spoe.conf", "file") }}
          acl waf_fail_open always_false
          acl waf_skip_body var(txn.waf_no_body) -m found
          acl waf_detect var(txn.waf_detect) -m found
          acl waf_agent_down nbsrv(spoa_hub) eq 0
      {# Only the policies of catalogs have a slash. #}
      {% if hub.allowCatalogs and hub.failOpen %}
          acl waf_fail_open var(txn.waf_policy) -m sub /
      {% end %}
      {% if hub.allowCatalogs and not hub.inspectBody %}
          acl waf_skip_body var(txn.waf_policy) -m sub /
      {% end %}
      {% for name, policy := range hub.policies %}
          {% if merge(hub, policy).failOpen %}
          acl waf_fail_open var(txn.waf_policy) -m str {{ name }}
          {% end %}
          {% if not merge(hub, policy).inspectBody %}
          acl waf_skip_body var(txn.waf_policy) -m str {{ name }}
          {% end %}
      {% end %}
          {% wait := "wait-for-body time " + extraContext.timeouts.client %}
          http-request {{ wait }} if waf_selected !waf_skip_body !waf_agent_down
          # A message must fit one 16 KiB frame. The body gets what the URL and the headers leave.
          http-request set-var(txn.waf_body_limit) url,length if waf_selected
          {% remainder := "req.hdrs,length,add(txn.waf_body_limit),neg,add(15800)" %}
          http-request set-var(txn.waf_body_limit) {{ remainder }} if waf_selected
          http-request deny deny_status 400 if { var(txn.waf_body_limit) -m int le 0 } !waf_detect
          http-request unset-var(txn.waf_body_limit) if waf_skip_body
          # While the agent is down, a request fails at once instead of waiting for the timeout.
          http-request set-var(txn.waf) str(pass) if waf_selected
          http-request set-var(txn.waf) str(error) if waf_selected waf_agent_down
          http-request send-spoe-group spoa-hub request if { var(txn.waf) -m str pass }
          http-request set-var(txn.waf) str(error) if { var(txn.spoa.error) -m int gt 0 }
          http-request set-var(txn.waf) str(deny) if waf_selected {{ strip(hub.denyIf) }}
      {{- on_own_lines(render_glob "frontend-spoe-filters-*") }}
          http-request deny deny_status 403 if { var(txn.waf) -m str deny } !waf_detect
          http-request deny deny_status 503 if { var(txn.waf) -m str error } !waf_detect !waf_fail_open

  log-fields-950-spoa-hub:
    template: |
      %(waf)[var(txn.waf)]

  backends-950-spoa-hub:
    template: |

      backend spoa_hub from haptic-base
          mode tcp
          option spop-check
          timeout check 2s
          server agent {{ extraContext.spoaHub.address }} check inter 1s fastinter 250ms downinter 250ms fall 2 rise 1
