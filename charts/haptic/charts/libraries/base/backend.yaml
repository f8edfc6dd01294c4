templateSnippets:
  # Only requests without side effects are sent again after a server has received them. The option
  # retry.methods names more.
  backend-profile-100-retries:
    template: |
      retry-on conn-failure empty-response
      http-request disable-l7-retry unless { method GET HEAD OPTIONS } || { var(txn.repeatable) -m found }
      http-reuse safe

  util-http2-backends:
    template: |
      {%%
        // Returns the options of a backend that reaches its pods over HTTP/2. Size limits do not count its gRPC calls.
        var MarkHTTP2 = func(options map[string]any) map[string]any {
          entry := map[string]any{"http2": map[string]any{"value": "on", "mapOnly": true}}
          return merge(options, map[string]any{"settings": merge(options.settings, entry)})
        }
      %%}

  util-backend:
    template: |
      {%- import "util-http2-backends" for MarkHTTP2 -%}
      {%- import "util-backend-profiles" for DeclareProfile -%}
      {%- import "util-backend-records" for RecordOptions, RecordServers -%}
      {%%
        // Returns the name of the profile for these options. See backend-profiles.yaml.
        var Profile = func(backend string, options map[string]any) string {
          return DeclareProfile(backend, options)
        }

        var ServerLine = func(server any) string {
          address := tostring(server.address)
          if not isNil(server.port) and address contains ":" {
            address = "[" + address + "]"
          }
          line := "server " + tostring(server.name) + " " + address
          if not isNil(server.port) {
            line += ":" + tostring(server.port)
          }
          if not isNil(server.weight) {
            line += " weight " + tostring(server.weight)
          }
          if server.guid {
            line += " guid " + tostring(server.guid)
          }
          if server.extra {
            line += " " + tostring(server.extra)
          }
          if server.disabled {
            line += " disabled"
          }
          return line
        }

        // Like Backend, with a profile that the caller has declared. options.serverLines can supply the servers' text.
        var DeclareBackend = func(name string, profile string, servers []any, options map[string]any) string {
          guid := options | dig_string(make_guid("be", name), "guid")
          body := toStringSlice(options.body)
          lines := append([]string{"backend " + name + " from " + profile, "guid " + guid}, body...)
          if options.serverLines {
            lines = append(lines, toStringSlice(options.serverLines)...)
          } else {
            for _, server := range servers {
              lines = append(lines, ServerLine(server))
            }
          }
          section := planRegistry.Backend(map[string]any{
            "name": name,
            "guid": guid,
            "profile": profile,
            "body": join(body, "\n"),
            "servers": servers,
            "upstream": options.upstream,
            "forwardsTo": options.forwardsTo,
            "shape": options | dig_string("dynamic", "shape"),
          }, join(lines, "\n    ") + "\n")
          return section
        }

        var declareWithProfile = func(name string, servers []any, options map[string]any) string {
          if servers and options.mode != "tcp" and regex_search(tostring(servers[0].extra), `\b(proto|alpn) h2( |$)`) {
            options = MarkHTTP2(options)
          }
          return DeclareBackend(name, Profile(name, options), servers, options)
        }

        // Declares a backend and returns its section. It takes a name, servers and options, or one record with all.
        // A server has name, address and port, and optionally weight, guid, disabled and extra.
        var Backend = func(first any, rest ...any) string {
          if len(rest) == 0 {
            options := RecordOptions(first)
            return declareWithProfile(options.name, RecordServers(options), options)
          }
          if len(rest) != 2 {
            fail("Backend takes a name, servers and options, or one record.")
          }
          return declareWithProfile(first, rest[0], rest[1])
        }
      %%}
