# Rejects a configuration with an invalid entry in extraContext.clientLists.
templateSnippets:
  features-030-check-client-lists:
    template: |
      {%%-
        const url = `"https?://[^\s"/@?#]+([/?][^\s"]*)?"`
        const reference = `"[-a-z\d]+/[-.a-z\d]+"`
        // The JSON form of a field must match Pattern, which so checks its type too.
        type FieldRule struct { Pattern, Expected string }
        sourceFields := map[string]FieldRule{
          "configMap": {reference, "NAMESPACE/NAME"},
          "url": {url, "an HTTP or HTTPS URL without a password"},
          "crowdsec": {`"https?://[^\s"/@?#]+/?"`, "the local API's address, such as http://crowdsec.crowdsec:8080"},
          "keySecret": {reference, "NAMESPACE/NAME"},
          "interval": {`"[1-9]\d*[smh]"`, "a duration such as 30s, 5m or 1h"},
        }
        listFields := map[string]FieldRule{
          "action": {`"(deny|allow)"`, "deny or allow"},
          "routes": {`"(all|named)"`, "all, or named for the routes that name the list"},
          "logOnly": {`true|false`, "true or false"},
          "sources": {`\[\{.*\}\]`, "a list of maps, each with one of configMap, url and crowdsec"},
        }
        for field, rule := range sourceFields {
          listFields[field] = rule
        }

        checkFields := func(path string, value map[string]any, names []string, fields map[string]FieldRule) {
          for field in names {
            if fields not contains field {
              fail(path + "." + field + " is unknown. Use one of " + join(keys(fields), ", ") + ".")
            } else if not regex_search(toJSON(value[field]), "^(?:" + fields[field].Pattern + ")$") {
              fail(path + "." + field + " is missing or invalid. Use " + fields[field].Expected + ".")
            }
          }
        }

        // Lists that share a URL share its download, so they must agree on its settings.
        settingsByURL := map[string]string{}
        checkSource := func(path string, source map[string]any, action string) {
          kinds := []string{"configMap", "url", "crowdsec"} | filter(field => source[field])
          switch {
          case len(kinds) != 1:
            fail(path + " needs exactly one of configMap, url and crowdsec. Give each source an entry in sources.")
          case isNil(source["crowdsec"]) != isNil(source["keySecret"]):
            fail(path + " needs both crowdsec and keySecret, or neither.")
          case source["crowdsec"] and action == "allow":
            fail(path + " would admit the clients that CrowdSec has banned. Use the action deny.")
          case source["configMap"] and source["interval"]:
            fail(path + ".interval has no effect, because a ConfigMap applies at once. Remove it.")
          }
          if address := tostring(source["url"]) + trimSuffix(tostring(source["crowdsec"]), "/"); address != "" {
            settings := toJSON([]any{source["interval"], source["keySecret"]})
            if settingsByURL[address] != "" and settingsByURL[address] != settings {
              fail(path + " shares its source with another list. Give both the same interval and keySecret.")
            }
            settingsByURL[address] = settings
          }
        }

        lists, isMap := extraContext.clientLists.(map[string]any)
        if not isMap and extraContext.clientLists {
          fail("extraContext.clientLists is invalid. Use a map from names to lists.")
        }
        for name, value := range lists {
          path := "extraContext.clientLists." + name
          list, _ := value.(map[string]any)
          checkFields(path, list, append(keys(list), "action", "routes"), listFields)
          if not regex_search(name, `^[a-z\d][-a-z\d]{0,62}$`) {
            fail(path + " has an invalid name. Use up to 63 lower-case letters, digits and hyphens.")
          }
          if isNil(list.sources) {
            checkSource(path, list, list["action"])
          } else if stray := keys(sourceFields) | filter(field => list[field]); stray {
            fail(path + "." + stray[0] + " cannot stand beside sources. Move it into an entry of sources.")
          }
          for index, entry := range toSlice(list.sources) {
            source, _ := entry.(map[string]any)
            sourcePath := path + sprintf(".sources[%d]", index)
            checkFields(sourcePath, source, keys(source), sourceFields)
            checkSource(sourcePath, source, list["action"])
          }
        }
      -%%}
