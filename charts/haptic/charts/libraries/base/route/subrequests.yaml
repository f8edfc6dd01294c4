# Frontends for the requests that Lua sends. They listen on socket files, which only the pod's containers can reach.
#
# Lua sends an auth request to an internal frontend, which forwards it. With a new socket for each, `http-reuse safe`
# never gives it an idle connection to the service, and the socket itself is costly. But a reused socket could hand one
# client's verdict to another. Each thread keeps a fixed number of sockets. Only a GET, HEAD or OPTIONS without a body
# takes one, because it can be repeated if the socket is stale. These measures keep clients apart:
# - The frontend repeats each request's nonce. A socket returns to the pool only after the end of a response with that
#   nonce, so a response cannot belong to an earlier request.
# - The frontend adds its pid unless the pod drains, and Lua keeps a socket only if its own worker has accepted it.
# - NTLM and Negotiate authenticate a connection, so such a request gets one of its own, which is then closed. So is its
#   socket, and that of a challenge.
# - Subrequests share connections only with each other, not with clients' own requests to the service.
# - After a 502, the request is repeated once on a connection of its own, in case the service has left bytes behind.
# - A task reads a slow body for at most half a second, after the verdict has been applied.
# - A task closes idle sockets after 2 s, and when the worker stops, because they would keep an old worker alive.
#
# The nonce travels in `Keep-Alive`, which every release of the Lua scripts treats as a connection header and passes to
# nobody. HAProxy has no action that forbids reuse, but reuses only connections with equal options. So subrequests have
# `set-bc-tos 0`, and those with a connection of their own have 1, an ECN bit that TCP ignores. The pool never closes an
# unconnected socket, which crashes HAProxy 3.0.11.
#
# - No HTTP/1.1 client can recognize a second, well-formed response that arrives after the connection's next request. A
#   route can turn reuse off with `Connection: close`.
# - A backend with `http-reuse never` binds its connections to the pooled socket, and so shares them among clients. Its
#   routes need that header too.
# - The auth request of a client that has left continues until its response or its timeout.
# - gRPC calls, error pages and mirrors still open a socket each.
templateSnippets:
  util-internal-socket:
    template: |
      {%%
        // A socket's path is limited to about 100 bytes, so long names are hashed.
        var InternalSocket = func(name string) string {
          if len(name) > 10 {
            name = sha256(name)[:14]
          }
          return `"unix@${HAPTIC_WORKER_SOCKET-` + pathResolver.GetBaseDir() + "/haproxy-worker.sock}." + name + `"`
        }
      %%}

  util-socket-pool:
    template: |
      {% import "util-connection-limits" for SubrequestLimit %}
      {%%
        // The sockets that Lua may keep open, over all threads. The frontend has that much more room.
        var PoolSize = func() int {
          return min(256, SubrequestLimit() / 16)
        }
      %%}

  global-settings-402-socket-pool:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-socket-pool" for PoolSize -%}
      {{- LoadLua("route-socket-pool.lua", render "route-socket-pool.lua", tostring(PoolSize())) -}}

  # A request's Keep-Alive is a nonce if Lua wants to reuse the socket, or "no" for a retry. The response repeats the
  # nonce, and adds the worker's pid if the socket may be reused. The top of this file has the reasons.
  route-subrequests-reuse:
    template: |
      {% endsSocket := "haptic_is_private || { var(proc.haptic.closing) -m bool }" %}
          # NTLM and Negotiate authenticate a connection, so their requests get one that no other has used or will use.
          acl haptic_needs_own_connection req.fhdr(authorization) -i -m beg ntlm nego
          acl haptic_needs_own_connection req.fhdr(proxy-authorization) -i -m beg ntlm nego
          acl haptic_needs_own_connection req.fhdr(transfer-encoding) -m found
          acl haptic_needs_own_connection var(txn.haptic_nonce) -m str no
          acl haptic_challenges res.hdr(www-authenticate) -i -m beg ntlm nego
          acl haptic_challenges res.hdr(proxy-authenticate) -i -m beg ntlm nego
          acl haptic_is_private var(txn.haptic_private) -m found
          http-request set-var(txn.haptic_nonce) req.fhdr(keep-alive,1)
          http-request del-header keep-alive
          http-request set-var(txn.haptic_private) int(1) if haptic_needs_own_connection
          # HAProxy reuses only connections with equal options, so these never get a client's. TCP ignores the value 1.
          http-request set-bc-tos var(txn.haptic_private,0)
          http-request set-header connection close if haptic_is_private
          http-response set-var(txn.haptic_private) int(1) if { status 401 407 } haptic_challenges
          http-after-response set-var(txn.haptic_pid) pid unless {{ endsSocket }}

  # X-Haptic-Target can start with +NAMES+. Those headers then lack the URI at their end, which is in X-Haptic-Uri.
  route-subrequests-long-uri:
    template: |
      {% names := split("x-original-url x-original-uri x-forwarded-uri x-auth-request-redirect", " ") %}
          # Lua sends a long URI only once, because its copies fit only into the buffer's reserve.
          acl haptic_lacks_uri var(txn.haptic_copies) -m found
          http-request set-var(txn.haptic_copies) var(txn.target),unset-var(txn.target) if { var(txn.target) -m beg + }
          http-request set-var(txn.target,ifnotempty) var(txn.haptic_copies),field(3,+,0)
          http-request set-var(txn.haptic_uri) req.fhdr(x-haptic-uri,1) if haptic_lacks_uri
          http-request del-header x-haptic-uri if haptic_lacks_uri
      {% for name in names %}
          {% isListed := "{ var(txn.haptic_copies),field(2,+) -m sub " + name + " }" %}
          http-request set-header {{ name }} %[req.fhdr({{ name }})]%[var(txn.haptic_uri)] if {{ isListed }}
      {% end %}

  # X-Haptic-Target names a backend, or a path prefix of the request's host. Without it, the request is routed like any
  # other, and runs its route's steps as an HTTPS request from X-Haptic-Client. One hanging service can take only a
  # quarter of the connections.
  frontends-500-route-subrequests:
    template: |
      {% import "util-connection-limits" for SubrequestLimit %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-optional-maps" for MapPath %}
      {% import "util-route-phases" for ClientKey %}
      {% import "util-socket-pool" for PoolSize %}
      {% limit := sprintf("http-request deny deny_status 503 if { sc0_conn_cur gt %d }", SubrequestLimit() / 4) %}
      {% key := "var(txn.host_match),concat(,txn.target)" %}
      {% prefix := key + ",map_str(" + MapPath("path-prefix") + ",BACKEND:internal_error)" %}

      # Internal: routes the requests that Lua sends, such as those to auth services.
      frontend annotation-subrequests from haptic-base
          bind {{ InternalSocket("subrequest") }}
          maxconn {{ SubrequestLimit() + PoolSize() }}
          stick-table type binary len 20 size 100k expire 1s store conn_cur
      {{ render "route-subrequests-reuse" }}
          http-request set-var(txn.target,ifnotempty) req.fhdr(x-haptic-target)
          http-request del-header x-haptic-target
          http-request set-var(txn.host) req.fhdr(host),host_only
          http-request set-var(txn.path) path
          # A request that names its backend needs no routing.
          acl haptic_needs_routing var(txn.target,/) -m beg / +
          http-request track-sc0 var(txn.target),sha1 unless haptic_needs_routing
          {{ limit }}
          http-request set-var(txn.backend_name) var(txn.target) unless haptic_needs_routing
          http-request allow unless haptic_needs_routing
      {{ render "route-subrequests-long-uri" }}
          http-request set-var-fmt(txn.path_match) BACKEND:%[var(txn.target)] if { var(txn.target) -m found }
      {{ render "frontend-routing" }}
          http-request set-var(txn.path_match) {{ prefix }} if { var(txn.target) -m beg / }
          # A protected application must not answer its own auth request.
          http-request deny deny_status 500 if { var(txn.path_match),field(4,:) -m sub ,external-auth, }
          http-request track-sc0 var(txn.path_match),field(2,:),sha1
          {{ limit }}
          http-request set-var(txn.backend_name) var(txn.path_match),field(2,:)
          acl has_steps var(txn.policy) -m found
          acl has_target var(txn.target) -m found
          http-request set-var(txn.policy,ifnotempty) var(txn.path_match),field(5,:) unless has_target
          http-request set-src req.hdr_ip(x-haptic-client) if has_steps
          http-request del-header x-haptic-client
          http-request set-var(txn.subrequest) int(1) if has_steps
          http-request set-var(txn.scheme) str(https) if has_steps
          http-request set-var(txn.listener_port) int({{ extraContext.publicPorts.https }}) if has_steps
          http-request set-var(txn.route_id) var(txn.path_match),field(3,:) if has_steps
          http-request set-var(txn.route_state) var(txn.path_match),concat(:paf),field(6,:) if has_steps
          http-request lua.route_prepare if { var(txn.route_state) -m beg p }
          http-request set-src var(txn.policy_client) if { var(txn.policy_client) -m found }
      {{ render "route-track-connections" }}
          http-request set-var(txn.client_key) {{ ClientKey }} if has_steps
          http-request lua.route_access if { var(txn.route_state) -m beg a }
          http-request lua.route_filters if { var(txn.route_state) -m beg f }
          http-request set-header Host %[var(txn.filters_host)] if { var(txn.filters_host) -m found }
          http-after-response lua.route_response_filters if { var(txn.filters_response) -m found }
      {{ render "frontend-filters-zzz-session-cookies" }}
          {% echo := "%[var(txn.haptic_nonce)]%[var(txn.haptic_pid)]" %}
          http-after-response set-header keep-alive {{ echo }} if { var(txn.haptic_nonce) -m found }
          # During a reload, the sender can be another worker, whose backend this one does not have.
          acl has_no_backend be_name -m str annotation-subrequests
          http-after-response set-header x-haptic-no-backend 1 if has_no_backend { var(txn.backend_name) -m found }
          {# OpenSSL writes these words with spaces, and AWS-LC in capitals with underscores. #}
          {% isUntrusted := "{ status 503 } { ssl_bc_err_str -i -m reg certificate.verify.failed }" %}
          http-after-response set-header x-haptic-untrusted-certificate 1 if {{ isUntrusted }} # haptic:no-guard
          use_backend annotation_response if { var(txn.route_state) -m found }
          use_backend %[var(txn.backend_name)]

  frontends-501-route-checks:
    template: |
      {% import "util-connection-limits" for CheckLimit %}
      {% import "util-internal-socket" for InternalSocket %}

      # Internal: verifies passwords and tokens, counts requests and lists pods, for Lua.
      frontend route-checks from haptic-base # haptic:no-guard
          bind {{ InternalSocket("check") }}
          maxconn {{ CheckLimit }}
          {# Longer than route-subrequests.lua waits, which would read a 408 as a verdict. #}
          timeout http-request 2m
          http-request return status 204 if { path /password } { http_auth(haptic-passwords) }
      {{ render "route-checks-shared-limits" -}}
      {{ render "route-checks-tokens" -}}
      {{ render "route-checks-pods" -}}
      {{ render "route-checks-limits" -}}
      {{ render "route-checks-clear-limit" }}
          http-request return status 403

  frontends-502-route-mirror:
    template: |
      {% import "util-connection-limits" for MirrorLimit %}
      {% import "util-internal-socket" for InternalSocket %}

      # Internal: delivers the copies of mirrored requests.
      frontend route-mirror from haptic-base
          bind {{ InternalSocket("mirror") }}
          maxconn {{ MirrorLimit }}
          http-request set-var(txn.backend_name) req.fhdr(x-haptic-mirror)
          http-request del-header x-haptic-mirror
          use_backend %[var(txn.backend_name)]
