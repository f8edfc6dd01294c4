# TLS passthrough. While any host uses it, a TCP frontend owns the HTTPS port. It sends the connections of those hosts
# to their pods without decrypting them, and relays all others to the HTTPS frontend.
maps:
  ssl-passthrough.map:
    ordered: false
    template: |
      # SNI name, or *.domain -> TCP backend
      {{ incremental_ranked_text_fragment("routes", "ssl-passthrough.map") }}

templateSnippets:
  client-relays-300-passthrough:
    template: |
      {% if templateSnippets contains "frontends-300-https" %}
      {% if incremental_value_count("routes", "ssl-passthrough.map") > 0 %}ssl-loopback{% end %}
      {% end %}

  internal-hops-300-passthrough:
    template: '{{ min(1, incremental_value_count("routes", "ssl-passthrough.map")) }}'

  # `bind` is the bind line of the HTTPS port, and `socket` the address at which the HTTPS frontend listens instead.
  util-passthrough-frontend:
    template: |
      {% macro PassthroughFrontend(bind string, socket string) %}
      {% hosts := pathResolver.GetPath("ssl-passthrough.map", "map") %}

      frontend ssl-tcp from haptic-tcp
          {# The relay to the frontend that decrypts has no timeout, so this one ends a half-closed connection. #}
          timeout client-fin {{ extraContext.timeouts.clientFin | fallback(extraContext.timeouts.tunnel) }}
          {# The relay cannot see its end while its buffer is full, so the kernel drops a client that never reads. #}
          {{ bind }} tcp-ut {{ extraContext.timeouts.tunnel }}
          # Snippets: ssl-tcp-bind-extra-*
      {{- on_own_lines(render_glob "ssl-tcp-bind-extra-*") }}
      {{ render "frontend-connection" }}
          tcp-request inspect-delay 5s
          tcp-request content reject unless { req.ssl_hello_type 1 }
          # ---- 1. Find the route ----
          tcp-request content set-var(txn.host) req.ssl_sni,lower
          tcp-request content set-var(txn.backend_name) var(txn.host),map_str({{ hosts }})
          # A wildcard does not capture a host that has routes of its own.
          acl has_routes var(txn.host),map_str({{ pathResolver.GetPath("host.map", "map") }}) -m found
          {% wildcard := "var(txn.host),regsub(^[^.]+,*),map_str(" + hosts + ")" %}
          tcp-request content set-var(txn.backend_name,ifnotset) {{ wildcard }} unless has_routes
          # Snippets: ssl-tcp-request-*
      {{- on_own_lines(render_glob "ssl-tcp-request-*") }}
      {{ render "frontend-tcp-overload" }}
          # ---- 3. Choose the backend, which has the guards. Other hosts go to frontend https. ----
          use_backend %[var(txn.backend_name)]
          default_backend ssl-loopback

      backend ssl-loopback from haptic-base
          mode tcp
          timeout tunnel 24d
          tcp-request content set-log-level silent
          server https {{ socket }} send-proxy-v2
      {% end %}

  # The additional port for the PROXY protocol belongs to the frontend that owns the HTTPS port.
  ssl-tcp-bind-extra-100-proxy-protocol:
    template: |
      {% import "util-proxy-ports" for ProxyBind %}
      {% if bind := ProxyBind("httpsPort"); bind != "" %}
          {{ bind }}
      {% end %}
