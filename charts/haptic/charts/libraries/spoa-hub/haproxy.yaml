# The HAProxy rules that choose a request's WAF policy, send the request to the agent, and enforce its verdict.
# txn.waf_policy has the policy's name, and txn.waf the verdict: pass, deny or error.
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
          args {{ extraContext.spoaHub.args | replace("\n", " ") }} {{ strip(extraContext.spoaHub.extraArgs) }}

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

  # Names the operator's WAF policy as a guard that TLS passthrough would skip.
  # Inherits: route
  passthrough-check-500-spoa:
    template: |
      {%%-
        var selected any
        for key, policy := range extraContext.spoaHub.routes {
          if key == "*" or hasPrefix(route.id, key + "/") {
            selected = policy
          }
        }
        if selected {
          show "the WAF policy in extraContext.spoaHub.routes\n"
        }
      -%%}

  # This runs before rewrites and authentication, so the agent sees what the client sent.
  frontend-filters-190-spoa-inspect:
    template: |
      {% import "util-reason" for Reason %}
      {% hub := extraContext.spoaHub %}
          filter spoe engine spoa-hub config {{ pathResolver.GetPath("spoe.conf", "file") }}
          acl waf_fail_open always_false
          acl waf_rejects_large always_false
          acl waf_skip_body var(txn.waf_no_body) -m found
          acl waf_detect var(txn.waf_detect) -m found
          acl waf_agent_down nbsrv(spoa_hub) eq 0
      {%%
        type PolicyOptions record { failOpen, inspectBody, largeBodies any }

        // Adds the policies that `matches` selects to the ACL of each option that they have.
        declare := func(policy PolicyOptions, matches string) string {
          lines := ""
          for acl, applies := range map[string]bool{
            "waf_fail_open": policy.failOpen == true,
            "waf_rejects_large": policy.largeBodies == "reject",
            "waf_skip_body": policy.inspectBody == false,
          } {
            if applies {
              lines += sprintf("    acl %s var(txn.waf_policy) -m %s\n", acl, matches)
            }
          }
          return lines
        }
        // Only the policies of catalogs have a slash.
        if hub.allowCatalogs {
          show declare(hub, "sub /")
        }
        for name, policy := range hub.policies {
          show declare(merge(hub, policy), "str " + name)
        }
      %%}
      {{ render "spoa-hub-body" }}
          # Only HAProxy may set this header, and only the agent sees it.
          acl waf_truncated var(txn.waf_body) -m str truncated
          http-request del-header x-haptic-truncated if waf_selected
          http-request set-header x-haptic-truncated 1 if waf_truncated
          http-request set-var(txn.waf,ifnotset) str(pass) if waf_selected
          http-request send-spoe-group spoa-hub request if { var(txn.waf) -m str pass }
          http-request del-header x-haptic-truncated if waf_truncated
          http-request set-var(txn.waf) str(error) if { var(txn.spoa.error) -m int gt 0 }
          http-request set-var(txn.waf) str(deny) if waf_selected {{ strip(hub.denyIf) }}
          # Snippets: frontend-spoe-filters-*
      {{- on_own_lines(render_glob "frontend-spoe-filters-*") }}
          http-request deny deny_status 403 if { var(txn.waf) -m str deny } !waf_detect {{ Reason("waf_denied") }}
          {% failsClosed := "{ var(txn.waf) -m str error } !waf_detect !waf_fail_open" %}
          http-request deny deny_status 503 if {{ failsClosed }} {{ Reason("waf_unavailable") }}

  # Waits for the body until it ends or fills the buffer. txn.waf_body_limit is how much of it fits the message, and
  # txn.waf_body tells whether that is all of it. A message must fit one frame, and a frame must fit one buffer.
  spoa-hub-body:
    template: |
      {% import "util-message-buffer" for MessageEnded %}
      {%%
        frame := min(toint(extraContext.spoaHub.maxFrameSize), toint(extraContext.buffers.size) - 4)
        // The frame's header, the names of the arguments, the policy and the addresses.
        const overhead = 580
      %%}
          # While the agent is down, a request fails at once instead of waiting for its body and the timeout.
          http-request set-var(txn.waf) str(error) if waf_selected waf_agent_down
          http-request set-var(txn.waf_body_limit) url,length if waf_selected
          http-request set-var(txn.waf_body_limit) method,length,add(txn.waf_body_limit) if waf_selected
          {% remainder := sprintf("req.hdrs,length,add(txn.waf_body_limit),neg,add(%d)", frame - overhead) %}
          http-request set-var(txn.waf_body_limit) {{ remainder }} if waf_selected
          acl waf_has_no_room var(txn.waf_body_limit) -m int le 0
          http-request set-var(txn.reason) str(waf_headers_too_large) if waf_has_no_room !waf_detect
          http-request deny deny_status 400 if waf_has_no_room !waf_detect
          http-request unset-var(txn.waf_body_limit) if waf_skip_body || { var(txn.waf) -m found }
          acl waf_reads_body var(txn.waf_body_limit) -m found
          http-request wait-for-body time {{ extraContext.timeouts.client }} if waf_reads_body
          acl waf_body_is_large {{ MessageEnded }} -m int 0
          acl waf_body_is_large req.body_len,sub(txn.waf_body_limit) gt 0
          http-request set-var(txn.waf_body) str(truncated) if waf_reads_body waf_body_is_large
          {% rejects := "{ var(txn.waf_body) -m found } waf_rejects_large !waf_detect" %}
          http-request set-var(txn.reason) str(waf_body_too_large) if {{ rejects }}
          http-request deny deny_status 413 if {{ rejects }}

  # A field of the same name in accessLog.fields replaces one of these.
  log-fields-950-spoa-hub:
    template: |
      %(waf)[var(txn.waf)]
      {%%
        items := map[string]string{
          "waf_body": "var(txn.waf_body)",
          "waf_rule_id": "var(txn.spoa.ruleid)",
          "waf_rule_ids": "var(txn.spoa.rule_ids)",
        }
        for name, value := range items {
          if isNil(extraContext.accessLog.fields[name]) {
            show "%(" + name + ")[" + value + "]\n"
          }
        }
      %%}

  backends-950-spoa-hub:
    template: |

      backend spoa_hub from haptic-base
          mode tcp
          option spop-check
          timeout check 2s
          server agent {{ extraContext.spoaHub.address }} check inter 1s fastinter 250ms downinter 250ms fall 2 rise 1
