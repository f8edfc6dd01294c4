# Reads steps by their entries in step-catalog.yaml, and has the lists that the translator and the rules share.
templateSnippets:
  util-native-fields:
    template: |
      {%- import "util-route-filters" for StepDefinition -%}
      {%%
        var NativeRedirectStatuses = []string{"301", "302", "303", "307", "308"}

        // A step's values by their names in the catalog. A missing value is "".
        var NameValues = func(step string, values []string) map[string]string {
          named := map[string]string{}
          for i, field := range split(tostring(StepDefinition(step).fields), " ") {
            value := ""
            if i < len(values) {
              value = values[i]
            }
            if field != "" {
              named[split(field, ":")[0]] = value
            }
          }
          return named
        }

        // A field in neither list needs Lua even while it is empty, because nothing says what empty means.
        var HasOnlyNativeFields = func(step string, named map[string]string) bool {
          definition := StepDefinition(step)
          native, lua := split(tostring(definition.nativeFields), " "), split(tostring(definition.luaFields), " ")
          for name, value := range named {
            if native contains name {
              continue
            }
            isOff := value == "" or value == "false" and split(tostring(definition.fields), " ") contains name + ":bool"
            if not isOff or lua not contains name {
              return false
            }
          }
          return true
        }

        // The field of each Access-Control-* header, by the rest of the header's name in lower case.
        var CORSHeaderFields = func() map[string]string {
          fields := map[string]string{}
          for pair in split(tostring(StepDefinition("cors").corsHeaders), " ") {
            parts := split(pair, ":")
            fields[toLower(parts[1])] = parts[0]
          }
          return fields
        }
      %%}
