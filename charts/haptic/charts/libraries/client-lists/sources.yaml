# Fills a map for each list. This is a root template of its own, so a ban does not render haproxy.cfg again. The
# controller reads and merges the addresses, so the template's work does not grow with them.
maps:
  # Its name sorts after those of the lists, so a list has its addresses before it counts as available.
  client-lists.map:
    ordered: false
    template: |
      {%- import "util-client-list-definitions" for ClientLists -%}
      {%- import "util-client-list-addresses" for ReadAddresses -%}
      # A list that lacks addresses -> pending (no source has answered) or missing (one of its ConfigMaps)
      {%%
        _ = render "features-030-check-client-lists"
        for list in ClientLists() {
          content, state := ReadAddresses(list)
          path := fileRegistry.Register("map", list.Map, content)
          planRegistry.MapMeta(path, false)
          // This keeps the addresses out of the objects that tenants may read.
          planRegistry.SensitiveMap(path)
          if state != "" {
            show list.Name + " " + state + "\n"
          }
        }
      %%}

templateSnippets:
  util-client-list-addresses:
    template: |
      {%- import "util-client-list-definitions" for ClientList -%}
      {%- import "util-client-list-settings" for ListSource, ListSources -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-readable" for CurrentObject, LastKnownObject, ReadProblem -%}
      {%%
        // Events need an object, also if it does not exist. `id` has its namespace and name.
        var standIn = func(kind string, id []string) map[string]any {
          metadata := map[string]any{"namespace": id[0], "name": id[1]}
          return map[string]any{"apiVersion": "v1", "kind": kind, "metadata": metadata}
        }

        // Without a key, CrowdSec refuses the request, and the last list stays.
        var crowdSecAuth = func(list ClientList, id []string) any {
          secret := LastKnownObject("secrets", id[0], id[1])
          key := secret | dig_string("", "data", "key") | b64decode() | strip()
          if regex_search(key, `^[!-~]+$`) {
            return map[string]any{"type": "header", "headers": map[string]any{"X-Api-Key": key}}
          }
          message := "The client list " + list.Name + " needs this Secret, with a bouncer's key in the entry key."
          recordEvent(secret | fallback(standIn("Secret", id)), "ClientListKeyMissing", message)
          return nil
        }

        // A source in the form that http.ClientList takes.
        var toArgument = func(list ClientList, source ListSource) any {
          if source.ConfigMap == "" {
            options := map[string]any{"interval": source.Interval}
            var auth any
            if source.KeySecret != "" {
              options["crowdsec"], auth = true, crowdSecAuth(list, split(source.KeySecret, "/"))
            }
            return map[string]any{"url": source.URL, "options": options, "auth": auth}
          }
          id := split(source.ConfigMap, "/")
          object := LastKnownObject("configMaps", id[0], id[1])
          if list.Action == "allow" {
            // An edit that cannot be read may have removed a client.
            object = CurrentObject("configMaps", id[0], id[1])
          }
          isUnreadable := ReadProblem("configMaps", id[0], id[1], "") != ""
          return map[string]any{"name": source.ConfigMap, "object": object, "isUnreadable": isUnreadable}
        }

        // One of the sources in the result of http.ClientList. `hasAnswer`: it has addresses, if only older ones.
        type sourceState record { hasAnswer, isRejected bool; invalidLines any }

        // Records Events for a ConfigMap that is missing, unreadable or has invalid lines.
        var reportConfigMap = func(list ClientList, id []string, object KubeObject, state sourceState) {
          for key, lines := range state.invalidLines {
            const format = "The client list %s skips these lines of the entry %s: %s. Give each one address or CIDR."
            numbers := abbreviate(join(toStringSlice(lines), ", "), 100)
            recordEvent(object, "InvalidClientListEntry", sprintf(format, list.Name, key, numbers))
          }
          if object and not state.isRejected {
            return
          }
          problem := "has an entry that is not UTF-8 text"
          if isNil(object) {
            object, problem = standIn("ConfigMap", id), ReadProblem("configMaps", id[0], id[1], "does not exist")
          }
          message := sprintf("The ConfigMap of the client list %s %s. ", list.Name, problem)
          if state.hasAnswer {
            recordEvent(object, "ClientListOutdated", message + "The list keeps its last addresses.")
            return
          }
          effect := "Routes that name the list return 503, and on the others it lacks these addresses."
          if list.OnlyLogs {
            effect = "The list lacks these addresses."
          } else if list.Action == "allow" {
            effect = "The list admits only the addresses of its other sources. Without any, its routes return 503."
          }
          recordEvent(object, "ClientListUnavailable", message + effect, "error")
        }

        // Returns the content of the list's map, and its state for client-lists.map.
        var ReadAddresses = func(list ClientList) (string, string) {
          sources := ListSources(list.Name)
          arguments := sources | map(source => toArgument(list, source))
          merged := http.ClientList(list.Name, list.Action, arguments)
          hasAnswer, lacksConfigMap := false, false
          var states []sourceState = toSlice(merged["sources"])
          for index, state := range states {
            hasAnswer = hasAnswer or state.hasAnswer
            if name := sources[index].ConfigMap; name != "" {
              reportConfigMap(list, split(name, "/"), arguments[index].object, state)
              lacksConfigMap = lacksConfigMap or not state.hasAnswer
            }
          }
          content := tostring(merged["content"])
          switch {
          case lacksConfigMap and (list.Action == "deny" or not hasAnswer):
            return content, "missing"
          case not hasAnswer:
            return content, "pending"
          }
          return content, ""
        }
      %%}
