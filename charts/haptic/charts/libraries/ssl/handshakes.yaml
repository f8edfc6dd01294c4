# Rules that keep a request from using a TLS handshake that was made with other settings than those of its host.
# A connection outlives the settings that it was negotiated with, and can carry requests for other hosts.
templateSnippets:
  ssl-remember-client-cas:
    template: |
      {% data := pathResolver.GetPath("annotation-data.map", "map") %}
      {% lookup := "map_str(" + data + ",none) # haptic:no-guard" %}
          # The client CAs at the time of the handshake, for route-client-cas.lua.
          tcp-request session set-var(sess.host_ca) ssl_fc_sni,lower,regsub(^,handshake-ca/),{{ lookup }}
          tcp-request session set-var(sess.wildcard_ca) ssl_fc_sni,lower,regsub(^[^.]+,handshake-ca/*),{{ lookup }}

  # Answers 421, so that the client opens a new connection. ingress/tls-lines.yaml publishes the entries: an id of 16
  # characters for a host with its own ciphers. The entry of the host, looked up second, replaces that of its wildcard.
  ssl-check-ciphers:
    template: |
      {% import "util-reason" for Reason %}
      {% data := pathResolver.GetPath("annotation-data.map", "map") %}
      {% lookup := "map_str(" + data + ") if haptic_other_sni # haptic:no-guard" %}
          # A host with ciphers of its own does not share the connection of a host with other ciphers.
          acl haptic_other_sni ssl_fc_sni,lower,strcmp(txn.host) -m bool # haptic:no-guard
          {% for name, host := range map[string]string{"host": "var(txn.host)", "sni": "ssl_fc_sni,lower"} %}
          http-request set-var(txn.{{ name }}_ciphers) {{ host }},regsub(^[^.]+,ciphers/*),{{ lookup }}
          http-request set-var(txn.{{ name }}_ciphers) {{ host }},regsub(^,ciphers/),{{ lookup }}
          {% end %}
          {% differ := "{ var(txn.host_ciphers) -m len 16 } !{ var(txn.sni_ciphers),strcmp(txn.host_ciphers) eq 0 }" %}
          http-request return status 421 if {{ differ }} {{ Reason("misdirected") }} # haptic:no-guard
