# A relay is a backend whose one server leads back into HAProxy. One kind passes connections from a shared TLS port to
# the socket that decrypts them. The other runs the HTTP rules before a TCP backend that checks subjectAltNames.
# deadlines.yaml has a third kind.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # A port that several protocols share adds a hop, and so does the relay that checks subjectAltNames.
  internal-hops-500-gateway:
    template: |
      {{ min(1, incremental_value_count("routes", "gateway-binds/tls")) }}
      {{ min(1, incremental_value_count("routes", "gateway-relays")) }}

  # Lists the relays that pass on a client's connection.
  client-relays-500-gateway:
    template: |
      {% httpBinds := incremental_values("routes", "gateway-binds/http") %}
      {% for bind in append(httpBinds, incremental_values("routes", "gateway-binds/tcp")...) %}
      {% if bind.relay %}{{ bind.relay }}{% end %}
      {% end %}

  # Tells the telemetry sidecar which backend is behind a relay whose name does not say.
  telemetry-relay-500-gateway:
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        if relays := incremental_values("routes", "gateway-relays"); relays {
          path := RegisterMap("gateway-relays.map", relays | map(relay => sprint(relay.name, " ", relay.next)), false)
          show "|%[var(txn.backend_name),field(-1,.),map_str(" + path + ")]"
        }
      -%%}

  # Prints both kinds. A relay for subjectAltNames also gets the frontend that leads to its TCP backend.
  backends-600-gateway-relays:
    template: |
      {% import "util-backend" for Backend %}
      {% import "util-http2-backends" for MarkHTTP2 %}
      {% import "util-internal-socket" for InternalSocket %}
      {% httpBinds := incremental_values("routes", "gateway-binds/http") %}
      {% for bind in append(httpBinds, incremental_values("routes", "gateway-binds/tcp")...) %}
          {% if bind.relay %}

      backend {{ bind.relay }} from haptic-base
          mode tcp
          timeout tunnel 24d
          tcp-request content set-log-level silent
          server relay {{ InternalSocket(bind.relay) }} send-proxy-v2
          {% end %}
      {% end %}
      {% for relay in incremental_values("routes", "gateway-relays") %}
          {% server := "server relay " + InternalSocket(relay.name) %}
          {% options := merge(relay.options, map[string]any{"forwardsTo": relay.next}) %}
          {% if relay.http2 %}
          {% server, options = server + " proto h2", MarkHTTP2(options) %}
          {% end %}
          {% client := relay.options.client %}
          {% if client %}
          {% server += " send-proxy-v2" %}
          {% end %}
          {% if client.hasHashKey %}
          {% server += " set-proxy-v2-tlv-fmt(0xE0) %[var(txn.hash_key),hex]" %}
          {% end %}

      frontend {{ relay.name }}-next from haptic-base
          mode {{ relay.nextMode }}
          {# The backends on both sides have the route's timeouts. #}
          timeout client 24d
          {# last-requests.lua reads the name. #}
          bind {{ InternalSocket(relay.name) }} name {{ relay.next }}{% if client %} accept-proxy{% end %}
          {% if client.hasHashKey %}
          tcp-request content set-var(txn.hash_key,ifnotempty) fc_pp_tlv(0xE0)
          {% end %}
          use_backend %[str({{ relay.next }})]

      {% body := append(toStringSlice(relay.options.body), server) %}
      {{ Backend(relay.name, []any{}, merge(options, map[string]any{"body": body})) }}
      {% end %}
