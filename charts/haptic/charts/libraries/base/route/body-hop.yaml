# Only a filter can count the bytes of a body that has no Content-Length, and it would slow down every request of its
# proxy. So these requests alone take an internal hop, whose frontend has the filter of body-limit.lua.
#   txn.haptic_size_limit    the lowest limit of the steps body_size and count_body. Unset with a Content-Length
#   txn.haptic_strict_limit  the lowest limit of the steps count_body, which exempt no gRPC call
#   txn.body_limit           the limit for the hop, which the request then takes
#   txn.body_expected        set with it. The request counts as having a body, although none of it may have arrived
templateSnippets:
  global-settings-410-body-hop:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("body-limit.lua", render "body-limit.lua") -}}

  global-settings-410-body-await:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("body-await.lua", render "body-await.lua") -}}

  internal-hops-400-body-limit:
    template: "1"

  util-body-hop-weight:
    template: |
      {%%
        // If its pod stops reading, a request fills the buffers of both ends of the hop and the socket between them.
        // It then takes the memory of this many requests. See docs/concepts/overload.md, and alerts.yaml.
        const BodyHopWeight = 3
      %%}

  util-grpc-calls:
    template: |
      {%%
        const hasOneType = "{ req.fhdr_cnt(content-type) eq 1 }"
        const hasGRPCType = "{ req.fhdr(content-type) -m reg '^application/grpc($|[+;])' }"

        // Conditions. A pod may take any other request for an ordinary upload.
        const IsGRPCCall = "!{ fc_http_major 1 } " + hasGRPCType + " " + hasOneType
        const IsGRPCWebCall = "{ req.fhdr(content-type) -m beg application/grpc-web } " + hasOneType
      %%}

  # After the steps and snippets that choose the backend. HTTP/2 and HTTP/3 can send a body without announcing it.
  # HAProxy adds Upgrade to an HTTP/2 WebSocket. Only over HTTP/1 can a client send that header itself.
  frontend-filters-900-body-hop:
    template: |
      {% import "util-backend" for Profile %}
      {% import "util-grpc-calls" for IsGRPCCall %}
      {% import "util-message-buffer" for MessageEnded %}
      {%%
        // Creates the map before any backend has an entry. See MarkHTTP2.
        Profile("", map[string]any{"settings": map[string]any{"http2": map[string]any{"value": "", "mapOnly": true}}})
        http2Backends := pathResolver.GetPath("haptic-setting-http2.map", "map")
        // The frequent cases come first. haptic_has_strict_limit also makes that limit the one to count against.
        uncounted := []string{
          "!haptic_limits_body",
          "haptic_is_http1 !haptic_is_chunked",
          "haptic_has_ended haptic_is_empty",
          IsGRPCCall + " haptic_may_stream !haptic_has_strict_limit",
          "haptic_has_upgrade haptic_is_http2",
          "pending",
          // Never true.
          "!haptic_expects_body",
        }
      %%}
          # Body size limit: backend body_limit counts a body of unknown length, unless it is a gRPC stream.
          acl haptic_limits_body var(txn.haptic_size_limit) -m found
          acl haptic_is_http1 fc_http_major 1
          acl haptic_is_http2 fc_http_major 2
          acl haptic_is_chunked req.fhdr_cnt(transfer-encoding) gt 0
          acl haptic_has_ended {{ MessageEnded }}
          acl haptic_is_empty req.body_len eq 0
          acl haptic_has_upgrade req.fhdr_cnt(upgrade) gt 0
          acl haptic_may_stream var(txn.route_id) -m beg grpcroute/
          acl haptic_may_stream var(txn.backend_name),map_str({{ http2Backends }}) -m found
          acl haptic_has_strict_limit var(txn.haptic_strict_limit),set-var(txn.haptic_size_limit) -m found
          acl haptic_expects_body int(1),set-var(txn.body_expected) -m found
          http-request set-var(txn.body_limit) var(txn.haptic_size_limit) unless {{ join(uncounted, " || ") }}
          {% isUnannounced := "!haptic_is_http1 !{ method POST PUT PATCH }" %}
          http-request lua.haptic_await_body if { var(txn.body_limit) -m found } {{ isUnannounced }}

  # A route that has rejected the request was handled before. A strict limit wins over later use_backend rules.
  frontend-switching-900-body-hop:
    template: |2
          use_backend body_limit if { var(txn.body_limit) -m found } haptic_has_strict_limit

  # Last, because the hop's frontend lacks users' use_backend rules.
  frontend-switching-zzz-body-hop:
    template: |2
          use_backend body_limit if { var(txn.body_limit) -m found }

  # The variables that the filter and the backend body_limit read, by the header that carries each over a hop.
  util-body-hop:
    template: |
      {%%
        var carried = map[string]string{
          "x-haptic-limit": "txn.body_limit",
          "x-haptic-measure": "txn.measures_body",
          "x-haptic-strict": "txn.haptic_strict_limit",
        }

        // A header is empty if its variable is unset.
        var SendBodyLimit = func() string {
          const send = "http-request set-header %s %%[var(%s)]"
          return join(keys(carried) | map(header => sprintf(send, header, carried[header])), "\n    ")
        }

        var RestoreBodyLimit = func() string {
          const restore = "http-request set-var(%s) req.fhdr(%s),add(0)\n    http-request del-header %s"
          return join(keys(carried) | map(header => sprintf(restore, carried[header], header, header)), "\n    ")
        }
      %%}

  # A route with error pages takes that hop first, so that its page can replace the 413.
  error-hop-backend-500-body-limit:
    template: |
      {% import "util-body-hop" for SendBodyLimit %}
          {{ SendBodyLimit() }}

  error-hop-frontend-500-body-limit:
    template: |
      {% import "util-body-hop" for RestoreBodyLimit %}
          {{ RestoreBodyLimit() }}
          use_backend body_limit if { var(txn.body_limit) -m found }

  frontends-510-routes-body-limit:
    template: |
      {% import "util-body-hop" for RestoreBodyLimit, SendBodyLimit %}
      {% import "util-body-hop-weight" for BodyHopWeight %}
      {% import "util-grpc-calls" for IsGRPCCall, IsGRPCWebCall %}
      {% import "util-hop" for HopBackendLines, HopFrontendLines %}
      {% import "util-hop-defaults" for HopDefaults %}
      {% import "util-hop-values" for HopValues, RestoreValues, SendValues %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-stick-counters" for StickCounter %}
      {% room := toint(extraContext.buffers.size) - toint(extraContext.buffers.reserve) %}
      {% values := HopValues() %}

      # Internal: a hop that counts request bodies of unknown length.
      backend body_limit from {{ HopDefaults() }}
          {# Only these clients understand a gRPC status in place of 413. #}
          http-request unset-var(txn.grpc) unless {{ IsGRPCCall }} || {{ IsGRPCWebCall }}
          # A body that exceeds a small, strict limit does not reach the pod at all.
          # A gRPC stream cannot wait for its end.
          acl small var(txn.haptic_strict_limit) -m int lt {{ room }}
          acl exceeded req.body_len,sub(txn.body_limit) gt 0
          http-request wait-for-body time {{ extraContext.timeouts.client }} if small !{ var(txn.grpc) -m found }
          http-request set-var(txn.reason) str(body_size) if exceeded
          http-request return status 413 default-errorfiles if exceeded
          {{ HopBackendLines() }}
          {{ SendValues(values) }}
          {{ SendBodyLimit() }}
          acl rejected res.fhdr(x-haptic-limit) -m found
          http-response set-var(txn.reason) str(body_size) if rejected
          http-response set-var(txn.reason) str(backend_share) if rejected { status 503 }
          http-response return status 503 default-errorfiles if rejected { status 503 }
          http-response return status 413 default-errorfiles if rejected
          server hop {{ InternalSocket("body") }} send-proxy-v2

      frontend body-limit from haptic-base
          bind {{ InternalSocket("body") }} accept-proxy
          filter lua.body_limit
          {# With a filter, the kernel would hold each small part of the request back for 200 ms. #}
          option http-no-delay
          {{ RestoreBodyLimit() }}
          {{ HopFrontendLines() }}
          {{ RestoreValues(values) }}
          {% if share := toint(extraContext.budgets.backendShare); share < 100 %}
          {% counter, most := StickCounter(9), max(1, toint(extraContext.maxconn) * share / 100 / BodyHopWeight) %}
          http-request track-sc{{ counter }} var(txn.backend_name),concat(@hop),xxh64 table haptic-requests
          http-request return status 503 hdr x-haptic-limit share if { sc_conn_cur({{ counter }}) gt {{ most }} }
          {% end %}
          http-request wait-for-body time {{ extraContext.timeouts.client }} if { var(txn.measures_body) -m found }
          use_backend %[var(txn.backend_name)]
          default_backend haptic-worker-replaced
