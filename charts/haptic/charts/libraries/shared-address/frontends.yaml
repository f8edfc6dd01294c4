# Sends a request on the shared ports to the Ingresses or to a Gateway, by these maps.
# Each value is "Ingress", Gateway/NAMESPACE/NAME or "Gateway/(stopped)". The first map with an entry decides.
#   shared-challenges.map  HOST/PATH of an ACME challenge, for plain HTTP
#   shared-hosts.map       HOST, or else *.DOMAIN for one label
#   shared-wildcards.map   .DOMAIN| for several labels, or | for any host
# These names sort after those of the route maps, so a host changes its API after the routes have been added.
# record.yaml describes shared-hand-overs.map.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  global-settings-510-shared-address:
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        names := []string{"shared-challenges.map", "shared-hosts.map", "shared-wildcards.map", "shared-hand-overs.map"}
        for name in names {
          planRegistry.MapFields(name, map[string]any{"plain": true})
          RegisterMap(name, incremental_ranked_text_fragment("shared-hosts", name), name == "shared-wildcards.map")
        }
      -%%}

  # Adds to `crtList.lines`.
  # Inherits: crtList
  ssl-certificates-500-shared-address:
    requires: []
    template: |
      {%- crtList["lines"] += incremental_ranked_text_fragment("shared-hosts", "certificates.list") -%}

  # FindServer prints the rules that put the value for txn.host into txn.host_server.
  util-shared-frontends:
    requires: []
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% macro FindServer(rule string) %}
          {% set := rule + " set-var(txn.host_server) var(txn.host)" %}
          acl has_host_server var(txn.host_server) -m found
          acl on_shared_gateway var(txn.host_server) -m beg Gateway/
          {{ set }},map_str({{ MapPath("shared-hosts") }}) unless has_host_server
          {{ set }},regsub(^[^.]+,*),map_str({{ MapPath("shared-hosts") }}) unless has_host_server
          {{ set }},concat(|),map_end({{ MapPath("shared-wildcards") }}) unless has_host_server
      {% end %}

  # An Ingress's TLS passthrough does not apply to a host that a Gateway serves.
  ssl-tcp-request-100-shared-address:
    template: |
      {% import "util-shared-frontends" for FindServer %}
      {{ FindServer("tcp-request content") }}
          tcp-request content unset-var(txn.backend_name) if on_shared_gateway

  # The Ingress lookups skip a request that has a route already, so a Gateway's request gets a placeholder.
  frontend-before-routing-500-shared-address:
    template: |
      {% import "util-acme" for AcmeChallengePath %}
      {% import "util-optional-maps" for MapPath %}
      {% import "util-shared-frontends" for FindServer %}
      {% challenge := "var(txn.host),concat(,txn.path),map_str(" + MapPath("shared-challenges") + ")" %}
      {% wildcard := "var(txn.host),concat(|),map_end_key(" + MapPath("shared-wildcards") + ")" %}
      {% firstAlias := "concat(0),map_str(" + MapPath("shared-aliases") + ")" %}
          acl on_https_port ssl_fc
          acl on_https_port so_name -m str offload
          acl is_challenge var(txn.path) -m beg {{ AcmeChallengePath }}
      {{ FindServer("http-request") }}
          # An Ingress may keep a host below a Gateway's wildcard as an alias.
          acl haptic_wildcard_has_aliases {{ wildcard }},set-var(txn.haptic_wildcard),{{ firstAlias }} -m found
          acl haptic_is_exact_host var(txn.host),map_str({{ MapPath("shared-hosts") }}) -m found
          http-request lua.shared_alias if on_shared_gateway !haptic_is_exact_host haptic_wildcard_has_aliases
          http-request set-var(txn.host_server) {{ challenge }} if is_challenge !on_https_port
          http-request set-var(txn.matcher) str(gateway) if on_shared_gateway
          http-request set-var(txn.path_match) str(BACKEND:internal_error:gateway) if on_shared_gateway

  # Replaces the placeholder with the Gateway's listener and route.
  frontend-after-routing-500-shared-address:
    template: |
      {% import "util-gateway-frontends" for LookUpHost, MatchRoute %}
      {% const only = " on_shared_gateway" -%}
      {% const socket = "http-request set-var-fmt(txn.gateway_socket)" %}
          http-request unset-var(txn.path_match) if{{ only }}
          http-request unset-var(txn.host_match) if{{ only }}
          {{ socket }} {{ extraContext.ports.http }}-%[var(txn.host_server)] if{{ only }} !on_https_port
          {{ socket }} {{ extraContext.ports.https }}-%[var(txn.host_server)] if{{ only }} on_https_port
      {{ LookUpHost("http-request", "txn.gateway_listener", "var(txn.host,-)", "txn.gateway_socket", only) }}
          http-request set-var(txn.gateway_listener_id) var(txn.gateway_listener),field(1,:) if{{ only }}
      {{ MatchRoute(only) }}
