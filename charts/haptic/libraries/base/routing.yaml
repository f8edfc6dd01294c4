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
      # regular expression over host key + path -> route
      {{ render_glob "map-path-regex-*" }}
      {{ incremental_ranked_text_fragment("routes", "path-regex.map") }}
  # Keys and lookups end with a slash, so /foo matches /foo and /foo/bar but not /foobar. The longest key wins.
  path-prefix.map:
    ordered: false
    template: |
      # host key + path prefix -> route
      {{ render_glob "map-path-prefix-*" }}
      {{ incremental_ranked_text_fragment("routes", "path-prefix.map") }}

templateSnippets:
  # Routes match the normal form of the path (RFC 3986, section 6.2.2), with repeated slashes merged. The backend gets the
  # original, so signed URLs stay valid. Dot segments are rejected, because applications resolve them in different ways.
  frontend-normalize-path:
    template: |
      {%%
        // Escape every % that does not encode an unreserved character, decode once, and upper-case the remaining escapes.
        converters := `regsub('%(?!2[de]|3[0-9]|[46][1-9a-f]|[57][0-9a]|5f|7e)',%25,gi),url_dec,regsub(//+,/,g)`
        for _, digit := range split("abcdef", "") {
          converters += ",regsub(%" + digit + ",%" + toUpper(digit) + ",g)"
          converters += `,regsub('(%[0-9a-fA-F])` + digit + `','\\1` + toUpper(digit) + `',g)`
        }
      %%}
          acl path_is_normal var(txn.path) -m found
          acl dot_segment path_reg -i '/(\.|%2e)(/|$)' '(/|\\|%2f|%5c)(\.|%2e){2}(/|\\|%2f|%5c|;|$)'
          http-request set-var(txn.path) path unless { path_sub % /. // .. }
          http-request set-var(txn.path) "path,{{ converters }}" unless path_is_normal || dot_segment
          http-request deny deny_status 400 unless path_is_normal

  # The host's own paths come first, then those of its wildcard, then rules without a host.
  frontend-routing:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% macro MatchPath(key string) %}
          http-request set-var(txn.path_match) {{ key }},map_str({{ MapPath("path-exact") }}) unless routed
          http-request set-var(txn.path_match) {{ key }},map_reg({{ MapPath("path-regex") }}) unless routed
          {% if HasSnippets("map-pfxexact-*") %}
          http-request set-var(txn.path_match) {{ key }},map_str({{ MapPath("path-prefix-exact") }}) unless routed
          {% end %}
          http-request set-var(txn.path_match) {{ key }},concat(/),map_beg({{ MapPath("path-prefix") }}) unless routed
      {%- end -%}
      {% wildcard := "var(txn.host),regsub(^[^.]+,),map_str(" + MapPath("host") + ")" %}
          acl routed var(txn.path_match) -m found
          acl host_matched var(txn.host_match) -m len gt 0
      {{- on_own_lines(render_glob "frontend-routing-host-match-*") }}
          http-request set-var(txn.host_match) var(txn.host),map_str({{ MapPath("host") }}) unless host_matched
          http-request set-var(txn.host_match) {{ wildcard }} unless host_matched
          {% if HasSnippets("map-hostregex-*") %}
          http-request set-var(txn.host_match) var(txn.host),map_reg({{ MapPath("host-regex") }}) unless host_matched
          {% end %}
          {% if HasSnippets("map-hostaliasregex-*") %}
          http-request set-var(txn.host_match) var(txn.host),map_reg({{ MapPath("host-alias-regex") }}) unless host_matched
          {% end %}
      {{ MatchPath("var(txn.host_match),concat(,txn.path)") }}
      {{ MatchPath(wildcard + ",concat(,txn.path)") }}
      {{ MatchPath("var(txn.path)") }}
      {{- on_own_lines(render_glob "frontend-matchers-advanced-*") }}
      {{ render "frontend-weighted-backends" }}
