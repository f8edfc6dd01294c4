# HAProxy's timeouts apply to each attempt. To limit all attempts together, a request first passes a relay: a backend
# without retries, whose one server leads back into HAProxy and to the backend that retries. All relays share one
# frontend and one profile, so HAProxy 3.4 adds them at run time.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-deadlines:
    requires: []
    template: |
      {%- import "util-route-records" -%}
      {%%
        // Requests a relay to `next` and returns its name. With `options.client`, it passes on the client's address.
        var UseDeadline = func(next string, http2 bool, options BackendSpec) string {
          request := map[string]any{"next": next, "http2": http2, "options": options}
          name := "gateway-relay-" + sha256(toJSON(request))[:16] + "." + next
          shared.Publish("gateway-deadlines", name, merge(request, map[string]any{"name": name}))
          return name
        }
      %%}

  # The relay adds one connection to a request's way through HAProxy.
  internal-hops-510-gateway-deadlines:
    template: "1"

  # Prints the relays' shared frontend and profile, and each relay.
  backends-610-gateway-deadlines:
    template: |
      {% import "util-backend" for Backend, Profile %}
      {% import "util-hop" for GuardedVariables, RestoreVariable, SendVariable %}
      {% import "util-hop-filters" for HopFilters %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-upgrade-offers" for IgnoreTLSOffer %}
      {% import "util-tracing" for ReportPod %}
      {%%
        // A relay's name ends with that of the next backend, which limits idle WebSockets. The relay limits the client.
        profile := []string{
          "retries 0",
          "timeout tunnel 24d",
          IgnoreTLSOffer + " # haptic:no-guard",
          "http-request set-header x-haptic-next %[be_name,field(2,.,0)] # haptic:no-guard",
          "http-request set-header x-haptic-hash-key %[var(txn.hash_key),hex] # haptic:no-guard",
          "http-request set-header x-haptic-connection %[req.fhdr(connection)] # haptic:no-guard",
        }
        variables := GuardedVariables()
        for name in variables {
          profile = append(profile, sprintf("http-request set-header x-haptic-var-%s %s", name, SendVariable(name)))
        }
        Profile("", map[string]any{"profile": profile, "purpose": "Relays that set one deadline for all retries"})
      %%}

      # Internal: passes a request from a relay, which has the deadline, to the backend that retries.
      frontend gateway-relay-deadlines from haptic-base
          bind {{ InternalSocket("deadline") }}
          bind {{ InternalSocket("deadline-p") }} accept-proxy
          timeout client 24d
          option idle-close-on-response
          http-request set-var(txn.next) req.fhdr(x-haptic-next)
          http-request set-var(txn.hash_key,ifnotempty) req.fhdr(x-haptic-hash-key)
          # HAProxy removes these values when it receives a request, so only the route can have set them.
          acl sets_connection req.fhdr(x-haptic-connection) -i close keep-alive
          http-request set-header connection %[req.fhdr(x-haptic-connection)] if sets_connection
          http-request del-header x-haptic-connection
          http-request del-header x-haptic-next
          http-request del-header x-haptic-hash-key
      {% for name in variables %}
          {{ RestoreVariable(name, "req.fhdr(x-haptic-var-" + name + ")") }}
          http-request del-header x-haptic-var-{{ name }}
      {% end %}
          {% if rules := ReportPod("x-haptic-pod"); rules %}
          {{ rules }}
          {% end %}
          {% if filters := HopFilters(); filters %}
          {{ filters }}
          {% end %}
          use_backend %[var(txn.next)]
          default_backend haptic-worker-replaced
      {%%
        for relay in incremental_values("routes", "gateway-deadlines") {
          socket, keywords := "deadline", []string{}
          if relay.options.client {
            socket, keywords = "deadline-p", []string{"send-proxy-v2"}
          }
          if relay.http2 {
            keywords = append(keywords, "proto h2")
          }
          server := map[string]any{"name": "relay", "address": InternalSocket(socket), "extra": join(keywords, " ")}
          options := merge(relay.options, map[string]any{"profile": profile, "forwardsTo": relay.next})
          show Backend(relay.name, []any{server}, options)
        }
      %%}
