# Listeners with the option `starttls: postgresql`. gateway-postgresql.map has their pod ports and their ids.
#
# A PostgreSQL client sends an SSLRequest, and waits for one byte before it starts TLS. To route by SNI, HAProxy must
# send that byte. With passthrough it must then repeat the exchange with the pod, which rejects a ClientHello that
# arrives early.
#
# Lua actions in content rules edit only those nine bytes. HAProxy forwards the rest itself.
#
# The backend's action sends the SSLRequest, which makes HAProxy connect while a `WAIT_END` rule holds the ClientHello.
# The response action yields once, which runs the request rules again. It cannot send a saved ClientHello instead:
# `send` writes nothing to the emptied request channel.
#
# A Lua service would copy every byte, and a Lua filter would stay attached for the whole connection.
#
# - A backend does not inherit `inspect-delay` from a profile, so the rules are in its body, and adding it reloads
#   HAProxy.
# - The exchange depends on when HAProxy connects and reruns rules. `test/libraries/gateway/listener-options.test.ts`
#   checks it on each supported version.
# - The reply precedes the SNI name, so the whole port answers. A listener without the option then closes the
#   connection.
templateSnippets:
  util-gateway-postgresql:
    template: |
      {%%
        const PostgreSQLMap = "gateway-postgresql.map"

        // The body of a passthrough listener's backends. PostgreSQL rejects a ClientHello that arrives before its
        // reply "S", which is 53 in hex. A profile would not pass on the delays.
        var PostgreSQLRules = func() []string {
          const asked = " if { var(txn.postgresql) -m str S }"
          return []string{
            "tcp-request inspect-delay 30s",
            "tcp-request content lua.postgresql_request_tls" + asked + " !{ var(txn.postgresql_pod) -m found }",
            "tcp-request content reject if { var(txn.postgresql_pod) -m str pending } WAIT_END",
            "tcp-response inspect-delay 30s",
            "tcp-response content reject" + asked + " !{ res.payload(0,1) -m bin 53 }",
            "tcp-response content lua.postgresql_start_tls" + asked,
          } | map(rule => rule + " # haptic:no-guard")
        }
      %%}

  # Registers the map and loads the script, if a listener has the option.
  global-settings-510-gateway-postgresql:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-postgresql" for PostgreSQLMap -%}
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        if incremental_value_count("routes", PostgreSQLMap) > 0 {
          RegisterMap(PostgreSQLMap, incremental_ranked_text_fragment("routes", PostgreSQLMap), false)
          show LoadLua("gateway-postgresql.lua", render "gateway-postgresql.lua")
        }
      -%%}

  # Answers a client's SSLRequest, before the listener is known.
  gateway-postgresql-reply:
    template: |
      {% import "util-gateway-postgresql" for PostgreSQLMap %}
      {% if incremental_value_count("routes", PostgreSQLMap) > 0 %}
          {% isListed := "map_str(" + pathResolver.GetPath(PostgreSQLMap, "map") + ") -m found" %}
          # PostgreSQL clients may ask for GSSAPI encryption, and then ask for TLS.
          acl haptic_pg_port var(sess.gateway_port),{{ isListed }} # haptic:no-guard
          acl haptic_pg_listener var(txn.gateway_listener_id),{{ isListed }} # haptic:no-guard
          acl haptic_pg_gss req.payload(0,8) -m bin 0000000804d21630 # haptic:no-guard
          acl haptic_pg_tls req.payload(0,8) -m bin 0000000804d2162f # haptic:no-guard
          {# HAProxy runs the rules again whenever more data arrives, and each request gets one reply. #}
          {% const reply = "tcp-request content lua.postgresql_reply" %}
          {{ reply }} N if haptic_pg_port !{ var(txn.postgresql) -m found } haptic_pg_gss # haptic:no-guard
          {{ reply }} S if haptic_pg_port !{ var(txn.postgresql) -m str S } haptic_pg_tls # haptic:no-guard
      {% end %}

  # Closes a PostgreSQL connection whose SNI name has selected a listener without the option.
  gateway-postgresql-check-listener:
    template: |
      {% import "util-gateway-postgresql" for PostgreSQLMap %}
      {% if incremental_value_count("routes", PostgreSQLMap) > 0 %}
          {% const isUnexpected = "{ var(txn.postgresql) -m str S } !haptic_pg_listener" %}
          tcp-request content set-var(txn.postgresql) str(unexpected) if {{ isUnexpected }} # haptic:no-guard
      {% end %}
          {# Always present, so that the first PostgreSQL listener adds no guard for other routes to wait for. #}
          tcp-request content reject if { var(txn.postgresql) -m str unexpected }
