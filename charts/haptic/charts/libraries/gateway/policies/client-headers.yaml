# Tells a Gateway's pods about the client's certificate. For each pod port with a client CA:
#   gateway-client/PORT          in annotation-data.map: "DETAIL:MEMBERS", with the CAs that the Gateway trusts now
#   proc.haptic_client_cas_PORT  the MEMBERS that this worker's bind has loaded
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-client-headers:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        const ClientHeaders = "gateway.haproxy-haptic.org/client-certificate-headers"

        // The annotation's value, or "" if it is absent or invalid.
        var ClientHeaderDetail = func(gateway KubeObject) string {
          if value := tostring(gateway.metadata.annotations[ClientHeaders]); value == "identity" or value == "full" {
            return value
          }
          return ""
        }
      %%}

  # Publishes both values for each port of a Gateway that has the annotation.
  routes-515-gateway-client-headers:
    incremental:
      source: gateways
      group: routes
      consumes: [gateway-listeners, gateway-parents]
      effects: [publishValue]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-client-headers" for ClientHeaderDetail -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for Sockets -%}
      {%- import "util-publish" for MapEntry -%}
      {%%-
        detail := ClientHeaderDetail(item)
        if detail == "" {
          return
        }
        for socket in Sockets(ObjectKey(item)) | filter(each => each.clientCA != "") {
          members, found := shared.Select("gateway-listeners", "ca-members", socket.clientCA)
          // A user's copy of util-gateway-listeners may publish none. The whole bundle is one member then.
          if not found {
            members = sha256(socket.clientCA)[:32] + "._"
          }
          port := tostring(socket.podPort)
          MapEntry("annotation-data.map", "gateway-client/" + port, detail + ":" + tostring(members), "0")
          shared.Publish("gateway-client-cas", port, sprintf("proc.haptic_client_cas_%s str(%s)", port, members))
        }
      -%%}

  # Loads the script, and sets the variables.
  global-settings-515-gateway-client-headers:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%%-
        if variables := incremental_values("routes", "gateway-client-cas"); variables {
          show LoadLua("gateway-client-headers.lua", render "gateway-client-headers.lua")
          for variable in sort_strings(variables) {
            show "    set-var " + variable + " # haptic:no-guard\n"
          }
        }
      -%%}

  # Sets the headers on the requests of a port that has an entry.
  frontend-extra-030-gateway-client-headers:
    template: |
      {%- import "util-optional-maps" for MapPath -%}
      {%%-
        if incremental_value_count("routes", "gateway-client-cas") > 0 {
          entry := sprintf("str(gateway-client/),concat(,sess.gateway_port),map_str(%s)", MapPath("annotation-data"))
          const rule = "    http-request lua.haptic_client_headers if { ssl_fc } { %s -m found } # haptic:no-guard\n"
          show sprintf(rule, entry)
        }
      -%%}
