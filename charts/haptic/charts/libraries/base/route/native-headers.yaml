# Translates header and CORS steps for the native form. Any sequence of them equals removing some headers and then
# adding some.
templateSnippets:
  util-native-headers:
    template: |
      {%- import "util-native-fields" for CORSHeaderFields, NameValues -%}
      {%- import "util-route-filters" for IsHeaderValue -%}
      {%%
        // The operation is add, set, remove, or clear for a header that the rule for clears_cors removes.
        type edit struct { Operation, Name, Value string }

        type HeaderEdits struct {
          // Origin applies instead of Response to a request from one of the Origins, each of which ends with a comma.
          Request, Response, Origin []edit
          Origins string
          HasCORS, ClearsCORS, ChangesOrigin bool
        }

        // Appends HAProxy's variable-length integer and the bytes.
        var appendText = func(target []byte, text string) []byte {
          size := len(text)
          if size >= 240 {
            target, size = append(target, byte(size & 15 | 240)), (size - 240) >> 4
            for ; size >= 128; size = (size - 128) >> 7 {
              target = append(target, byte(size & 127 | 128))
            }
          }
          return append(append(target, byte(size)), []byte(text)...)
        }

        var encode = func(edits []edit) string {
          removed, added, lastRemoval := []byte{}, []byte{}, map[string]int{}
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
          return base64(string(append(removed, 0))) + "," + base64(string(append(added, 0, 0)))
        }

        const allowOrigin = "access-control-allow-origin"

        // Follows route-cors.lua for requests other than OPTIONS. A rule adds the request's origin.
        var addCORS = func(edits *HeaderEdits, isStatic bool, given map[string]string) {
          origins := split(given["origins"], " ")
          if given["credentials"] != "true" {
            given["credentials"] = ""
          }
          allowed := []edit{{"remove", allowOrigin, ""}}
          if not isStatic {
            allowed[0], edits.ClearsCORS = edit{"clear", allowOrigin, ""}, true
          }
          for suffix, field := range CORSHeaderFields() {
            name := "access-control-" + suffix
            value := given[field]
            isExposed := field == "exposed" and (value != "*" or given["credentials"] == "")
            switch {
            case field == "origins":
            case isStatic and value != "":
              allowed = append(allowed, edit{"set", name, value})
            case isStatic:
            case isExposed or field == "credentials":
              allowed = append(allowed, edit{"clear", name, ""}, edit{"add", name, value})
            default:
              allowed = append(allowed, edit{"clear", name, ""})
            }
          }
          if isStatic and origins contains "*" {
            allowed[0] = edit{"set", allowOrigin, "*"}
            edits.Response = append(edits.Response, allowed...)
            return
          }
          vary := edit{"add", "vary", "Origin"}
          edits.Response, edits.Origin = append(edits.Response, vary), append(append(edits.Origin, vary), allowed...)
          usable := origins | filter(origin => regex_search(origin, `^(\*|https?://(\*\.)?[-.\w]+(:\d+)?)$`))
          edits.Origins = join(usable, ",") + ","
        }

        // Host also changes the URI's authority. The *-headers-bin actions silently skip the others: see
        // is_immutable_header in HAProxy's include/haproxy/http.h.
        var luaHeaders = []string{
          "host", "connection", "content-length", "expect", "keep-alive", "proxy-authenticate", "proxy-authorization",
          "proxy-connection", "trailer", "transfer-encoding", "upgrade",
        }

        // The values are decoded.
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
          words := split(step + "_", "_")
          change := edit{words[0], toLower(given["name"]), given["value"]}
          switch {
          case change.Value == "" and change.Operation != "remove" or luaHeaders contains change.Name:
            return false
          case words[1] == "request":
            edits.Request = append(edits.Request, change)
            edits.ChangesOrigin = edits.ChangesOrigin or change.Name == "origin"
          case words[1] == "response" and not (edits.HasCORS and change.Name == allowOrigin):
            edits.Response, edits.Origin = append(edits.Response, change), append(edits.Origin, change)
          default:
            return false
          }
          return true
        }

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
