# gateway-hosts.map has exact hostnames. gateway-wildcards.map has suffixes: ".example.com", or nothing for any host.
#   HOST|POD PORT      LISTENER ID:LISTENER PORT:RELAY BACKEND
#   HOST|LISTENER ID   SCOPE (the key itself) or "conditional" for HTTP; TARGET for TLS and TCP
# gateway-paths.map has the matches on a path alone:
#   =SCOPE/exact/path  TARGET
#   SCOPE/prefix/      TARGET
# gateway-matches.map has all other matches, numbered from 0 under the same keys, and under ~SCOPE for regular expressions:
#   N|KEY              CONDITIONS:TARGET
#
# TARGET is BACKEND:ROUTE ID[:FILTER CHAIN]. It is one value, so a rule's backend and filters change together.
templateSnippets:
  global-settings-500-gateway:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        register := func(group string, name string, ordered bool) string {
          return RegisterMap(name, incremental_ranked_text_fragment(group, name), ordered)
        }
        hosts, wildcards := register("routes", "gateway-hosts.map", false), register("routes", "gateway-wildcards.map", true)
        paths, matches := register("routes", "gateway-paths.map", false), register("gateway-matches", "gateway-matches.map", false)
        show LoadLua("gateway-match.lua", render "gateway-match.lua", hosts, wildcards, paths, matches)
        show LoadLua("gateway-verify-san.lua", render "gateway-verify-san.lua")

        // All binds share the session cache, so a client could resume a session from a bind with another CA.
        // Session tickets still work; their keys are per bind.
        if incremental_values("routes", "gateway-binds/http") | filter(bind => not isNil(bind.clientCA)) {
          show "    tune.ssl.cachesize 0\n"
        }
      -%%}
