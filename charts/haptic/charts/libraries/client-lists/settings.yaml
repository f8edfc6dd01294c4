# Checks and reads the operator's lists in extraContext.clientLists. See docs/guides/client-lists.md.
templateSnippets:
  features-030-check-client-lists:
    template: |
      {%%-
        const url = `"https?://[^\s"/@?#]+([/?][^\s"]*)?"`
        const reference = `"[-a-z\d]+/[-.a-z\d]+"`
        // Each field's pattern, which its JSON form must match, and a description.
        sourceFields := map[string][]string{
          "configMap": {reference, "NAMESPACE/NAME"},
          "url": {url, "an HTTP or HTTPS URL without a password"},
          "crowdsec": {`"https?://[^\s"/@?#]+/?"`, "the local API's address, such as http://crowdsec.crowdsec:8080"},
          "keySecret": {reference, "NAMESPACE/NAME"},
          "interval": {`"[1-9]\d*[smh]"`, "a duration such as 30s, 5m or 1h"},
        }
        listFields := map[string][]string{
          "action": {`"(deny|allow)"`, "deny or allow"},
          "routes": {`"(all|named)"`, "all, or named for the routes that name the list"},
          "logOnly": {`true|false`, "true or false"},
          "sources": {`\[\{.*\}\]`, "a list of maps, each with one of configMap, url and crowdsec"},
        }
        for field, rule := range sourceFields {
          listFields[field] = rule
        }

        checkFields := func(path string, value map[string]any, names []string, fields map[string][]string) {
          for field in names {
            if not fields[field] {
              fail(path + "." + field + " is unknown. Use one of " + join(keys(fields), ", ") + ".")
            } else if not regex_search(toJSON(value[field]), "^(?:" + fields[field][0] + ")$") {
              fail(path + "." + field + " is missing or invalid. Use " + fields[field][1] + ".")
            }
          }
        }

        urls := map[string]string{}
        checkSource := func(path string, source map[string]any, action any) {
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
            if urls[address] != "" and urls[address] != settings {
              fail(path + " shares its source with another list. Give both the same interval and keySecret.")
            }
            urls[address] = settings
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

  util-client-list-definitions:
    template: |
      {%%
        type ClientList struct {
          Name, Action string
          IsForAllRoutes, OnlyLogs bool
          // The file name of its addresses. It changes with the action, because a worker that awaits its reload would
          // otherwise apply its old action to the new addresses.
          Map string
        }

        var ReadClientList = func(name string) ClientList {
          declared, _ := extraContext.clientLists[name].(map[string]any)
          suffix := ".map"
          if declared["action"] == "allow" {
            suffix = ".allow.map"
          }
          return ClientList{
            Name: name,
            Action: tostring(declared["action"]),
            IsForAllRoutes: declared["routes"] == "all",
            OnlyLogs: declared["logOnly"] == true,
            Map: "client-list-" + name + suffix,
          }
        }

        var ClientLists = func() []ClientList {
          declared, _ := extraContext.clientLists.(map[string]any)
          return keys(declared) | map(name => ReadClientList(name))
        }
      %%}

  util-client-list-settings:
    template: |
      {%%
        // It has either a ConfigMap or a URL.
        type ListSource struct {
          // NAMESPACE/NAME.
          ConfigMap, KeySecret string
          URL, Interval string
        }

        var readSource = func(declared any) ListSource {
          url, interval := tostring(declared.url), "5m"
          if declared.crowdsec {
            url, interval = trimSuffix(tostring(declared.crowdsec), "/") + "/v1/decisions", "30s"
          }
          return ListSource{
            ConfigMap: tostring(declared.configMap),
            KeySecret: tostring(declared.keySecret),
            URL: url,
            Interval: tostring(declared.interval | fallback(interval)),
          }
        }

        var ListSources = func(name string) []ListSource {
          list := extraContext.clientLists[name]
          return toSlice(list.sources | fallback([]any{list})) | map(source => readSource(source))
        }
      %%}
