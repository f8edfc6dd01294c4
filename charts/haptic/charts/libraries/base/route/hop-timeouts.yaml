# A route's backend extends the client timeout of its own stream, which behind an internal hop is not the client's. So
# the backend that starts a hop looks up the same timeouts, and the hop's frontend has none.
templateSnippets:
  # HAProxy accepts these rules in a defaults section, but not in a backend.
  hop-defaults:
    template: |
      {% import "util-backend" for Profile %}
      {%%
        _, _ = shared.ComputeIfAbsent("haptic-hop-defaults", func() any { return "haptic-hop" })
        // Creates the map before any backend has a client timeout.
        settings := map[string]any{"timeout client": map[string]any{"value": "", "mapOnly": true}}
        Profile("", map[string]any{"settings": settings})
      %%}
      defaults haptic-hop from haptic-base # A client may be silent for as long as the backend behind a hop allows
      {% for side in []string{"server", "client"} %}
          {% path := pathResolver.GetPath("haptic-setting-timeout-" + side + ".map", "map") %}
          http-request set-var(txn.hop_timeout) var(txn.backend_name),map_str_int({{ path }},0)
          http-request set-timeout client var(txn.hop_timeout) if { cur_client_timeout,sub(txn.hop_timeout) lt 0 }
      {% end %}
      {{ render "hop-grpc-timeout" }}

  # Gives a gRPC client the time that grpcStreamRules gives it without a hop. Of these hops, gRPC takes only body_limit.
  hop-grpc-timeout:
    template: |
      {% import "util-backend" for Profile %}
      {% import "util-milliseconds" for Milliseconds %}
      {%%
        // Creates the map before any backend has a tunnel timeout.
        settings := map[string]any{"timeout tunnel": ""}
        Profile("", map[string]any{"settings": settings, "purpose": "Balancing by roundrobin"})
        lookUp := func(name string) string {
          path := pathResolver.GetPath("haptic-setting-timeout-" + name + ".map", "map")
          return "var(txn.backend_name),map_str_int(" + path + ")"
        }
        isGRPC, tunnel := "{ var(txn.grpc) -m found }", Milliseconds(tostring(extraContext.timeouts.tunnel))
      %%}
          http-request set-var(txn.hop_timeout) int({{ tunnel }}) if {{ isGRPC }} !{ {{ lookUp("server") }} -m found }
          http-request set-var(txn.hop_timeout) {{ lookUp("tunnel") }} if {{ isGRPC }}
          http-request set-timeout client var(txn.hop_timeout) if { cur_client_timeout,sub(txn.hop_timeout) lt 0 }

  # A user's haproxyConfig may not render hop-defaults.
  util-hop-defaults:
    template: |
      {% macro HopDefaults() %}{{ shared.Get("haptic-hop-defaults") | fallback("haptic-base") }}{% end %}
