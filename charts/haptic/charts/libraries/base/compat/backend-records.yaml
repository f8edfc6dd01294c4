# Go HAPTIC's form of a backend: one record instead of a name, servers and options.
templateSnippets:
  util-backend-records:
    template: |
      {%%
        var recordKeys = []string{
          "name", "guid", "mode", "balance", "hashType", "profile", "defaultServer", "body", "servers", "comments",
          "shape", "shapeReason", "settings", "upstream", "forwardsTo",
        }

        // Server keywords are text, or a list of {name, args}.
        var keywordText = func(keywords any) string {
          if text, isText := keywords.(string); isText {
            return text
          }
          words := []string{}
          for _, keyword := range toSlice(keywords) {
            words = append(append(words, tostring(keyword.name)), toStringSlice(keyword.args)...)
          }
          return join(words, " ")
        }

        // A server that is added at run time does not inherit default-server, so each server gets those keywords.
        var RecordServers = func(record any) []any {
          servers := []any{}
          for _, server := range toSlice(record.servers) {
            extra := strip(keywordText(record.defaultServer) + " " + keywordText(server.extra))
            servers = append(servers, merge(server, map[string]any{"extra": extra}))
          }
          return servers
        }

        // Checks the record, and returns it as backend options.
        var RecordOptions = func(record any) map[string]any {
          for key, _ := range record {
            if recordKeys not contains tostring(key) {
              fail("Backend: unknown key " + toJSON(key) + ". The keys are " + join(recordKeys, ", ") + ".")
            }
          }
          if not record.name {
            fail("Backend: the record has no name.")
          }
          if record.body and not record.shape {
            return merge(record, map[string]any{"shape": "structural"})
          }
          return record
        }
      %%}

  util-backend-servers-helpers:
    template: |
      {%%
        var ServerName = func(podName string) string {
          return regexp(`[^-.\w]`).ReplaceAll(podName, "_")
        }

        // The server keywords in the backend options, each after a space.
        var BuildServerOptions = func(options map[string]any) string {
          text := ""
          for _, flag := range toStringSlice(options.flags) {
            text += " " + flag
          }
          if options.maxconn {
            text += " maxconn " + toint(options.maxconn)
          }
          return text
        }
      %%}
