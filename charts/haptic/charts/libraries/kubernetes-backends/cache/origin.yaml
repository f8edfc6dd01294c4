# The origin port, through which Varnish reaches a route's backend. It describes each response to Varnish:
#
#   X-Haptic-Cache-Origin   The response is the backend's. The value is that backend's timeout in milliseconds.
#   X-Haptic-Cache-Length   The size of the body before HAProxy's compression, if it is known.
#   X-Haptic-Cache-Private  The backend has rules that every request must pass.
#   X-Haptic-Cache-Session  The Set-Cookie value of a new sticky session.
#   X-Haptic-Cache-Repeat   Varnish cannot read the body, so the request must bypass it.
templateSnippets:
  # The large buffer holds a body of unknown length until it ends.
  cache-origin-settings:
    template: |
      {% import "util-buffers" for BufferSize %}
      {% import "util-lua" for LoadLua %}
      {{ LoadLua("cache-origin.lua", render "cache-origin.lua") }}
          .if version_atleast(3.4)
          tune.bufsize.large {{ max(1048576, 2 * BufferSize()) }}
          .endif

  # Varnish fails on interim responses, which HTTP rules cannot remove. So a TCP proxy comes first.
  # `forwardToBackend` has the rules that send a request on to its route's backend.
  util-cache-origin:
    template: |
      {% import "util-bind" for Bind %}
      {% import "util-buffers" for BufferSize %}
      {% import "util-internal-socket" for InternalSocket %}
      {% macro CacheOrigin(forwardToBackend string) %}
      frontend cache-origin from haptic-tcp
          {{ Bind(toint(extraContext.sharedCache.originPort)) }}
          tcp-request content set-log-level silent
          timeout client 24d
          filter lua.cache_drop_interim
          default_backend cache_fetch

      backend cache_fetch from haptic-tcp
          timeout server 24d
          timeout tunnel 24d
          server hop {{ InternalSocket("fetch") }}

      frontend cache-fetch from haptic-base
          bind {{ InternalSocket("fetch") }}
          option idle-close-on-response
          http-request set-var(req.token,ifnotempty) env(HAPTIC_CACHE_TOKEN)
          http-request deny deny_status 403 unless { req.fhdr(x-haptic-cache-token),secure_memcmp(req.token) -m bool }
          http-request set-var(txn.cache_settings) req.fhdr(x-haptic-cache-settings)
      {{ forwardToBackend }}
          http-response set-var(txn.cache_length) res.hdr_val(content-length) if !{ status 304 }
          http-response lua.cache_measure if { status 200 404 410 } !{ var(txn.cache_length) -m found }
          .if version_atleast(3.4)
          acl overflows var(txn.cache_deadline) -m found
          # The first rule clears the timer of Lua's last sleep, which the second would take for its own and answer 504.
          http-response wait-for-body time 24d at-least 1 if overflows
          http-response wait-for-body time 24d at-least {{ BufferSize() }} use-large-buffer if overflows
          http-response lua.cache_measure if overflows
          .endif
          # Varnish fails on trailers too.
          .if version_atleast(3.2)
          option http-drop-response-trailers
          .else
          http-after-response set-header x-haptic-cache-repeat 1 if { res.fhdr(trailer) -m found }
          .endif
          acl strips var(txn.cache_settings) -m sub " strip=true "
          http-response lua.cache_note_cookies if strips
          http-after-response lua.cache_mark_session if strips
          # This pod may not have a new backend yet.
          acl reached be_name,strcmp(txn.backend_name) eq 0
          http-after-response set-header x-haptic-cache-origin %[cur_server_timeout] if reached
          acl measured var(txn.cache_length) -m found
          http-after-response set-header x-haptic-cache-length %[var(txn.cache_length)] if measured
          http-after-response set-header x-haptic-cache-private 1 if { var(txn.uncacheable) -m found }
          # Varnish would keep its connections to a draining pod.
          http-after-response set-header Connection close if { var(proc.haptic.draining) -m bool }
      {% end %}
