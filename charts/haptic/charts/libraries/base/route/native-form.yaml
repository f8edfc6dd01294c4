# The native form of a chain tells HAProxy rules how to run its access and filter phases for an ordinary request:
#   PHASES.LETTERS|FIELD|FIELD|…|~
# Each field below has a letter and a position. The letters say which fields apply, so that rules need not read the
# others. native.yaml writes the form, and native-rules.yaml reads it from txn.native.
templateSnippets:
  util-native-form:
    template: |
      {%%
        var fieldNames = []string{
          // These have only a letter: the phase can run natively, and it edits the response.
          "access", "filters", "access_edits", "filter_edits",
          // Address lists, and the limits of body_size and count_body.
          "deny", "allow", "body_size", "count_body",
          // The digest of a check's step, and its password list. verdicts.yaml describes the cache.
          "check", "users",
          // A path that starts with `prefix`, once `padding` is appended, gets `target` for its first `offset` bytes.
          // set_uri and set_path have only a letter.
          "prefix", "padding", "offset", "target", "set_uri", "set_path",
          // A redirect. Its location is before_host, the host, after_host and the path with the query.
          "status", "reason", "before_host", "keeps_host", "after_host", "keeps_uri",
          // Header edits are REMOVED,ADDED in the formats of del-headers-bin and add-headers-bin.
          "request_edits",
          // With cors, Lua answers OPTIONS. A request from one of the origins gets origin_edits, and any other origin
          // goes to Lua.
          "cors", "origins", "response_edits", "origin_edits",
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

        // The sample of a field.
        var NativeField = func(name string) string {
          return sprintf("var(txn.native),field(%d,|)", positionOf(name) + 2)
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
