# The native form of a chain tells HAProxy rules how to run its access and filter phases for an ordinary request:
#   PHASES[.MARK].LETTERS|FIELD|FIELD|…|~
# Each field below has a letter and a position. The letters say which fields apply, so that rules need not read the
# others. native.yaml writes the form, and native-rules.yaml reads it from txn.native. native-split.yaml has the marks.
templateSnippets:
  util-native-form:
    template: |
      {%%
        // Reading a field costs the length of those before it, so the short ones come first.
        var fieldNames = []string{
          // The limits of these steps.
          "body_size", "count_body",
          // A path that starts with `prefix`, once `padding` is appended, gets `target` for its first `offset` bytes.
          "padding", "offset", "prefix", "target",
          // Address lists; the password list and the digest of a check's step, which verdicts.yaml uses.
          "deny", "allow", "users", "check",
          // A redirect. Its location is before_host, the host, after_host and the path with the query.
          "status", "reason", "before_host", "after_host",
          // Header edits are REMOVED,ADDED in the formats of del-headers-bin and add-headers-bin. A request from one of
          // the origins gets origin_edits instead of response_edits, and any other origin goes to Lua.
          "request_edits", "origins", "response_edits", "origin_edits",
          // The rest have only a letter. A phase can run natively, and it edits the response.
          "access", "filters", "access_edits", "filter_edits",
          // The action that rewrites, and the parts of the request that a redirect keeps.
          "set_uri", "set_path", "keeps_host", "keeps_uri",
          // Lua answers OPTIONS; origin_edits follow the removal of the pod's CORS headers.
          "cors", "clears_cors",
          // No step reads an address list.
          "ignores_client",
        }
        const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

        var positionOf = func(name string) int {
          for i, each := range fieldNames {
            if each == name {
              return i
            }
          }
          fail("The native form has no field " + name + ".")
          return 0
        }

        // A field applies if `fields` has its name, even with the value "".
        var EncodeNativeForm = func(phases string, fields map[string]string) string {
          head, values := phases + ".", ""
          for i, name := range fieldNames {
            value, applies := fields[name]
            if applies {
              head += letters[i:i + 1]
            }
            values += "|" + value
          }
          return head + values + "|~"
        }

        // The HAProxy sample expression that reads a field.
        var NativeField = func(name string) string {
          number := positionOf(name) + 2
          if name == "origin_edits" {
            // It is the last field with a value, so counting from the end skips the others.
            number -= len(fieldNames) + 3
          }
          return sprintf("var(txn.native),field(%d,|)", number)
        }

        // Declares the ACL native_NAME for each name. It matches if that field applies.
        var NativeACLs = func(names ...string) string {
          lines := []string{}
          for name in names {
            position := positionOf(name)
            letter := letters[position:position + 1]
            lines = append(lines, "acl native_" + name + " var(txn.native_head) -m sub " + letter)
          }
          return join(lines, "\n    ")
        }
      %%}
