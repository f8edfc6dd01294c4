# A chain that has only address lists, literal headers and a simple redirect runs without Lua. Its native form is
#   DENY LIST|ALLOW LIST|REDIRECT STATUS|REDIRECT PARTS|BEFORE HOST|AFTER HOST|REQUEST HEADERS|RESPONSE HEADERS
# The parts are h if the request's host is inserted, and u if its path and query are appended. Headers are in the format
# of set-headers-bin, which needs HAProxy 3.4. Older versions run such a chain in Lua.
templateSnippets:
  util-route-native:
    template: |
      {%- import "util-route-filters" for ReadSteps, Step -%}
      {%%
        type nativeForm struct {
          Deny, Allow, Status, Parts, BeforeHost, AfterHost string
          RequestHeaders, ResponseHeaders []byte
        }

        // Appends a step's field as HAProxy's variable-length integer and the bytes.
        var appendField = func(target []byte, field string) []byte {
          bytes := []byte{}
          for i := 0; i < len(field); i++ {
            if field[i] != '%' {
              bytes = append(bytes, field[i])
              continue
            }
            code, _ := parseInt(field[i + 1:i + 3], 16)
            bytes = append(bytes, byte(code))
            i += 2
          }
          size := len(bytes)
          if size >= 240 {
            target, size = append(target, byte(size & 15 | 240)), (size - 240) >> 4
            for ; size >= 128; size = (size - 128) >> 7 {
              target = append(target, byte(size & 127 | 128))
            }
          }
          return append(append(target, byte(size)), bytes...)
        }

        var encodeHeaders = func(headers []byte) string {
          if not headers {
            return ""
          }
          return base64(string(append(headers, 0, 0)))
        }

        // Takes an absolute URL whose only variables are $host and a final $request_uri.
        var setRedirect = func(form *nativeForm, status string, location string) bool {
          const start, host, uri = `^(https?%3a%2f%2f.*?)`, `(?:(%24host)(%(?:2f|3a).*?)??)?`, `(%24request_uri)?$`
          parts := regexp(start + host + uri).FindSubmatch(location)
          if not parts or parts[1] + parts[3] contains "%24" or not regex_search(status, `^30[12378]$`) {
            return false
          }
          form.Status, form.BeforeHost, form.AfterHost = status, parts[1], parts[3]
          if parts[2] != "" {
            form.Parts += "h"
          }
          if parts[4] != "" {
            form.Parts += "u"
          }
          return true
        }

        // Host also changes the URI's authority, and set-headers-bin does not set Connection.
        const needsLua = `^(?i)(host|connection)$`

        var addStep = func(form *nativeForm, step Step) bool {
          name, fields := step.Name, append(step.Values, "", "", "", "")
          switch {
          case form.Status != "":
            return false
          case name == "deny" and form.Deny == "":
            form.Deny = fields[0]
          case name == "allow" and form.Allow == "":
            form.Allow = fields[0]
          case name == "set_request_header" and fields[1] != "" and not regex_search(fields[0], needsLua):
            form.RequestHeaders = appendField(appendField(form.RequestHeaders, toLower(fields[0])), fields[1])
          case name == "set_response_header" and fields[1] != "":
            form.ResponseHeaders = appendField(appendField(form.ResponseHeaders, toLower(fields[0])), fields[1])
          case name == "redirect_url":
            return setRedirect(form, fields[0], fields[1])
          case name == "redirect" and fields[1] != "" and fields[2] + fields[3] == "":
            return setRedirect(form, fields[0], fields[1] + "%3a%2f%2f%24host%24request_uri")
          default:
            return name == "authorize"
          }
          return true
        }

        // Returns "" if the chain needs Lua.
        var NativeForm = func(steps string) string {
          if len(steps) > 3000 or not extraContext.nativeSteps {
            return ""
          }
          form := &nativeForm{}
          for step in ReadSteps(steps) {
            if not addStep(form, step) {
              return ""
            }
          }
          redirect := join([]string{form.Status, form.Parts, form.BeforeHost, form.AfterHost}, "|")
          headers := encodeHeaders(form.RequestHeaders) + "|" + encodeHeaders(form.ResponseHeaders)
          return form.Deny + "|" + form.Allow + "|" + redirect + "|" + headers
        }
      %%}
