# Runs a phase from the route's native form (native-form.yaml), just before its Lua action. A phase is all or nothing:
# its rule lists the cases that need Lua, and the terms with lasting effects come last. A feature with several tests
# has a rule of its own before that, so that other routes pay for one test only.
# All names have a prefix, because a user's ACL of the same name would add alternatives. New ones take haptic_.
templateSnippets:
  util-native-rules:
    template: |
      {%%
        // Joins conditions with "or". Their ACLs lack the prefix.
        var AnyCase = func(cases ...string) string {
          return regexp(`\w+`).ReplaceAll(join(cases, " || "), "native_$0")
        }

        // Chooses the response edits for this request, unless it needs Lua. `edits` is access_edits or filter_edits.
        var ChooseEdits = func(edits string) string {
          needsLua := AnyCase(
            "!" + edits, "!edits_headers", "cors is_options", "origins has_origin !lists_origin",
            "echoes_origin !reads_origin_edits", "!echoes_origin !reads_edits",
          )
          return "http-request set-var(txn.native_chosen) var(txn.native_read) unless " + needsLua
        }
      %%}

  # Passes a request that meets the guards of its route: address lists, body size, and remembered passwords and tokens.
  route-native-access:
    template: |
      {% import "util-native-form" for NativeACLs, NativeField %}
      {% import "util-native-rules" for AnyCase, ChooseEdits %}
      {% import "util-optional-maps" for MapPath %}
      {%%
        // LISTED ORIGINS;ORIGIN. The origin equals an item, or has one label in place of its "*".
        const listsOrigin = `^(?:[^,;]*,)*?(?:\*,[^;]*;[!-~]{1,256}$|` +
          `(?<start>[^,;*]+)(?:\*(?<end>[^,;]+))?,[^;]*;\k<start>(?(<end>)[-a-z\d]{1,63}\k<end>)$)`
        origins := NativeField("origins") + ",b64dec,concat(;,txn.native_origin)"
        isListed := ",concat(,txn.client_key),map_beg(" + MapPath("address-lists") + ")"
        needsLua := AnyCase(
          "!access", "!awaits_access", "deny !is_not_denied", "allow !is_allowed", "body_size !body_fits",
          "count_body !counts_body", "access_edits !has_chosen_edits", "check !sets_consumer",
          "access_edits !queues_edits",
        )
        const dropsLimit = "unset-var(txn.haptic_size_limit)"
        const withoutAccess = "var(txn.route_state),unset-var(txn.route_state),ltrim(a)"
      %%}
          # Guards without Lua. The route's map entry has a letter for each feature in use (txn.native_head) and
          # their values (txn.native). An ACL with set-var also loads a value for the terms after it.
          {{ NativeACLs("access", "access_edits", "deny", "allow", "count_body", "cors", "origins") }}
          .if version_atleast(3.4)
          acl native_edits_headers always_true
          .else
          acl native_edits_headers always_false
          .endif
          # CORS and response headers: choose the edits for this request's Origin.
          acl native_is_options method OPTIONS
          acl native_has_origin req.fhdr(origin,-1),set-var(txn.native_origin) -m found
          acl native_lists_origin {{ origins }} -m reg '{{ listsOrigin }}'
          acl native_echoes_origin var(txn.native_origin) -m found
          acl native_reads_origin_edits {{ NativeField("origin_edits") }},set-var(txn.native_read) -m found
          acl native_reads_edits {{ NativeField("response_edits") }},set-var(txn.native_read) -m found
          acl native_has_chosen_edits var(txn.native_chosen) -m found
          acl native_queues_edits var(txn.native_chosen),set-var(txn.native_edits) -m found
          {{ ChooseEdits("access_edits") }}
      {{ render "route-native-verdicts" }}
      {{- on_own_lines(render_glob "route-native-access-*") }}
          acl native_awaits_access var(txn.route_state) -m beg a
          # Deny list and allow list: look up the route's list and the client's address.
          acl native_is_not_denied {{ NativeField("deny") }}{{ isListed }} -m str 0
          acl native_is_allowed {{ NativeField("allow") }}{{ isListed }} -m str 1
          # Body size limit: compare Content-Length with the route's limit. Without one, keep the limit for the body.
          acl native_body_size {{ NativeField("body_size") }},add(0),set-var(txn.haptic_size_limit,ifgt) -m found
          acl native_body_fits req.fhdr_cnt(content-length) eq 0
          {# req.hdr_val would wrap at 32 bits. #}
          acl native_body_fits req.fhdr(content-length),sub(txn.haptic_size_limit),{{ dropsLimit }} -m int le 0
          acl native_counts_body {{ NativeField("count_body") }},add(0),set-var(txn.haptic_strict_limit,ifgt) -m found
          # If all guards pass, drop "a" (access) from the pending phases. Otherwise lua.route_access decides.
          http-request set-var(txn.route_state,ifnotempty) {{ withoutAccess }} unless {{ needsLua }}

  # Applies the rewrite, redirect, traffic split and header edits of a route.
  route-native-filters:
    template: |
      {% import "util-native-fields" for CORSHeaderFields %}
      {% import "util-native-form" for NativeACLs, NativeField %}
      {% import "util-native-rules" for AnyCase, ChooseEdits %}
      {% import "util-native-split" for CanaryMark, MaxChoices, SplitMark %}
      {%%
        readsPrefix := NativeField("prefix") + ",set-var(txn.native_prefix),length,set-var(txn.native_length)"
        const start = "path,concat(,txn.native_padding),bytes(0,txn.native_length)"
        canRewrite := AnyCase("prefix !path_needs_lua reads_padding reads_prefix has_prefix reads_offset")
        needsLua := join([]string{
          AnyCase("!filters", "!awaits_filters", "filters_need_lua", "filter_edits edits_need_lua"),
          "haptic_canary haptic_reads_choices haptic_has_canary_header",
          AnyCase("prefix !keeps_request_uri", "filter_edits !queues_edits"),
        }, " || ")
        keepsBackend := "!haptic_splits || !native_filtered || !haptic_reads_choices || "
        keepsBackend += "haptic_canary !haptic_canary_is_up || !haptic_draws ||"
        for _ in seq(MaxChoices) {
          keepsBackend += " haptic_skips"
        }
        const choice = `var(txn.haptic_choices),field(2,\',\')`
        path := "%[" + NativeField("target") + "]%[path,bytes(txn.native_offset)]"
        requestEdits, edits := NativeField("request_edits"), "var(txn.native_edits)"
      %%}
          # Rewrites, redirects and header edits without Lua.
          {{ NativeACLs("filters") }} {{ SplitMark }} {{ CanaryMark }}
          {{ NativeACLs("filter_edits", "prefix", "set_uri", "set_path", "status", "request_edits") }}
          {{ ChooseEdits("filter_edits") }}
          # Rules can rewrite a plainly spelled path that starts with the route's prefix.
          acl native_path_needs_lua path_reg '[^-\w/.~@:=,]|/[./]'
          acl native_path_needs_lua query -m len 0
          acl native_reads_padding {{ NativeField("padding") }},set-var(txn.native_padding) -m found
          acl native_reads_prefix {{ readsPrefix }} -m found
          acl native_has_prefix {{ start }},strcmp(txn.native_prefix) -m int eq 0
          acl native_reads_offset {{ NativeField("offset") }},add(0),set-var(txn.native_offset) -m found
          http-request set-var(txn.native_uri) pathq if {{ canRewrite }}
          acl native_keeps_request_uri var(txn.native_uri),set-var(txn.request_uri) -m found
      {{ render "route-native-split" }}
          # If rules can apply all filters, mark the phase as done. Otherwise lua.route_filters applies them.
          acl native_awaits_filters var(txn.route_state) -m str f
          {# A snippet's steps continue from the route's, and an earlier step may have changed the path. #}
          acl native_filters_need_lua var(txn.filters) -m found
          acl native_filters_need_lua var(txn.request_uri) -m found
          .if version_before(3.4)
          acl native_filters_need_lua {{ requestEdits }} -m len gt 0
          .endif
          {# The edits that Lua has queued would run after these. #}
          acl native_edits_need_lua var(txn.filters_response) -m found
          acl native_edits_need_lua var(txn.native_chosen,none) -m str none
          http-request set-var(txn.native_filtered) int(1),unset-var(txn.route_state) unless {{ needsLua }}
          acl native_filtered var(txn.native_filtered) -m found
          # Apply the redirect, which backend annotation_response sends, or the new backend, path and request headers.
          http-request set-var(txn.backend_name,ifnotempty) {{ choice }} unless {{ keepsBackend }}
          http-request set-var(txn.route_state) {{ NativeField("status") }} if native_status native_filtered
          http-request set-uri {{ path }}%[query,regsub(^,?)] if native_set_uri native_filtered
          http-request set-path {{ path }} if native_set_path native_filtered
          .if version_atleast(3.4)
          http-request del-headers-bin {{ requestEdits }},field(1,\',\'),b64dec if native_request_edits native_filtered
          http-request add-headers-bin {{ requestEdits }},field(2,\',\'),b64dec if native_request_edits native_filtered
          # Apply the response headers, including those of CORS.
          acl native_edits {{ edits }} -m found
          {{ NativeACLs("clears_cors") }}
          {% cors := "^access-control-(" + join(keys(CORSHeaderFields()), "|") + ")$" %}
          http-after-response del-header '{{ cors }}' -m reg if native_echoes_origin native_clears_cors native_edits
          http-after-response del-headers-bin {{ edits }},field(1,\',\'),b64dec if native_edits
          http-after-response add-headers-bin {{ edits }},field(-1,\',\'),b64dec if native_edits
          {% origin := "access-control-allow-origin %[var(txn.native_origin)]" %}
          http-after-response add-header {{ origin }} if native_echoes_origin native_edits
          .endif

  # Sends the redirect that route-native-filters has chosen. It is part of the backend annotation_response.
  route-native-redirects:
    template: |
      {% import "util-native-fields" for NativeRedirectStatuses %}
      {% import "util-native-form" for NativeACLs, NativeField %}
          # Redirects without Lua: build Location from the route's map entry.
          acl native_filtered var(txn.native_filtered) -m found
          {{ NativeACLs("status", "keeps_host", "keeps_uri") }}
          http-request set-var(txn.reason) {{ NativeField("reason") }} if native_filtered native_status
          http-request set-var(txn.redirect_host) var(txn.host) if native_keeps_host
          http-request set-var(txn.redirect_uri) pathq if native_keeps_uri
      {% location := "%[" + NativeField("before_host") + ",url_dec]%[var(txn.redirect_host)]" %}
      {% location += "%[" + NativeField("after_host") + ",url_dec]%[var(txn.redirect_uri)]" %}
      {% for status in NativeRedirectStatuses %}
          {% condition := "native_filtered native_status { var(txn.route_state) -m beg " + status + " }" %}
          http-request return status {{ status }} hdr location {{ location }} if {{ condition }}
      {% end %}
