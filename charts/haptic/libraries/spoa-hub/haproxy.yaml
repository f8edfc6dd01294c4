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
      {# With "config", HAProxy stays in the folder of spoe.conf after reading it, which breaks every later relative path. #}
          default-path current

  # A policy from spoaHub.routes is the operator's, so annotations can neither replace nor weaken it.
  frontend-filters-180-spoa-select:
    template: |
      {# Keys are sorted, so a longer key overrides its prefixes. #}
          acl waf_selected var(txn.waf_policy) -m found
      {% for key, policy := range extraContext.spoaHub.routes %}
          http-request {% if policy %}set-var(txn.waf_policy) str({{ policy }}){% else %}unset-var(txn.waf_policy){% end %}{% if key != "*" %} if { var(txn.route_id) -m beg {{ key }}/ }{% end %}
      {% end %}
          http-request set-var(txn.waf_detect) bool(true) if { var(txn.route_flags) -m sub ,waf-detect, } !waf_selected
          http-request set-var(txn.waf_policy,ifnotset) var(txn.route_flags),field(2,=) if { var(txn.route_flags) -m sub ,waf= }

  # This runs before rewrites and authentication, so the agent sees what the client sent.
  frontend-filters-190-spoa-inspect:
    template: |
      {% hub := extraContext.spoaHub %}
          filter spoe engine spoa-hub config {{ pathResolver.GetPath("spoe.conf", "file") }}
          acl waf_fail_open always_false
          acl waf_skip_body always_false
      {% for name, policy := range hub.policies %}
          {% if merge(hub, policy).failOpen %}
          acl waf_fail_open var(txn.waf_policy) -m str {{ name }}
          {% end %}
          {% if not merge(hub, policy).inspectBody %}
          acl waf_skip_body var(txn.waf_policy) -m str {{ name }}
          {% end %}
      {% end %}
          http-request wait-for-body time {{ extraContext.timeouts.client }} if waf_selected !waf_skip_body
          # A message must fit one 16 KiB frame. The body gets what the URL and the headers leave.
          http-request set-var(txn.waf_body_limit) url,length if waf_selected
          http-request set-var(txn.waf_body_limit) req.hdrs,length,add(txn.waf_body_limit),neg,add(15800) if waf_selected
          http-request deny deny_status 400 if { var(txn.waf_body_limit) -m int le 0 } !{ var(txn.waf_detect) -m found }
          http-request unset-var(txn.waf_body_limit) if waf_skip_body
          http-request send-spoe-group spoa-hub request if waf_selected
          http-request set-var(txn.waf) str(pass) if waf_selected
          http-request set-var(txn.waf) str(error) if { var(txn.spoa.error) -m int gt 0 }
          http-request set-var(txn.waf) str(deny) if waf_selected {{ strip(hub.denyIf) }}
      {{- on_own_lines(render_glob "frontend-spoe-filters-*") }}
          http-request deny deny_status 403 if { var(txn.waf) -m str deny } !{ var(txn.waf_detect) -m found }
          http-request deny deny_status 503 if { var(txn.waf) -m str error } !{ var(txn.waf_detect) -m found } !waf_fail_open

  log-fields-950-spoa-hub:
    template: |
      %(waf)[var(txn.waf)]

  backends-950-spoa-hub:
    template: |

      backend spoa_hub from haptic-base
          mode tcp
          server agent {{ extraContext.spoaHub.address }}
