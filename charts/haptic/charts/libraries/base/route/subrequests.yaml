# Frontends for the requests that Lua sends. They listen on socket files, which only the pod's containers can reach.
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

  # X-Haptic-Target names a backend, or a path prefix of the request's host. Without it, the request is routed like any
  # other. One hanging service can take only a quarter of the connections.
  frontends-500-route-subrequests:
    template: |
      {% import "util-connection-limits" for SubrequestLimit %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-optional-maps" for MapPath %}
      {% key := "var(txn.host_match),concat(,txn.target)" %}
      {% prefix := key + ",map_str(" + MapPath("path-prefix") + ",BACKEND:internal_error)" %}

      frontend annotation-subrequests from haptic-base
          bind {{ InternalSocket("subrequest") }}
          maxconn {{ SubrequestLimit() }}
          stick-table type binary len 20 size 100k expire 1s store conn_cur
          http-request set-var(txn.target,ifnotempty) req.fhdr(x-haptic-target)
          http-request del-header x-haptic-target
          http-request set-var(txn.host) req.fhdr(host),host_only
          http-request set-var(txn.path) path
          http-request set-var-fmt(txn.path_match) BACKEND:%[var(txn.target)] if { var(txn.target) -m found }
      {{ render "frontend-routing" }}
          http-request set-var(txn.path_match) {{ prefix }} if { var(txn.target) -m beg / }
          # A protected application must not answer its own auth request.
          http-request deny deny_status 500 if { var(txn.path_match),field(4,:) -m sub ,external-auth, }
          http-request track-sc0 var(txn.path_match),field(2,:),sha1
          http-request deny deny_status 503 if { sc0_conn_cur gt {{ SubrequestLimit() / 4 }} }
          use_backend %[var(txn.path_match),field(2,:)]

  # Answers 204 if a password or a token's signature is valid.
  frontends-501-route-checks:
    template: |
      {% import "util-connection-limits" for CheckLimit %}
      {% import "util-internal-socket" for InternalSocket %}

      frontend route-checks from haptic-base
          bind {{ InternalSocket("check") }}
          maxconn {{ CheckLimit }}
          http-request return status 204 if { path /password } { http_auth(haptic-passwords) }
      {{ incremental_ranked_fragments("routes", "route-rules/checks") }}
          .if version_before(3.2)
      {{ incremental_ranked_fragments("routes", "route-rules/counters") }}
          http-request set-var(txn.count) sc0_inc_gpc0 if { path /count }
          http-request return status 204 hdr x-count %[var(txn.count)] if { path /count }
          .endif
          http-request return status 403

  frontends-502-route-mirror:
    template: |
      {% import "util-connection-limits" for MirrorLimit %}
      {% import "util-internal-socket" for InternalSocket %}

      frontend route-mirror from haptic-base
          bind {{ InternalSocket("mirror") }}
          maxconn {{ MirrorLimit }}
          http-request set-var(txn.backend_name) req.fhdr(x-haptic-mirror)
          http-request del-header x-haptic-mirror
          use_backend %[var(txn.backend_name)]
