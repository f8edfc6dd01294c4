templateSnippets:
  # Only requests without side effects are sent again after a server has received them.
  backend-profile-100-retries:
    template: |
      retry-on conn-failure empty-response
      http-request disable-l7-retry unless { method GET HEAD OPTIONS }
      http-reuse safe

  # HAProxy 3.4 adds a backend without a reload only if its profile is already loaded.
  features-100-default-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%%
        Profile("", map[string]any{"mode": "http"})
        Profile("", map[string]any{"mode": "tcp"})
      %%}

  util-backend:
    template: |
      {%- import "util-backend-records" for RecordOptions, RecordServers -%}
      {%%
        // Declares the defaults section that backends with these options share, and returns its name.
        var Profile = func(backend string, options map[string]any) string {
          mode := options | dig_string("http", "mode")
          body := join(toSlice(options.profile), "\n")
          if mode == "http" {
            common := render_glob "backend-profile-*"
            body = common + "\n" + body
          } else {
            common := render_glob "tcp-backend-profile-*"
            body = common + "\n" + body
          }
          name := planRegistry.Profile(map[string]any{
            "mode": mode,
            "balance": options | dig_string("roundrobin", "balance"),
            "hashType": options.hashType,
            "body": body,
            "backend": backend,
            "settings": merge(map[string]any{"timeout server": ""}, options.settings | fallback(map[string]any{})),
          })
          return name
        }

        var serverLine = func(server any) string {
          address := tostring(server.address)
          if address contains ":" {
            address = "[" + address + "]"
          }
          line := "server " + tostring(server.name) + " " + address + ":" + tostring(server.port)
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

        // Like Backend, with a profile that the caller has declared.
        var DeclareBackend = func(name string, profile string, servers []any, options map[string]any) string {
          guid := options | dig_string(make_guid("be", name), "guid")
          body := toStringSlice(options.body)
          lines := append([]string{"backend " + name + " from " + profile, "guid " + guid}, body...)
          for _, server := range servers {
            lines = append(lines, serverLine(server))
          }
          section := planRegistry.Backend(map[string]any{
            "name": name,
            "guid": guid,
            "profile": profile,
            "body": join(body, "\n"),
            "servers": servers,
            "shape": options | dig_string("dynamic", "shape"),
          }, join(lines, "\n    ") + "\n")
          return section
        }

        // Declares a backend and returns its section. It takes a name, servers and options, or one record with all.
        // A server has name, address and port, and optionally weight, guid, disabled and extra.
        var Backend = func(first any, rest ...any) string {
          if len(rest) == 0 {
            options := RecordOptions(first)
            return DeclareBackend(options.name, Profile(options.name, options), RecordServers(options), options)
          }
          if len(rest) != 2 {
            fail("Backend takes a name, servers and options, or one record.")
          }
          return DeclareBackend(first, Profile(first, rest[1]), rest[0], rest[1])
        }
      %%}
