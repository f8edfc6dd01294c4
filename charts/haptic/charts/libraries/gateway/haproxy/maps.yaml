# The maps that route a Gateway's traffic.
# gateway-hosts.map has exact hostnames. gateway-wildcards.map has suffixes: ".example.com", or nothing for any host.
#   HOST|POD PORT      LISTENER ID:LISTENER PORT:RELAY BACKEND[:tls[:REQUIRED CLIENT CAS]]
#                      With filters: LISTENER ID-filtered, the four other fields, and a ROUTE with their steps
#   HOST|LISTENER ID   SCOPE (the key itself) or "conditional" for HTTP; ROUTE for TLS and TCP
# gateway-paths.map has the matches on a path alone:
#   =SCOPE/exact/path  ROUTE
#   SCOPE/prefix/      ROUTE
#   grpc|KEY           a GRPCRoute's ROUTE again, which gRPC calls prefer to an HTTPRoute's under the same key
# All other matches are candidates under the same keys, and under ~SCOPE for regular expressions.
# base/route/model.yaml has the format of ROUTE.
templateSnippets:
  # Registers the three maps, tells the planner how to read their entries, and loads the scripts.
  global-settings-500-gateway:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-key-precedence" for KeyPrecedence -%}
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%- import "util-route-fields" for RouteFields -%}
      {%%-
        const relayBackend = `^\w+:\d+:([^:]+)`
        const listenerID = `^(\w+)(?:-filtered)?:\d+:`
        pathFields := merge(RouteFields(relayBackend), KeyPrecedence(`grpc\|`, `(=)`))
        hostFields := merge(RouteFields(relayBackend), map[string]any{
          "precedence": []string{`^([^|]*)`},
          "fallback": "conditional",
          "scopes": []string{listenerID},
        })
        register := func(name string, fields map[string]any, ordered bool) string {
          planRegistry.MapFields(name, fields)
          return RegisterMap(name, incremental_ranked_text_fragment("routes", name), ordered)
        }
        hosts := register("gateway-hosts.map", hostFields, false)
        wildcards := register("gateway-wildcards.map", hostFields, true)
        paths := register("gateway-paths.map", pathFields, false)
        show LoadLua("gateway-match.lua", render "gateway-match.lua", hosts, wildcards, paths)
        show LoadLua("gateway-verify-san.lua", render "gateway-verify-san.lua")

        // All binds share the session cache, so a client could resume a session from a bind with another CA.
        // Session tickets work if they are on, because their keys are per bind.
        if incremental_values("routes", "gateway-binds/http") | filter(bind => not isNil(bind.clientCA)) {
          show "    tune.ssl.cachesize 0\n"
        }
      -%%}
