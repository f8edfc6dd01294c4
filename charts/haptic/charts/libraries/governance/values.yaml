# Tests of values whose type is unknown, because a rule can name any field.
templateSnippets:
  util-governance-values:
    template: |
      {%%
        // text, number, bool, list or map, and "" for nil.
        var TypeOf = func(value any) string {
          switch value.(type) {
          case string:
            return "text"
          case int, float64:
            return "number"
          case bool:
            return "bool"
          }
          if isNil(value) {
            return ""
          } else if isNil(toSlice(value)) {
            return "map"
          }
          return "list"
        }

        // Absent or empty. 0 and false count as values.
        var IsMissing = func(value any) bool {
          return not value and TypeOf(value) != "number" and TypeOf(value) != "bool"
        }

        // An annotation has its number as a text.
        var IsNumeric = func(text string) bool {
          return regex_search(text, `^-?\d{1,15}(\.\d+)?$`)
        }
      %%}
