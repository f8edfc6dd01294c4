# Finds the route of a request by its host and path, with lookups in these maps.
# A host map gives the key that the host's paths are stored under: the host itself, or .example.com for *.example.com.
# A path map's key is that host key followed by the path. Rules without a host have the path alone.
maps:
  host.map:
    ordered: false
    template: |
      # host -> host key
      {{ render_glob "map-host-*" }}
      {{ incremental_ranked_text_fragment("routes", "host.map") }}
  path-exact.map:
    ordered: false
    template: |
      # host key + path -> route
      {{ render_glob "map-path-exact-*" }}
      {{ incremental_ranked_text_fragment("routes", "path-exact.map") }}
  path-regex.map:
    template: |
      # regular expression over host key + path -> route; Ingress paths are in candidate-*.map instead
      {{ render_glob "map-path-regex-*" }}
  # Keys and lookups end with a slash, so /foo matches /foo and /foo/bar but not /foobar. The longest key wins.
  path-prefix.map:
    ordered: false
    template: |
      # host key + path prefix -> route
      {{ render_glob "map-path-prefix-*" }}
      {{ incremental_ranked_text_fragment("routes", "path-prefix.map") }}

templateSnippets:
  util-dot-segments:
    template: |
      {% import "util-reason" for Reason %}
      {%%
        // For a proxy with rules that test or change the path. It would take /a/../b for a path below /a.
        var RejectDotSegments = `http-request deny deny_status 400 if { path_reg -i '/%2e(/|$)' ` +
          `'(/|\\|%2f|%5c)(\.|%2e){2}(/|\\|%2f|%5c|;|$)' } ` + Reason("dot_segment")
      %%}

  # Routes match the normal form of the path (RFC 3986, section 6.2.2), without repeated slashes and "." segments. The
  # backend gets the original, so signed URLs stay valid.
  frontend-normalize-path:
    template: |
      {% import "util-reason" for Reason %}
      {%%
        // Escape every % that does not encode an unreserved character, decode once, and upper-case the other escapes.
        converters := `regsub('%(?!2[de]|3[0-9]|[46][1-9a-f]|[57][0-9a]|5f|7e)',%25,gi),url_dec`
        converters += `,regsub('(/+[.](?![^/]))+/*|//+',/,g)`
        for _, digit := range split("abcdef", "") {
          converters += ",regsub(%" + digit + ",%" + toUpper(digit) + ",g)"
          converters += `,regsub('(%[0-9a-fA-F])` + digit + `','\\1` + toUpper(digit) + `',g)`
        }
      %%}
          acl path_is_normal var(txn.path) -m found
          acl path_is_unusual var(txn.ambiguous_path) -m found
          {% marksUnusual := "{ int(1),set-var(txn.ambiguous_path) -m found }" %}
          http-request set-var(txn.path) path unless { path_reg '[^!-$&-:<-\[\]-~]|/[./]|\.\.' } {{ marksUnusual }}
          http-request set-var(txn.path) "path,{{ converters }}" if path_is_unusual
          http-request return status 400 if grpc !path_is_normal {{ Reason("invalid_path") }}
          http-request deny deny_status 400 if !path_is_normal {{ Reason("invalid_path") }}

  # Encoded spaces and non-ASCII text have only one reading. route-ambiguity.lua checks all other unusual paths.
  frontend-check-path:
    template: |
      {% import "util-reason" for Reason %}
      {# Lua removes the variable if the path is safe. #}
          acl path_has_readings var(txn.path) -m reg '[;\\]|%(?!20|[89A-F])|[^!-~]|/\.\.(/|$)'
          acl path_has_readings path_reg -i '/%2e(/|$)'
          http-request lua.route_check_path if path_is_unusual path_has_readings
          http-request return status 400 if path_is_unusual path_has_readings grpc {{ Reason("ambiguous_path") }}
          http-request deny deny_status 400 if path_is_unusual path_has_readings {{ Reason("ambiguous_path") }}

  # The host's own paths come first, then those of its wildcard, then rules without a host. Where a host has expression
  # paths, route-match.lua takes over. Each lookup is a line of one ACL, because HAProxy stops at the first line that
  # matches, but would evaluate the conditions of all rules.
  frontend-routing:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% const needsLua = "BACKEND:internal_error:unmatched" -%}
      {% macro Match(sample string) %}
          acl finds_route {{ sample }},set-var(txn.path_match) -m found
      {%- end -%}
      {% macro MatchPath(host string) %}
          {% key := host + ",concat(,txn.path)" %}
          {% expressions := host + ",concat(~),map_str(" + MapPath("candidate-lists") + ")" %}
      {{ Match(key + ",map_str(" + MapPath("path-exact") + ")") }}
          {% if HasSnippets("map-path-regex-*") %}
      {{ Match(key + ",map_reg(" + MapPath("path-regex") + ")") }}
          {% end %}
      {{ Match(expressions + ",regsub(.*," + needsLua + ")") }}
          {% if HasSnippets("map-pfxexact-*") %}
      {{ Match(key + ",map_str(" + MapPath("path-prefix-exact") + ")") }}
          {% end %}
      {{ Match(host + ",concat(,txn.path,/),map_beg(" + MapPath("path-prefix") + ")") }}
      {%- end -%}
      {% macro MatchHost(sample string) %}
          http-request set-var(txn.host_match) {{ sample }} unless host_matched
      {%- end -%}
      {% wildcard := "var(txn.host),regsub(^[^.]+,),map_str(" + MapPath("host") + ")" %}
          # ---- 1. Find the route ----
          acl routed var(txn.path_match) -m found
          acl host_matched var(txn.host_match) -m len gt 0
          # Snippets: frontend-routing-host-match-*
      {{- on_own_lines(render_glob "frontend-routing-host-match-*") }}
      {{ MatchHost("var(txn.host),map_str(" + MapPath("host") + ")") }}
      {{ MatchHost(wildcard) }}
          {% if HasSnippets("map-hostregex-*") %}
      {{ MatchHost("var(txn.host),map_reg(" + MapPath("host-regex") + ")") }}
          {% end %}
          {% if HasSnippets("map-hostaliasregex-*") %}
      {{ MatchHost("var(txn.host),map_reg(" + MapPath("host-alias-regex") + ")") }}
          {% end %}
          # txn.path_match gets the first exact, regex or prefix match: of the host, its wildcard, then of any host.
          acl finds_route var(txn.path_match) -m found
      {{ MatchPath("var(txn.host_match)") }}
      {{ MatchPath(wildcard) }}
      {{ MatchPath("str()") }}
          acl needs_matcher var(txn.path_match) -m str {{ needsLua }}
      {{ render "route-native-match" }}
          http-request lua.route_match if needs_matcher
          # Snippets: frontend-matchers-advanced-*, which may set txn.path_match
      {{- on_own_lines(render_glob "frontend-matchers-advanced-*") }}
      {{ render "frontend-weighted-backends" }}
