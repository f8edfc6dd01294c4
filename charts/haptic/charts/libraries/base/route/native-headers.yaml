# Translates header and CORS steps for the native form. Any sequence of them equals removing some headers and then
# adding some.
templateSnippets:
  util-native-headers:
    template: |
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
        var addCORS = func(edits *HeaderEdits, isStatic bool, values []string) {
          origins, credentials := split(values[0], " "), ""
          if values[4] == "true" {
            credentials = "true"
          }
          headers := map[string]string{
            "allow-credentials": credentials, "allow-headers": values[2], "allow-methods": values[1],
            "expose-headers": values[3], "max-age": values[5],
          }
          allowed := []edit{{"remove", allowOrigin, ""}}
          if not isStatic {
            allowed[0], edits.ClearsCORS = edit{"clear", allowOrigin, ""}, true
          }
          for suffix, value := range headers {
            name := "access-control-" + suffix
            isExposed := suffix == "expose-headers" and (value != "*" or credentials == "")
            switch {
            case isStatic and value != "":
              allowed = append(allowed, edit{"set", name, value})
            case isStatic:
            case isExposed or suffix == "allow-credentials":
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

        // Host also changes the URI's authority, and HAProxy treats the others specially.
        const needsLua = `^(host|connection|content-length|transfer-encoding)$`

        // The values are decoded.
        var AddHeaderEdit = func(edits *HeaderEdits, step string, values []string) bool {
          if not IsHeaderValue(join(values, "")) {
            return false
          }
          if step == "cors" or step == "static_cors" {
            isFirst := not edits.HasCORS
            edits.HasCORS = true
            addCORS(edits, step == "static_cors", values)
            return isFirst
          }
          words := split(step + "_", "_")
          change := edit{words[0], toLower(values[0]), values[1]}
          switch {
          case change.Value == "" and change.Operation != "remove" or regex_search(change.Name, needsLua):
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
