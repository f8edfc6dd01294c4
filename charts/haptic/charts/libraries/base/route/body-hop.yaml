# Only a filter can count the bytes of a body that has no Content-Length, and it would slow down every request of its
# proxy. So these requests alone take an internal hop, whose frontend has the filter. A library that uses the step
# count_body renders these snippets and loads body-limit.lua.
templateSnippets:
  # Does what body-limit.lua does for a request with a Content-Length or without a body. HTTP/2 and HTTP/3 can send a
  # body without announcing it.
  body-hop-native-rules:
    template: |
      {% import "util-native-form" for NativeField %}
      {% import "util-native-rules" for AnyCase %}
          # proxy-body-size: a body of unknown length goes to Lua, which has it counted.
          acl native_is_http1 fc_http_major 1
          acl native_has_length req.fhdr_cnt(content-length) gt 0
          acl native_is_chunked req.fhdr_cnt(transfer-encoding) gt 0
          acl native_is_exceptional method POST PUT PATCH
          acl native_is_exceptional req.fhdr_cnt(upgrade) gt 0
          acl native_limits_body {{ NativeField("count_body") }},add(0),set-var(txn.body_limit) -m found
          {% needsLua := AnyCase("!count_body", "is_chunked", "!is_http1 !has_length is_exceptional") %}
          {% setsLimit := AnyCase("!is_http1 !has_length !limits_body") %}
          http-request set-var(txn.native_counts_body) int(1) unless {{ needsLua }} || {{ setsLimit }}

  body-hop-wait:
    template: |
      {# A body that nothing announces shows with its first byte. #}
          acl body_limited var(txn.body_limit) -m found
          acl body_expected var(txn.body_expected) -m found
          http-request wait-for-body time {{ extraContext.timeouts.client }} at-least 1 if body_limited !body_expected

  body-hop-switch:
    template: |
      {# A route that has rejected the request was handled before. #}
          use_backend body_limit if body_limited body_expected || body_limited { req.body_len gt 0 }

  # A route with error pages takes that hop first, so that its page can replace the 413.
  body-hop-error-backend:
    template: |
      {# The header is empty if there is nothing to count. #}
          acl has_body var(txn.body_expected) -m found
          acl has_body req.body_len gt 0
          http-request unset-var(txn.body_limit) unless has_body
          http-request set-header x-haptic-measure %[var(txn.measures_body)]
          http-request set-header x-haptic-limit %[var(txn.body_limit)]

  body-hop-error-frontend:
    template: |
      {# The backend body_limit sets the header again. #}
          http-request set-var(txn.body_limit,ifnotempty) req.fhdr(x-haptic-limit)
          http-request del-header x-haptic-limit
          http-request set-var(txn.measures_body,ifnotempty) req.fhdr(x-haptic-measure)
          http-request del-header x-haptic-measure
          use_backend body_limit if { var(txn.body_limit) -m found }

  body-hop-proxies:
    template: |
      {% import "util-hop" for HopBackendLines, HopFrontendLines %}
      {% import "util-hop-defaults" for HopDefaults %}
      {% import "util-internal-socket" for InternalSocket %}
      {% room := toint(extraContext.buffers.size) - toint(extraContext.buffers.reserve) %}

      backend body_limit from {{ HopDefaults() }}
          # A body that exceeds a small limit does not reach the pod at all. A gRPC stream cannot wait for its end.
          acl small var(txn.body_limit) -m int lt {{ room }}
          acl exceeded req.body_len,sub(txn.body_limit) gt 0
          http-request wait-for-body time {{ extraContext.timeouts.client }} if small !{ var(txn.grpc) -m found }
          http-request set-var(txn.reason) str(body_size) if exceeded
          http-request return status 413 default-errorfiles if exceeded
          {{ HopBackendLines() }}
          http-request set-header x-haptic-measure %[var(txn.measures_body)]
          http-request set-header x-haptic-limit %[var(txn.body_limit)]
          acl rejected res.fhdr(x-haptic-limit) -m found
          http-response set-var(txn.reason) str(body_size) if rejected
          http-response return status 413 default-errorfiles if rejected
          server hop {{ InternalSocket("body") }} send-proxy-v2

      frontend body-limit from haptic-base
          bind {{ InternalSocket("body") }} accept-proxy
          filter lua.body_limit
          http-request set-var(txn.body_limit) req.fhdr(x-haptic-limit),add(0)
          http-request del-header x-haptic-limit
          http-request set-var(txn.measures_body,ifnotempty) req.fhdr(x-haptic-measure)
          http-request del-header x-haptic-measure
          {{ HopFrontendLines() }}
          http-request wait-for-body time {{ extraContext.timeouts.client }} if { var(txn.measures_body) -m found }
          use_backend %[var(txn.backend_name)]
          default_backend haptic-worker-replaced
