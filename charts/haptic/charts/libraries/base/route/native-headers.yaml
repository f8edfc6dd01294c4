# Translates header and CORS steps for the native form (native-form.yaml). Any sequence of them equals removing some
# headers and then adding some, which takes HAProxy two actions. For example:
#   add a: 1, set a: 2, add b: 3, remove c   becomes   remove a and c, then add a: 2 and b: 3
templateSnippets:
  util-native-headers:
    template: |
      {%- import "util-native-fields" for CORSHeaderFields, NameValues -%}
      {%- import "util-route-filters" for IsHeaderValue -%}
      {%%
        // Operation is add, set, remove or clear. Clear is a removal that the rule for clears_cors carries out.
        type edit struct { Operation, Name, Value string }

        type HeaderEdits struct {
          // Origin applies instead of Response to a request from one of the Origins, each of which ends with a comma.
          Request, Response, Origin []edit
          Origins string
          // ClearsCORS: the pod's CORS headers are removed. ChangesOrigin: the request's Origin header is edited.
          HasCORS, ClearsCORS, ChangesOrigin bool
        }

        // Appends the text's length as HAProxy's variable-length integer, and then the text. A length below 240 is one
        // byte. Of a larger one, the first byte holds 4 bits and each further byte 7, and set high bits mean "more".
        var appendText = func(target []byte, text string) []byte {
          size := len(text)
          if size >= 240 {
            target = append(target, byte(0xf0 | (size & 0x0f)))
            for size = (size - 240) >> 4; size >= 128; size = (size - 128) >> 7 {
              target = append(target, byte(0x80 | (size & 0x7f)))
            }
          }
          return append(append(target, byte(size)), []byte(text)...)
        }

        // Returns REMOVED,ADDED in base64: the names for del-headers-bin, and the names and values for add-headers-bin.
        var encode = func(edits []edit) string {
          removed, added := []byte{}, []byte{}
          lastRemoval := map[string]int{}
          for i, each := range edits {
            if each.Operation != "add" {
              lastRemoval[each.Name] = i
            }
            if each.Operation == "set" or each.Operation == "remove" {
              removed = appendText(removed, each.Name)
            }
          }
          for i, each := range edits {
            if each.Value != "" and i >= lastRemoval[each.Name] {
              added = appendText(appendText(added, each.Name), each.Value)
            }
          }
          // An empty name ends the first list, and an empty name and value end the second.
          return base64(string(append(removed, 0))) + "," + base64(string(append(added, 0, 0)))
        }

        const allowOrigin = "access-control-allow-origin"

        // The step static_cors replaces only the headers that it has a value for.
        var staticCORSEdits = func(given map[string]string) []edit {
          edits := []edit{{"remove", allowOrigin, ""}}
          for suffix, field := range CORSHeaderFields() {
            if field != "origins" and given[field] != "" {
              edits = append(edits, edit{"set", "access-control-" + suffix, given[field]})
            }
          }
          return edits
        }

        // The step cors removes them all, and adds two. With credentials, * would expose no header.
        var corsEdits = func(given map[string]string) []edit {
          edits := []edit{}
          exposes := given["exposed"] != "*" or given["credentials"] == ""
          for suffix, field := range CORSHeaderFields() {
            name := "access-control-" + suffix
            edits = append(edits, edit{"clear", name, ""})
            if field == "credentials" or (field == "exposed" and exposes) {
              edits = append(edits, edit{"add", name, given[field]})
            }
          }
          return edits
        }

        // Follows route-cors.lua for requests other than OPTIONS. A rule sends an allowed origin back as allowOrigin.
        var addCORS = func(edits *HeaderEdits, isStatic bool, given map[string]string) {
          origins := split(given["origins"], " ")
          if given["credentials"] != "true" {
            given["credentials"] = ""
          }
          var ifAllowed []edit
          if isStatic {
            ifAllowed = staticCORSEdits(given)
          } else {
            edits.ClearsCORS = true
            ifAllowed = corsEdits(given)
          }
          if isStatic and origins contains "*" {
            ifAllowed[0] = edit{"set", allowOrigin, "*"}
            edits.Response = append(edits.Response, ifAllowed...)
            return
          }
          vary := edit{"add", "vary", "Origin"}
          edits.Response = append(edits.Response, vary)
          edits.Origin = append(append(edits.Origin, vary), ifAllowed...)
          // Rules match *, a plain origin and a wildcard domain. Requests from other origins go to Lua.
          const plain = `^(\*|https?://((\*\.)?[-.\w]+|\[[\w:.]+\])(:\d+)?)$`
          matchable := origins | filter(origin => regex_search(origin, plain))
          edits.Origins = join(matchable, ",") + ","
        }

        // Only Lua edits these. Host also changes the URI's authority. The *-headers-bin actions silently skip the
        // others: see is_immutable_header in HAProxy's include/haproxy/http.h.
        var luaHeaders = []string{
          "host", "connection", "content-length", "expect", "keep-alive", "proxy-authenticate", "proxy-authorization",
          "proxy-connection", "trailer", "transfer-encoding", "upgrade",
        }

        // Adds a step with decoded values to the edits. Returns false if the step needs Lua.
        var AddHeaderEdit = func(edits *HeaderEdits, step string, values []string) bool {
          if not IsHeaderValue(join(values, "")) {
            return false
          }
          given := NameValues(step, values)
          if step == "cors" or step == "static_cors" {
            isFirst := not edits.HasCORS
            edits.HasCORS = true
            addCORS(edits, step == "static_cors", given)
            return isFirst
          }
          // The step is named OPERATION_SIDE_header, such as set_request_header.
          words := split(step + "_", "_")
          side := words[1]
          change := edit{words[0], toLower(given["name"]), given["value"]}
          switch {
          case change.Value == "" and change.Operation != "remove", luaHeaders contains change.Name:
            return false
          case side == "request":
            edits.Request = append(edits.Request, change)
            edits.ChangesOrigin = edits.ChangesOrigin or change.Name == "origin"
          case side == "response" and not (edits.HasCORS and change.Name == allowOrigin):
            edits.Response = append(edits.Response, change)
            edits.Origin = append(edits.Origin, change)
          default:
            return false
          }
          return true
        }

        // Sets the fields of the native form. One that is only a flag has the value "".
        var WriteHeaderEdits = func(fields map[string]string, edits *HeaderEdits) {
          if edits.Request {
            fields["request_edits"] = encode(edits.Request)
          }
          if edits.Response {
            fields["response_edits"] = encode(edits.Response)
          }
          if edits.HasCORS {
            fields["cors"] = ""
          }
          if edits.ClearsCORS {
            fields["clears_cors"] = ""
          }
          if edits.Origins != "" {
            fields["origins"], fields["origin_edits"] = base64(edits.Origins), encode(edits.Origin)
          }
        }
      %%}
