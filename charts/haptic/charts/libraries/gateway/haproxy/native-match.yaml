# Finds a route without Lua on a hostname that has candidates. Rules take the first key that gateway-match.lua would
# try (see maps.yaml). They decide if it has no candidates, or if each asks only for a value of the same header.
# gateway-headers.map has
#   DIGEST + KEY   CANDIDATE ID   for the digest of "=NAME: VALUE"
#   ~KEY           NAME:          or "-" if the key needs Lua
#   ~NAME:KEY      complete       added after the digests, so that a missing digest means that no candidate matches
# An update sets each changed entry to "-" first, and gives it its new value last.
templateSnippets:
  util-gateway-header-matches:
    template: |
      {%%
        // The details of a candidate. The name is "" unless its only condition is this header.
        var DescribeHeader = func(key string, name string, value string) map[string]any {
          if not regex_search(name, `^[-.\w]+$`) {
            return map[string]any{"key": key, "name": "-"}
          }
          return map[string]any{"key": key, "name": name + ":", "digest": toUpper(sha1("=" + name + ": " + value))}
        }

        // The entries count for the work budget of the key's oldest object.
        const maxValues = 1000

        // A candidate of base/route/candidates.yaml, with the result of DescribeHeader.
        type candidate record { id string; details headerDetails }
        type headerDetails record { key, name, digest string }

        // Publishes the entries of one key, in the route-lists stage. Takes its candidates in order of precedence.
        var ListHeaders = func(members []candidate) {
          key, name := members[0].details.key, members[0].details.name
          if key == "" or not extraContext.nativeSteps {
            return
          }
          lines, seen := []string{}, map[string]bool{}
          for member in members {
            if name == "-" or len(members) > maxValues or member.details.name != name {
              lines, name = []string{}, "-"
              break
            }
            if digest := member.details.digest; not seen[digest] {
              seen[digest] = true
              lines = append(lines, digest + key + " " + member.id + "\n")
            }
          }
          if lines {
            lines = append(lines, "~" + name + key + " complete\n")
          }
          shared.PublishRanked("gateway-headers.map", key, key, join(lines, "") + "~" + key + " " + name + "\n")
        }
      %%}

  # Registers gateway-headers.map, and tells the planner in which order to update it.
  features-990-gateway-headers:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-key-precedence" for KeyPrecedence -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%
        const name = "gateway-headers.map"
        RegisterMap(name, incremental_ranked_text_fragment("route-lists", name), false)
        order := KeyPrecedence(`[0-9A-F]{40}|~(?:[-.\w]+:)?`, `(=)`)
        planRegistry.MapFields(name, merge(order, map[string]any{"shortcuts": true, "fallback": "-", "plain": true}))
      %%}

  # Prints the rules, which set txn.path_match if they can decide.
  gateway-native-match:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {%%
        lists, paths, headers := MapPath("candidate-lists"), MapPath("gateway-paths"), MapPath("gateway-headers")
        const host = "var(txn.host),concat(|,txn.gateway_listener_id)"
        // A wildcard stands for at least one character.
        const suffix = "var(txn.host),bytes(1),concat(|,txn.gateway_listener_id)"
        const exact = "str(=),concat(,txn.haptic_scope),concat(,txn.path)"
        const prefix = "var(txn.haptic_scope),concat(,txn.path,/)"
        const setScope, setKey = "set-var(txn.haptic_scope)", "set-var(txn.haptic_key)"
        const setRoute = "set-var(txn.native_route) -m beg BACKEND:"

        // A fetch takes no variable as a header's name. So this finds the line in all headers, which "NAME:" follows.
        // It does not match if the header is repeated, empty or padded, or if the text was cut off.
        const name, others = `^(?=(?s:.*)\n\r\n(.+:)\z)`, `(?:(?!\1)[^\n]*+\n)*+`
        const line = `(\1\x20(?!\s)[^\r\n]*+)(?<!\s)\r\n`
        pattern := replace(name + others + `(?:` + line + others + `)?\1\z`, `\`, `\\`)
        header := `req.hdrs,concat(,txn.haptic_name),regsub('` + pattern + `','=\\2'),set-var(txn.haptic_read)`
        lookUp := "concat(,txn.haptic_key),map_str(" + headers + ")"
        id := "var(txn.haptic_read),sha1,hex,concat(,txn.haptic_key),map_str(" + headers + ",none)"
        entry := id + ",set-var(txn.haptic_read),map_str(" + MapPath("candidate-entries") + ")"

        const findsKey = "haptic_is_conditional !routed !grpc !METH_OPTIONS haptic_finds_scope haptic_finds_key"
        cases := []string{
          findsKey + " haptic_reads_name haptic_reads_header haptic_finds_candidate",
          "{ var(txn.haptic_read) -m str none } haptic_has_all_values haptic_finds_path",
          "{ var(txn.haptic_key) -m found } !haptic_has_list haptic_finds_path",
        }
      %%}
          # Exact header matches without Lua, and the plain paths beside them.
          acl haptic_is_conditional var(txn.gateway_scope) -m str conditional
          acl haptic_finds_scope {{ host }},map_str_key({{ MapPath("gateway-hosts") }}),{{ setScope }} -m found
          acl haptic_finds_scope {{ suffix }},map_end_key({{ MapPath("gateway-wildcards") }}),{{ setScope }} -m found
          # The key is the exact path, the host's regular expressions, or the longest prefix in either map.
          acl haptic_finds_key {{ exact }},map_str_key({{ lists }}),{{ setKey }} -m found
          acl haptic_finds_key {{ exact }},map_str_key({{ paths }}),{{ setKey }} -m found
          acl haptic_finds_key str(~),concat(,txn.haptic_scope),map_str_key({{ lists }}),{{ setKey }} -m found
          acl haptic_finds_key {{ prefix }},map_beg_key({{ lists }}),set-var(txn.haptic_read) -m len 0
          acl haptic_finds_key {{ prefix }},map_beg_key({{ paths }}),{{ setKey }},strcmp(txn.haptic_read) gt 0
          acl haptic_finds_key var(txn.haptic_read),{{ setKey }} -m found
          acl haptic_has_list var(txn.haptic_key),map_str_key({{ lists }}) -m found
          acl haptic_reads_name str(~),{{ lookUp }},set-var(txn.haptic_name) -m end :
          acl haptic_has_all_values str(~),concat(,txn.haptic_name),{{ lookUp }} -m found
          acl haptic_reads_header "{{ header }}" -m beg =
          acl haptic_finds_candidate {{ entry }},regsub(^[^:]*:,),{{ setRoute }}
          acl haptic_finds_path var(txn.haptic_key),map_str({{ paths }}),{{ setRoute }}
          http-request set-var(txn.path_match) var(txn.native_route) if {{ join(cases, " || ") }}
