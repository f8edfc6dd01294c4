# Keeps a client from resuming a QUIC session for a host whose client CA has not verified it.
# QUIC resumes sessions even without tickets and a cache. Before its fixes of August 2026, HAProxy also resumed them
# under another host's client CA. On such versions, a table lists the certificates that full handshakes have verified.
templateSnippets:
  util-quic-sessions:
    template: |
      {%%
        const IfSessionsCrossCAs = ".if !version_atleast(3.4.7) # haptic:no-guard"

        var MayResumeAcrossCAs = func() bool {
          return extraContext.http3.enabled == true and incremental_value_count("routes", "client-cas") > 1
        }
      %%}

  # Adds one stick counter. HAProxy takes the last value, so this follows global-settings-zzz-stick-counters.
  global-settings-zzzz-quic-sessions:
    template: |
      {% import "util-quic-sessions" %}
      {% import "util-stick-counters" for StickCounterCount %}
      {% if MayResumeAcrossCAs() %}
          {{ IfSessionsCrossCAs }}
          tune.stick-counters {{ StickCounterCount() + 1 }}
          .endif # haptic:no-guard
      {% end %}

  # No session lives longer than seven days.
  backends-310-quic-sessions:
    template: |
      {% import "util-quic-sessions" %}
      {% if MayResumeAcrossCAs() %}

      backend haptic-verified-clients from haptic-base
          stick-table type binary len 32 size 100k expire 7d
      {% end %}

  # Follows ssl-remember-client-cas. With the CA "unknown", a route that needs a certificate answers 421.
  ssl-check-quic-sessions:
    template: |
      {% import "util-quic-sessions" %}
      {% import "util-stick-counters" for StickCounterCount %}
      {% if MayResumeAcrossCAs() %}
      {%%
        const isVerified = "{ so_name -m beg quic } { ssl_c_sha1 -m found } { ssl_c_verify 0 }"
        // The last four decide which CA the handshake uses.
        const handshake = "%[ssl_c_sha1,hex]/%[var(sess.host_ca)]/%[var(sess.wildcard_ca)]/" +
          "%[ssl_f_key_alg]/%[ssl_fc_sni]"
        const key, table = "var(sess.haptic_handshake),sha2(256)", "haptic-verified-clients"
        isListed := sprintf("{ %s,in_table(%s) -m bool }", key, table)
        isUnknown := "{ ssl_fc_is_resumed } { var(sess.haptic_handshake) -m found } !" + isListed
        track := sprintf("track-sc%d %s table %s", StickCounterCount(), key, table)
      %%}
          # A resumed QUIC session counts only if a full handshake has verified its certificate for this host.
          {{ IfSessionsCrossCAs }}
          tcp-request session set-var-fmt(sess.haptic_handshake) {{ handshake }} if {{ isVerified }} # haptic:no-guard
          tcp-request session set-var(sess.client_ca) str(unknown) if {{ isUnknown }} # haptic:no-guard
          tcp-request session {{ track }} unless { var(sess.client_ca) -m found } # haptic:no-guard
          .endif # haptic:no-guard
      {% end %}
