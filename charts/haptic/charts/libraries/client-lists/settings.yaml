# Reads the operator's lists in extraContext.clientLists. See docs/guides/client-lists.md.
templateSnippets:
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

        // As the operator writes it. checks.yaml has validated it.
        type declaredSource record { configMap, url, crowdsec, keySecret, interval string }

        var readSource = func(declared declaredSource) ListSource {
          url, interval := declared.url, "5m"
          if declared.crowdsec {
            url, interval = trimSuffix(declared.crowdsec, "/") + "/v1/decisions", "30s"
          }
          return ListSource{
            ConfigMap: declared.configMap,
            KeySecret: declared.keySecret,
            URL: url,
            Interval: tostring(declared.interval | fallback(interval)),
          }
        }

        // A list without `sources` has the fields of one source itself.
        var ListSources = func(name string) []ListSource {
          list := extraContext.clientLists[name]
          return toSlice(list.sources | fallback([]any{list})) | map(source => readSource(source))
        }
      %%}
