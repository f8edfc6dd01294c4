# Maps for users' own snippets. A map and its rules exist only if a snippet matches its pattern, so unused ones cost
# nothing.
templateSnippets:
  util-optional-maps:
    template: |
      {%%
        var HasSnippets = func(pattern string) bool {
          return len(glob_match(templateSnippets, pattern)) > 0
        }
      %%}
      {% macro MapPath(name string) %}{{ pathResolver.GetPath(name + ".map", "map") }}{% end %}

  util-register-map:
    template: |
      {%%
        // As in Go HAPTIC, the lines may be a list, and ordered a map with that key.
        var RegisterMap = func(name string, lines any, ordered any) string {
          text, isText := lines.(string)
          if not isText {
            text = join(toStringSlice(lines), "\n") + "\n"
          }
          isOrdered, isBool := ordered.(bool)
          if not isBool {
            isOrdered = ordered | dig("ordered") | fallback(true)
          }
          path := fileRegistry.Register("map", name, "# " + name + "\n" + text)
          planRegistry.MapMeta(path, isOrdered)
          return path
        }
      %%}

  # Writes each map that a snippet fills.
  features-900-optional-maps:
    template: |
      {%- import "util-optional-maps" for HasSnippets -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%
        optional := func(name string, pattern string, lines string) {
          if HasSnippets(pattern) {
            RegisterMap(name + ".map", lines, hasSuffix(name, "regex"))
          }
        }
        optional("host-regex", "map-hostregex-*", render_glob "map-hostregex-*")
        optional("host-alias-regex", "map-hostaliasregex-*", render_glob "map-hostaliasregex-*")
        optional("path-prefix-exact", "map-pfxexact-*", render_glob "map-pfxexact-*")
        optional("weighted-multi-backend", "map-weighted-backend-*", render_glob "map-weighted-backend-*")
        optional("body-size", "map-body-size-*", render_glob "map-body-size-*")
        optional("request-buffering", "map-request-buffering-*", render_glob "map-request-buffering-*")
        optional("reqhdr-host", "map-reqhdr-host-*", render_glob "map-reqhdr-host-*")
        optional("reqhdr-xfwd-prefix", "map-reqhdr-xfwd-prefix-*", render_glob "map-reqhdr-xfwd-prefix-*")
        optional("reqhdr-connection", "map-reqhdr-connection-*", render_glob "map-reqhdr-connection-*")
        optional("path-rewrite", "map-path-rewrite-*", render_glob "map-path-rewrite-*")
        optional("backend-timeouts", "map-backend-timeout-*", render_glob "map-backend-timeout-*")
        optional("backend-service", "map-backend-service-*", render_glob "map-backend-service-*")
      %%}

  # MULTIBACKEND:<total weight>:<key> selects the entry <n>:<key> for a random n below the total.
  frontend-weighted-backends:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% if HasSnippets("map-weighted-backend-*") %}
          acl weighted var(txn.path_match) -m beg MULTIBACKEND:
          http-request set-var(txn.total_weight) var(txn.path_match),field(2,:) if weighted
          http-request set-var(txn.route_key) var(txn.path_match),field(3,:) if weighted
          {% key := "rand,mod(txn.total_weight),concat(:,txn.route_key)" %}
          http-request set-var(txn.backend_name) {{ key }},map_str({{ MapPath("weighted-multi-backend") }}) if weighted
      {% end %}

  # Applies the maps whose key is the name of a backend.
  frontend-filters-590-backend-maps:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% import "util-reason" for Reason %}
      {% import "util-refuse" for Refuse %}
      {%%
        lookup := func(name string) string { return "var(txn.backend_name),map_str(" + MapPath(name) + ")" }
        actions := map[string]string{
          "reqhdr-host": "set-header Host",
          "reqhdr-xfwd-prefix": "set-header X-Forwarded-Prefix",
          "reqhdr-connection": "set-header Connection",
          "path-rewrite": "set-path",
        }
      %%}
      {% if HasSnippets("map-body-size-*") %}
          http-request set-var(txn.body_size) {{ lookup("body-size") }}
          {% exceeded := "{ var(txn.body_size) -m int gt 0 } { req.fhdr(content-length),sub(txn.body_size) gt 0 }" %}
      {{ Refuse(413, exceeded + " " + Reason("body_size")) }}
      {% end %}
      {% if HasSnippets("map-request-buffering-*") %}
          {% condition := "{ " + lookup("request-buffering") + " -m str on } { req.hdr(content-length) -m found }" %}
          http-request wait-for-body time {{ extraContext.timeouts.httpRequest }} if {{ condition }}
      {% end %}
      {% if HasSnippets("map-path-rewrite-*") %}
          {% climbs := "{ var(txn.dot_segments) -m found } { " + lookup("path-rewrite") + " -m found }" %}
      {{ Refuse(400, climbs + " " + Reason("dot_segment")) }}
      {% end %}
      {% for name, action := range actions %}
          {% if HasSnippets("map-" + name + "-*") %}
          http-request {{ action }} %[{{ lookup(name) }},url_dec(1)] if { {{ lookup(name) }} -m found }
          {% end %}
      {% end %}

  backend-profile-300-timeout-map:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% if HasSnippets("map-backend-timeout-*") %}
          {% for kind in []string{"server", "tunnel"} %}
          http-request set-timeout {{ kind }} be_name,concat(|{{ kind }}),map_str_int({{ MapPath("backend-timeouts") }})
          {% end %}
      {% end %}

  log-fields-250-service:
    template: |
      {% import "util-optional-maps" for HasSnippets, MapPath %}
      {% if HasSnippets("map-backend-service-*") %}
      %(service)[var(txn.backend_name),map_str({{ MapPath("backend-service") }})]
      {% end %}
