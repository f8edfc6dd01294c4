# Declares backends, so that the controller can add and change them without a reload.
templateSnippets:
  # Only requests without side effects are sent again after a server has received them. The option
  # retry.methods names more.
  backend-profile-100-retries:
    template: |
      retry-on conn-failure empty-response
      http-request disable-l7-retry unless { method GET HEAD OPTIONS } || { var(txn.repeatable) -m found }
      http-reuse safe

  util-backend-server-record:
    template: |
      {%%
        // `extra` has further keywords. Users' servers may have the other fields as text, numbers or booleans.
        type BackendServer record { name, address string; port, weight, guid, extra, disabled any }
      %%}

  util-http2-backends:
    template: |
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // Returns the options of a backend that reaches its pods over HTTP/2. Size limits do not count its gRPC calls.
        var MarkHTTP2 = func(options BackendSpec) BackendSpec {
          entry := map[string]any{"http2": map[string]any{"value": "on", "mapOnly": true}}
          return merge(options, BackendSpec{settings: merge(options.settings, entry)})
        }
      %%}

  util-backend:
    template: |
      {%- import "util-http2-backends" for MarkHTTP2 -%}
      {%- import "util-backend-profiles" for DeclareProfile -%}
      {%- import "util-backend-records" for RecordOptions, RecordServers -%}
      {%- import "util-backend-server-record" for BackendServer -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // Returns the name of the profile for these options. See backend-profiles.yaml.
        var Profile = func(backend string, options BackendSpec) string {
          return DeclareProfile(backend, options)
        }

        // The server's line in haproxy.cfg.
        var ServerLine = func(server BackendServer) string {
          address := server.address
          if not isNil(server.port) and address contains ":" {
            address = "[" + address + "]"
          }
          line := "server " + server.name + " " + address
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
        var DeclareBackend = func(name string, profile string, servers []BackendServer, options BackendSpec) string {
          guid := options | dig_string(make_guid("be", name), "guid")
          body := toStringSlice(options.body)
          lines := append([]string{"backend " + name + " from " + profile, "guid " + guid}, body...)
          if options.serverLines {
            lines = append(lines, toStringSlice(options.serverLines)...)
          } else {
            for server in servers {
              lines = append(lines, ServerLine(server))
            }
          }
          return planRegistry.Backend(map[string]any{
            "name": name,
            "guid": guid,
            "profile": profile,
            "body": join(body, "\n"),
            "servers": servers,
            "upstream": options.upstream,
            "forwardsTo": options.forwardsTo,
            "shape": options | dig_string("dynamic", "shape"),
          }, join(lines, "\n    ") + "\n")
        }

        var declareWithProfile = func(name string, servers []BackendServer, options BackendSpec) string {
          const speaksHTTP2 = `\b(proto|alpn) h2( |$)`
          if servers and options.mode != "tcp" and regex_search(tostring(servers[0].extra), speaksHTTP2) {
            options = MarkHTTP2(options)
          }
          return DeclareBackend(name, Profile(name, options), servers, options)
        }

        // Declares a backend and returns its section. It takes a name, servers and options, or one record with all.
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
