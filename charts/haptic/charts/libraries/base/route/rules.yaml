# Runs the steps of the route in txn.path_match. route-policy.lua describes txn.route_state, and native-rules.yaml
# the rules that run a phase without Lua.
templateSnippets:
  util-route-rules:
    template: |
      {%%
        // Adds lines to haproxy.cfg, where a snippet prints "route-rules/PLACE". Routes share equal text, so only its
        // first and last use reload.
        var Rule = func(place string, lines ...string) {
          text := join(lines, "\n    ") + "\n"
          if place != "sections" {
            text = "    " + text
          }
          shared.PublishRanked("route-rules/" + place, sha256(text), lines[0], text)
        }
      %%}

  util-route-phases:
    template: |
      {%%
        // The key of the client in address-lists.map. A proxy may report an IPv4 client in its IPv6 form.
        const ClientKey = "src,hex,regsub(^0{20}FFFF,),set-var(txn.client_key),length,concat(-,txn.client_key)"
      %%}

  global-settings-600-routes:
    template: '{{ incremental_ranked_fragments("routes", "route-rules/global") }}'

  defaults-settings-800-routes:
    template: '{{ incremental_ranked_fragments("routes", "route-rules/defaults") }}'

  forwarded-for-mode-500-routes:
    template: '{{ incremental_ranked_fragments("routes", "route-rules/forwarded-for") }}'

  log-fields-500-routes:
    template: |
      {%- import "util-error-hop-rules" for PreloadedRules -%}
      {{- PreloadedRules("log") }}{{ incremental_ranked_fragments("routes", "route-rules/log") -}}

  # Loads the steps of the matched route, and runs the phase "prepare".
  frontend-routing-owner-500-routes:
    template: |
      {# A value from a user's map may lack the phases, and then runs all of them. #}
          # txn.policy has the steps, and txn.route_state the phases that remain: p(repare), a(ccess), f(ilters).
          acl has_steps var(txn.policy) -m found
          acl has_native_form var(txn.path_match) -m end |~
          http-request set-var(txn.policy,ifnotempty) var(txn.path_match),field(5,:)
          {% phases := "field(-1,:),set-var(txn.native),field(1,|),set-var(txn.native_head),field(1,.)" %}
          http-request set-var(txn.route_state) var(txn.path_match),{{ phases }} if has_steps has_native_form
          acl native_form var(txn.native_head) -m found
          http-request set-var(txn.route_state) var(txn.path_match),concat(:paf),field(6,:) if has_steps !native_form
          http-request lua.route_prepare if { var(txn.route_state) -m beg p }
          http-request set-src var(txn.policy_client) if { var(txn.policy_client) -m found }
      {{ render "route-track-connections" -}}
      {{ incremental_ranked_fragments("routes", "route-rules/prepared") -}}

  # Runs the phase "access".
  frontend-filters-200-routes:
    template: |
      {% import "util-native-form" for NativeACLs %}
      {% import "util-route-phases" for ClientKey %}
      {% if rules := incremental_ranked_fragments("routes", "route-rules/frontend"); rules %}
      {{ rules }}
      {% end %}
          # -- Guards (frontend-filters-200-routes): allow and deny lists, authentication, rate limits --
          {{ NativeACLs("ignores_client") }}
          http-request set-var(txn.client_key) {{ ClientKey }} if has_steps !native_ignores_client
      {{ render "route-native-access" }}
          {% wait := "wait-for-body time " + extraContext.timeouts.client + " at-least 1" %}
          http-request {{ wait }} if { var(txn.sends_continue) -m found }
          # Enforces every guard that the rules above have not passed, including allow lists (maps/address-lists.map).
          # A rejection puts its status in txn.route_state, and stage 3 answers. Until then, later rules still run.
          http-request lua.route_access if { var(txn.route_state) -m beg a }

  # Runs the phase "filters", and edits the response.
  frontend-filters-400-route-filters:
    template: |
      {% import "util-error-hop-rules" for PreloadedRules %}
      {% import "util-route-phases" for ClientKey %}
      {% hasBody := "{ req.hdr_val(content-length) gt 0 }" %}
          # -- Filters (frontend-filters-400-route-filters): headers, rewrites, redirects, mirrors --
          acl pending var(txn.route_state) -m found
          acl mirrored var(txn.filters_mirrors) -m found
      {{ render "route-native-filters" }}
          acl has_snippet_steps var(txn.filters) -m found
          http-request set-var(txn.client_key) {{ ClientKey }} if has_snippet_steps native_ignores_client
          http-request set-var(txn.route_state) str(),concat(,txn.route_state,u) if has_snippet_steps
          http-request lua.route_filters if { var(txn.route_state) -m beg f u }
          http-request set-header Host %[var(txn.filters_host)] if { var(txn.filters_host) -m found }
          http-request wait-for-body time {{ extraContext.timeouts.client }} if mirrored !pending {{ hasBody }}
          {# This sends "100 Continue", without which the client would not start its chunked body. #}
          {% expects := "{ var(txn.expects_continue) -m found }" %}
          {% wait := "wait-for-body time " + extraContext.timeouts.client + " at-least 1" %}
          http-request {{ wait }} if mirrored !pending {{ expects }}
          http-request lua.route_mirror if mirrored !pending
          # ---- 4. Return the response (HAProxy runs all response rules after stage 3, also those above) ----
          acl edits_response var(txn.route_response) -m found
          http-response lua.route_response if edits_response
      {% if rules := incremental_ranked_fragments("routes", "route-rules/response"); rules %}
      {{ rules }}
      {% end %}
      {% if rules := PreloadedRules("response"); rules %}
      {{ rules }}
      {% end %}
          http-response deny deny_status 500 if edits_response
          acl has_response_filters var(txn.filters_response) -m found
          http-after-response lua.route_response_filters if has_response_filters
          # If Lua could not set a header, these overflow the buffer on purpose, which turns the response into a 500.
      {% for copy in seq(2) %}
          http-after-response add-header X-Overflow %[var(txn.filters_response),base64] if has_response_filters
      {% end %}

  frontend-filters-zzz-session-cookies:
    template: |
      {# Last, so that no filter can make a response with these cookies public. #}
          http-after-response lua.route_session_cookies if { var(txn.session_caching) -m found }

  frontend-switching-000-routes:
    template: |
      {# HAProxy continues after a Lua error, so a request must have finished all its phases. #}
          # A request that a step has rejected, or that has not finished its steps, reaches no pod.
          use_backend annotation_response if { var(txn.route_state) -m found }

  backends-200-routes:
    template: |
      {% import "util-error-pages" for ErrorStatuses %}

      # Answers the requests that a route's steps have rejected, redirected or failed.
      backend annotation_response from haptic-base
          acl has_status var(txn.route_state) -m beg 2 3 4 5
          http-request use-service lua.route_reply if { var(txn.reply_body) -m found } has_status
      {% for status in ErrorStatuses %}
          http-request return status {{ status }} default-errorfiles if { var(txn.route_state) -m beg {{ status }} }
      {% end %}
      {{ render "route-native-redirects" -}}
      {% for status in []int{204, 301, 302, 303, 307, 308} %}
          http-request return status {{ status }} if { var(txn.route_state) -m beg {{ status }} }
      {% end %}
          http-request use-service lua.route_reply if has_status
          http-request set-var(txn.reason) str(step_failed)
          http-request return status 500 default-errorfiles
      {{ incremental_ranked_text_fragment("routes", "route-rules/sections") -}}
